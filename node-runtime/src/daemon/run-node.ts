/** Runs one node until it is stopped. After it has taken the state of a peer, the node starts again in the same process. */

import type { Log } from '@baton/shared/base/log'
import type { NodeConfig } from '../setup/config/types.ts'
import { failStop } from './host/fail-stop.ts'
import { startLife } from './life.ts'
import type { CarriedOver } from './node.ts'
import { adoptStateFile } from './store/state-file.ts'

export interface RunningNode {
  /** Resolves when the node has ended by itself: after a failed disk or a broken invariant, for example. `process.exitCode` is then set. */
  readonly ended: Promise<void>
  /** ID8: what an operator must know if this node is revoked; else null. */
  revoked(): string | null
  /** Reads the files of the API now. */
  readAgain(): void
  /** A master switches to its standby first. Then everything stops. */
  stop(): Promise<void>
}

/** @throws BatonError PORT_TAKEN, IDENTITY_INVALID, DATA_FOLDER_IN_USE, STORAGE_DAMAGED, CONFIG_INVALID … */
export async function runNode(config: NodeConfig, log: Log): Promise<RunningNode> {
  const { promise: ended, resolve: finish } = Promise.withResolvers<void>()
  const carried: CarriedOver = {}
  let isStopping = false
  const restart = async (): Promise<void> => {
    try {
      await life.stop()
      if (isStopping) return
      adoptStateFile(config.dataFolder)
      life = await startLife(config, log, carried, { restart: again, finish })
    } catch (error) {
      process.exitCode = failStop(log, error)
      finish()
    }
  }
  let restarting = Promise.resolve()
  const again = () => {
    restarting = restart()
  }
  let life = await startLife(config, log, carried, { restart: again, finish })
  return {
    ended,
    revoked: () => life.revoked(),
    readAgain: () => life.readAgain(),
    async stop() {
      isStopping = true
      await restarting
      await life.stopCleanly()
      finish()
    },
  }
}
