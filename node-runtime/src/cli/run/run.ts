import type { Log } from '@baton/shared/base/log'
import { loadConfig } from '../../daemon/load-config.ts'
import type { RunningNode } from '../../daemon/run-node.ts'
import { memoryBudget } from '../../platform/memory-budget.ts'
import { limitHeapGrowth } from '../../platform/program/heap-growth.ts'
import { smallerHeapOptions } from '../../platform/program/heap-options.ts'
import { keepCodeReady } from '../../platform/program/ready-code.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { runService } from '../service.ts'
import { aborted } from '../stop-signal.ts'
import type { Options } from './commands.ts'

/**
 * Runs a node until SIGTERM or SIGINT. A master first resigns, so that its standby takes over; a second signal ends the process at once.
 * Does not return. @throws BatonError CONFIG_INVALID, CONFIG_UNREADABLE
 */
export function run({ config: file, wait = false, stopWait = 0 }: Options['run']): Promise<void> {
  return runService(() => {
    const loaded = loadConfig(file)
    const config = loaded.ok ? loaded.value : provisionalConfig(file, loaded.error)
    fitHeap(config)
    const fitsMembers = loaded.ok && !config.awaitsAdmission
    return {
      log: { level: config.log.level, base: { node: config.node, cluster: config.cluster } },
      wait,
      async start(log) {
        const { startNode } = await import('../../daemon/start-node.ts')
        const { logRejectionOfModule } = await import('../../daemon/chain/application/log-faults.ts')
        // This is called again while a port is taken.
        process.off('unhandledRejection', logRejectionOfModule).on('unhandledRejection', logRejectionOfModule)
        return startNode(config, fitsMembers, log)
      },
      serve(node, stopped, log) {
        limitHeapGrowth()
        void keepCodeReady(Math.min(...config.genesis.clusters.map(({ policy }) => policy.heartbeatMs)))
        return serve(node, stopped, log, stopWait)
      },
    }
  })
}

/** V8 reads the size of the young generation before any code runs. So with a small budget, Node starts once more in the same process. */
function fitHeap({ memory }: NodeConfig): void {
  const options = smallerHeapOptions(process.execArgv, memoryBudget(memory.budgetMiB).semiSpaceMiB)
  if (options === null || process.platform === 'win32') return
  process.execve?.(process.execPath, [process.execPath, ...options, ...process.argv.slice(1)], process.env)
}

/** MB46: the file may fit changes of the members that the data folder does not have. @throws `error` if it has other problems */
function provisionalConfig(file: string, error: Error): NodeConfig {
  const loaded = loadConfig(file, 'there', 'to-come')
  if (!loaded.ok) throw error
  return loaded.value
}

/** A node that ends by itself has set `process.exitCode`. */
async function serve(node: RunningNode, stopped: AbortSignal, log: Log, stopWaitMs: number): Promise<void> {
  await Promise.race([aborted(stopped), node.ended])
  if (!stopped.aborted) return
  if (stopWaitMs > 0 && node.revoked() === null) await Promise.race([node.awaitTurn(stopWaitMs), node.ended])
  const why = node.revoked() ?? 'if it is master, another node takes over first'
  log.info({ signal: stopped.reason }, `stopping: ${why}`)
  await node.stop()
}
