/** Runs one node until it is stopped. After it has taken the state of a peer, a removal of a member was given up, or its disk was full, the node starts again in the same process. */

import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { isDiskFull } from '../platform/files/storage-error.ts'
import type { NodeConfig } from '../setup/config/types.ts'
import { failStop } from './host/fail-stop.ts'
import { type Life, type LifeOwner, startLife } from './life.ts'
import type { CarriedOver } from './node.ts'
import { awaitTurn } from './status/await-turn.ts'
import { adoptStateFile } from './store/state-file.ts'

type Restart = Parameters<LifeOwner['restart']>[0]

/** LM7: the least time between two starts after a full disk. */
const FULL_AGAIN_MS = 3_000

export interface RunningNode {
  /** Resolves when the node has ended by itself: after a failed disk or a broken invariant, for example. `process.exitCode` is then set. */
  readonly ended: Promise<void>
  /** ID8: what an operator must know if this node is revoked; else null. */
  revoked(): string | null
  /** Reads the files of the API now. */
  readAgain(): void
  /** EL13: resolves when this node has the turn to stop, or after `ms`. */
  awaitTurn(ms: number): Promise<void>
  /** A master switches to its standby first. Then everything stops. */
  stop(): Promise<void>
}

/** @throws BatonError PORT_TAKEN, IDENTITY_INVALID, DATA_FOLDER_IN_USE, STORAGE_DAMAGED, CONFIG_INVALID … */
export async function runNode(config: NodeConfig, log: Log): Promise<RunningNode> {
  const { promise: ended, resolve: finish } = Promise.withResolvers<void>()
  const carried: CarriedOver = {}
  let isStopping = false
  let nextAfterFull = 0
  const restart = async (state: Restart): Promise<void> => {
    try {
      if (state === 'full') {
        await sleep(Math.max(0, nextAfterFull - performance.now()))
        nextAfterFull = performance.now() + FULL_AGAIN_MS
      }
      await life.stop()
      if (isStopping) return
      if (state === 'taken') adoptStateFile(config.dataFolder)
      life = await startLife(config, log, carried, { restart: again, finish })
    } catch (error) {
      if (isDiskFull(error)) {
        log.error({ event: 'start-waits', code: 'STORAGE_FULL' }, `cannot start, and tries again: ${messageOf(error)}`)
        return again('full')
      }
      process.exitCode = failStop(log, error)
      finish()
    }
  }
  const again = (state: Restart) => {
    // A node may ask for it while it still starts.
    starting = starting.then(
      () => restart(state),
      () => undefined,
    )
  }
  let life!: Life
  let starting = startLife(config, log, carried, { restart: again, finish }).then((first) => {
    life = first
  })
  await starting
  return {
    ended,
    revoked: () => life.revoked(),
    readAgain: () => life.readAgain(),
    awaitTurn: (ms) => awaitTurn((takesTurn) => life.askToStop(takesTurn), ms, log),
    async stop() {
      isStopping = true
      await starting
      await life.stopCleanly()
      finish()
    },
  }
}
