/** A node from one start to its end: the order in which its parts start and stop. */
import { randomBytes } from 'node:crypto'
import type { ErrorCode } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { isLeading } from '@baton/shared/core/node/state'
import { stopStep } from '../platform/program/end-process.ts'
import { toCoded } from '../platform/program/explain-error.ts'
import type { NodeConfig } from '../setup/config/types.ts'
import { buildParts, type Parts } from './build-parts.ts'
import { cleanStop } from './clean-stop.ts'
import { failStop } from './host/fail-stop.ts'
import { checkPeerAddress } from './links/transport/listen-for-peers.ts'
import { type Base, type Kept, openBase } from './parts/base.ts'

const PART_STOP_MS = 5_000
/** A process of the engine gets 10 s after SIGTERM, and as long after SIGKILL. */
const ENGINE_STOP_MS = 22_000

export interface Life {
  revoked(): string | null
  /** A master switches to its standby first. */
  stopCleanly(): Promise<void>
  stop(): Promise<void>
  /** Reads the files of the API now. */
  readAgain(): void
}

export interface LifePorts {
  /** Starts this node again, with the state that it has taken from a peer. */
  readonly restart: () => void
  /** Called when the node has stopped after an error that it cannot survive. */
  readonly finish: () => void
}

export async function startLife(
  config: NodeConfig,
  log: Log,
  kept: Kept,
  { restart, finish }: LifePorts,
): Promise<Life> {
  const base = await openBase(config, log, kept)
  let stopping: Promise<void> | null = null
  const stopOnce = (parts: Parts, why?: ErrorCode): Promise<void> => {
    stopping ??= stop(base, parts, why)
    return stopping
  }
  const parts = await buildParts(base, restart, (built, error) => {
    process.exitCode = failStop(log, error)
    // Nothing may be sent after this. The links close at once, so that the standby takes over.
    void stopOnce(built, toCoded(error).code).then(finish)
  })
  try {
    await start(base, parts)
  } catch (error) {
    await stopOnce(parts)
    throw error
  }
  const { driver } = parts.machine
  return {
    revoked: () => parts.status.alerts.reasons().find(({ code }) => code === 'revoked')?.why ?? null,
    async stopCleanly() {
      if (stopping === null && isLeading(driver.state)) {
        await cleanStop({ state: () => driver.state, enqueue: (input) => driver.enqueue(input), now: base.clock.now })
      }
      await driver.committed
      await stopOnce(parts)
    },
    stop: () => stopOnce(parts),
    readAgain: () => parts.api.readAgain(),
  }
}

async function start({ config, log, chain, files }: Base, parts: Parts): Promise<void> {
  const { identity, control, peers, machine, engine, status, api, home, snapshots } = parts
  const { port } = await api.listen()
  // Checked first: a taken port is the first thing to fix, whichever process has it.
  await checkPeerAddress(config.listen.peer)
  machine.driver.enqueue({ kind: 'start', nonceSeed: randomBytes(16).toString('base64url') })
  control.control.start()
  // ID9: another process may run with the key of this node, so the node dials no peer before it is admitted.
  await identity.twins.admitted()
  await peers.links.start()
  identity.start()
  machine.start()
  engine.start()
  status.start()
  home.start()
  snapshots.start()
  parts.availability.start()
  const { height } = chain.tip
  const addresses = {
    api: `${config.listen.api.host}:${port}`,
    peer: `${config.listen.peer.host}:${peers.links.port()}`,
  }
  const sentence = `node ${config.node} of ${config.cluster} runs at height ${height}`
  log.info({ event: 'started', ...addresses, height, openFiles: files.limit }, sentence)
}

/** The machine stops first, so that nothing more is signed. The database closes last. */
async function stop({ config, log, store }: Base, parts: Parts, why?: ErrorCode): Promise<void> {
  const { identity, transactions, control, peers, machine, engine, status, api, home, snapshots } = parts
  home.stop()
  const copiesClosed = snapshots.stop()
  machine.stop()
  transactions.stop()
  identity.stop()
  await Promise.all([
    stopStep('the engine', engineStopMs(config), log, () => engine.stop()),
    stopStep('the links', PART_STOP_MS, log, () => peers.stop(why)),
    stopStep('the arbiter', PART_STOP_MS, log, () => control.stop()),
    stopStep('the alerts', PART_STOP_MS, log, () => status.stop()),
    stopStep('the record of availability', PART_STOP_MS, log, () => parts.availability.stop()),
    stopStep('the API', PART_STOP_MS, log, () => api.stop()),
    stopStep('the copies of the state', PART_STOP_MS, log, () => copiesClosed),
  ])
  transactions.slices.stop()
  // A database that is closed during a sync leaves its journal behind.
  await machine.driver.committed
  store.close()
}

/** A `demote` may be running already, another one follows it, and each may run its command twice. */
function engineStopMs({ engine }: NodeConfig): number {
  return ENGINE_STOP_MS + (engine?.kind === 'exec' ? 4 * engine.commandMs : 0)
}
