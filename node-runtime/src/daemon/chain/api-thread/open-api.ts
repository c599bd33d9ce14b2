/** The HTTP API of a node: the API thread, and what the main thread answers to it (API16). */

import { inspect, isDeepStrictEqual } from 'node:util'
import { Worker } from 'node:worker_threads'
import { AssertionFailure } from '@baton/shared/base/assert'
import { LIMITS } from '@baton/shared/base/limits'
import { withoutYield } from '@baton/shared/base/long-work'
import { readArchived, writeArchived } from '@baton/shared/core/chain/retention/copies'
import { reportTo } from '../../../api/answer.ts'
import { mainThreadOf } from '../../../api/main-thread.ts'
import type { NodeService, TransactionService } from '../../../api/node-service.ts'
import type { Stale } from '../../../api/stale.ts'
import { threadEnvironment } from '../../../platform/program/compile-cache.ts'
import { PULSE } from '../../../platform/program/pulse.ts'
import { threadHeap } from '../../../platform/program/thread-heap.ts'
import type { Address } from '../../../platform/sockets/address.ts'
import { connectThreads } from '../../../platform/thread-calls.ts'
import type { DiskRoomWatch } from '../../host/disk-room.ts'
import { watchApiThread } from '../../host/thread-watch.ts'
import { keepApiAccess } from '../../membership/api-access.ts'
import type { Node } from '../../node.ts'
import type { BlockRepair } from '../snapshots/block-repair.ts'
import type { ApiThreadCalls, ApiThreadSettings, MainThreadCalls } from './calls.ts'
import { API_THREAD_FILE } from './file.ts'

export interface Api {
  listen(): Promise<Address>
  readAgain(): void
  stop(): Promise<void>
}

interface Services {
  readonly status: NodeService
  readonly transactions: TransactionService
  readonly disk: Pick<DiskRoomWatch, 'room'>
  readonly repair: Pick<BlockRepair, 'found'>
}

/** Reads of the chain and the state ask anew. This is for all other answers. */
const STALE_LOOK_MS = 250
/** For this long after a suspicion, the search index leaves the processors to the takeover. */
const TAKEOVER_MS = 1_000

export function openApi(node: Node, { status, transactions, disk, repair }: Services): Api {
  const { config, log, metrics, refusals, work, carried, slices, state, fail } = node
  let suspectedAt = Number.NEGATIVE_INFINITY
  node.onEvent('suspected', () => {
    suspectedAt = node.clock.now()
  })
  const access = keepApiAccess(node)
  let used = performance.eventLoopUtilization()
  let thread: ApiThread | null = null
  let told: Stale | null | undefined
  /** Messages between threads keep their order, so the API thread knows of a change before it gets the answer that was made after it. */
  function tellStale(): Stale | null {
    const stale = status.stale()
    if (thread !== null && stale !== told) {
      told = stale
      thread.noteStale(stale)
    }
    return stale
  }
  node.job({ everyMs: STALE_LOOK_MS }, () => void tellStale())
  const service: NodeService = {
    ...status,
    stale: tellStale,
    readableTip() {
      tellStale()
      return status.readableTip()
    },
  }
  let ofUnknownName: string | null = null
  node.alert('api-name-unknown', () => ofUnknownName)
  const calls: MainThreadCalls = {
    ...mainThreadOf(service, transactions, slices, reportTo(log)),
    log: async (level, fields, sentence) => log[level](fields, sentence),
    refused: async (request) => refusals.refused(request),
    reached: async (limit, times) => metrics.add('baton_limit_reached_total', times, { limit }),
    checkToken: async (source, token) =>
      await slices.run(
        source,
        withoutYield(() => access.checkToken(token)),
      ),
    async filesInUse({ texts, expiresAtSeconds }) {
      carried.apiTexts = texts
      metrics.set('baton_api_certificate_expires_seconds', expiresAtSeconds)
    },
    async unknownName(why) {
      ofUnknownName = why
    },
    noteWork: async (name, why, cause) => work.note(name, why, cause),
    blockDamaged: async (height, why) => repair.found(height, why),
    stateDamaged: async (why) => node.enqueue({ kind: 'damaged', why }),
    async archived(heights, isChecked) {
      if (node.jobs.isStopped) return
      const { folder } = config.archive!
      if (isChecked) carried.archiveCheckedAt = node.clock.now()
      if (isDeepStrictEqual(heights, readArchived(node.store, folder))) return
      node.store.apply([writeArchived(folder, heights)])
      node.driver.commitExecuted()
    },
    async load() {
      const { utilization } = performance.eventLoopUtilization(used)
      used = performance.eventLoopUtilization()
      return {
        isBusy: utilization > LIMITS.indexBusyPart || node.clock.now() < suspectedAt + TAKEOVER_MS,
        room: disk.room,
        isInSyncSet: state().election.role.kind === 'master' || status.isStandby(),
      }
    },
  }
  return {
    async listen() {
      await access.prepare()
      const { api, listen, advertise, dataFolder, indexTransactions, archive, genesis } = config
      const founding = node.genesisState.members
      const settings = {
        api,
        listen,
        advertise,
        dataFolder,
        indexTransactions,
        archive,
        genesis,
        cluster: config.cluster,
        node: config.node,
        founding,
        historyFrom: config.history.from,
        apiTexts: carried.apiTexts,
      }
      thread = await startApiThread({ ...settings, connections: node.files.clients, memory: node.memory }, calls, fail)
      tellStale()
      return thread.address
    },
    readAgain: () => thread?.readAgain(),
    stop: async () => await thread?.stop(),
  }
}

interface ApiThread {
  readonly address: Address
  readAgain(): void
  noteStale(stale: Stale | null): void
  /** Answers the running requests first (API8). Afterwards the API thread has no connection to the database. */
  stop(): Promise<void>
}

/**
 * Starts and ends the API thread (API16).
 * @param fail called when the thread ends by an error later: a node without an API could not even be asked for its health
 * @throws BatonError PORT_TAKEN, CONFIG_INVALID
 */
export async function startApiThread(
  settings: ApiThreadSettings,
  mainThread: MainThreadCalls,
  fail: (error: unknown) => void,
): Promise<ApiThread> {
  const worker = new Worker(API_THREAD_FILE, {
    name: 'api',
    env: threadEnvironment(),
    resourceLimits: threadHeap(settings.memory.apiSemiSpaceMiB),
  })
  const apiThread = connectThreads<ApiThreadCalls>(worker, mainThread)
  const broken = new Promise<never>((_, reject) => worker.on('error', reject))
  const ended = new Promise((resolve) => worker.once('exit', resolve))
  async function stop(): Promise<void> {
    // The end of the thread closes whatever it could not close itself.
    await Promise.race([apiThread.close(), ended]).catch(() => undefined)
    await worker.terminate()
  }
  try {
    const address = await Promise.race([apiThread.open(settings, PULSE.memory), broken])
    const endWatch = watchApiThread(PULSE, {
      folder: settings.dataFolder,
      threadId: worker.threadId,
      hangs(sentence, where) {
        void mainThread.log('error', { event: 'thread-hangs', where }, sentence)
        fail(new AssertionFailure(sentence))
      },
    })
    void ended.then(endWatch)
    broken.catch((error: unknown) => fail(new AssertionFailure(`the API thread has ended: ${inspect(error)}`)))
    return {
      address,
      readAgain: () => void apiThread.readAgain(),
      noteStale: (why) => void apiThread.noteStale(why),
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}
