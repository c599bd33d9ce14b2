import { BatonError } from '@baton/shared/errors'
import type { Log } from '@baton/shared/ports/log'
import { loadConfig } from '../../config/load.ts'
import type { NodeConfig } from '../../config/types.ts'
import { fail } from '../../program/command-io.ts'
import { exitWithParent } from '../../program/exit-with-parent.ts'
import { explainError } from '../../program/explain-error.ts'
import { limitHeapGrowth } from '../../program/heap-growth.ts'
import { createLogger } from '../logger.ts'
import { aborted, stopSignal } from '../stop-signal.ts'

export interface RunOptions {
  readonly config: string
  /** Wait for a port or an address that is not free yet, however long it takes. */
  readonly wait?: boolean
}

/** Without `--wait`. A program that has had the port may need a moment to end. */
export const PATIENCE_MS = 5_000

/**
 * Runs a node until SIGTERM or SIGINT. A master first resigns, so that its standby takes over; a second signal ends the process at once.
 * Does not return. @throws BatonError CONFIG_INVALID, CONFIG_UNREADABLE
 */
export async function run({ config: file, wait = false }: RunOptions): Promise<void> {
  exitWithParent()
  const loaded = loadConfig(file)
  if (!loaded.ok) throw loaded.error
  const config = loaded.value
  const log = await createLogger({ level: config.log.level, base: { node: config.node, cluster: config.cluster } })
  // After a broken invariant the process must not sign or acknowledge anything, so it ends.
  process.on('uncaughtException', (error) => exitWith(error, log))
  try {
    await runUntilStopped(config, log, wait ? Number.POSITIVE_INFINITY : PATIENCE_MS)
    // A node that stopped by itself has set `process.exitCode`.
    process.exit()
  } catch (error) {
    exitWith(error, log)
  }
}

async function runUntilStopped(config: NodeConfig, log: Log, patienceMs: number): Promise<void> {
  const stopped = stopSignal()
  const { runNode } = await import('../../daemon/run-node.ts')
  const { startWhenFree } = await import('../../daemon/start-when-free.ts')
  const node = await startWhenFree(() => runNode(config, log), { ms: patienceMs, log, stopped })
  if (node === null) return
  limitHeapGrowth()
  await Promise.race([aborted(stopped), node.ended])
  if (!stopped.aborted) return
  const why = node.revoked() ?? 'if it is master, another node takes over first'
  log.info({ signal: stopped.reason }, `stopping: ${why}`)
  await node.stop()
}

function exitWith(error: unknown, log: Log): never {
  const { code, what, remedy } = explainError(error)
  // A stack trace helps only with an unexpected error.
  log.fatal({ code, remedy, ...(error instanceof BatonError ? {} : { err: error }) }, what)
  fail(error)
  // The exit handler of the logger writes what is still buffered.
  process.exit()
}
