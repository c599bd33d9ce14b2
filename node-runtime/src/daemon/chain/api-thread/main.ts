/** The API thread: it speaks HTTP with clients, and reads the chain for them (API16). */

import { parentPort } from 'node:worker_threads'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { LogMethod } from '@baton/shared/base/log'
import { isStateDamage } from '@baton/shared/core/chain/state/checked-state'
import { damagedHeightIn } from '@baton/shared/core/chain/state/stored-block'
import { followStored } from '@baton/shared/core/chain/state/stored-members'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import { type ApiAccess, type FilesInUse, openAccess } from '../../../api/access/access.ts'
import { reportTo } from '../../../api/answer.ts'
import type { ChainService } from '../../../api/node-service.ts'
import { type ApiServer, serveApi } from '../../../api/server.ts'
import type { Stale } from '../../../api/stale.ts'
import { Jobs } from '../../../platform/jobs.ts'
import type { ReportLimit, SharedLimit } from '../../../platform/metrics/table.ts'
import { collectDeadBuffers } from '../../../platform/program/dead-buffers.ts'
import { Pulse } from '../../../platform/program/pulse.ts'
import { connectThreads } from '../../../platform/thread-calls.ts'
import { storedNotices } from '../../../setup/config/stored-notices.ts'
import { watchMainThread } from '../../host/thread-watch.ts'
import type { NoteObstacle, Work } from '../../status/background-work.ts'
import { deleteIndexFiles } from '../../store/index-file.ts'
import { openReadOnlyChain, type ReadOnlyChain } from '../../store/read-only-chain.ts'
import type { EarlierBlocks } from '../archive/earlier-blocks.ts'
import { storedSignatures } from '../verification/stored-signatures.ts'
import { scanBlocks } from './block-scan.ts'
import type { ApiThreadCalls, ApiThreadSettings, MainThreadCalls } from './calls.ts'
import { StoredBlocks } from './stored-blocks.ts'
import { TransactionIndex, type TransactionIndexPorts } from './transaction-index.ts'

const GATHER_MS = 100
/** Any client can cause that warning. */
const ARCHIVE_WARNING_MS = 60_000

if (parentPort !== null) runApiThread(parentPort)

function runApiThread(port: NonNullable<typeof parentPort>): void {
  let reader: ReadOnlyChain | undefined
  let access: ApiAccess | undefined
  let api: ApiServer | undefined
  let index: TransactionIndex | null = null
  let stale: Stale | null = 'cut-off'
  let endWatch: (() => void) | undefined
  const jobs = new Jobs()
  const calls: ApiThreadCalls = {
    async open(settings, pulse) {
      const log = { info: logAs('info'), warn: logAs('warn'), error: logAs('error') }
      reader = openReadOnlyChain(settings.dataFolder)
      const inUse = (files: FilesInUse) => void mainThread.filesInUse(files)
      const changed = () => api?.accessChanged()
      const ports = {
        log,
        inUse,
        changed,
        note: noteOf('reload'),
        checkToken: mainThread.checkToken,
        unknownName: (why: string) => void mainThread.unknownName(why),
      }
      access = await openAccess(settings, ports, settings.apiTexts)
      index = openIndex(settings, reader, { load: mainThread.load, log, note: noteOf('index'), failed })
      const members = followStored(sha256, settings.founding, reader)
      const checkSignatures = storedSignatures(reader, members)
      const blocks = new StoredBlocks({ hash: sha256, reader, checkSignatures, failed: chainReadFailed })
      const earlier = await openEarlierBlocks(settings, reader, log)
      api = await serveApi(
        catchingUp(mainThread, reader),
        onDemand(reporting(reader), blocks, members, index, earlier),
        {
          listen: settings.listen.api,
          access,
          stale: () => stale,
          genesis: settings.founding.genesis,
          node: settings.node,
          connections: settings.connections,
          memory: settings.memory,
          reached: gathered(mainThread),
          report: reportTo(log),
          refused: (request) => void mainThread.refused(request),
        },
      )
      scanBlocks({ reader, blocks, note: noteOf('scan') }, jobs)
      collectDeadBuffers((options, run) => jobs.add(options, run))
      if (settings.archive !== null) {
        const { keepArchive } = await import('../archive/keep-archive.ts')
        const { archive, genesis, cluster, node, dataFolder } = settings
        const writer = `${node}@${cluster}`
        const [notices, note] = [() => storedNotices(dataFolder), noteOf('archive')]
        note(`${archive.folder} has not answered yet`)
        keepArchive(
          {
            ...archive,
            dataFolder,
            genesis,
            writer,
            reader,
            blocks,
            notices,
            log,
            note,
            archived: mainThread.archived,
          },
          jobs,
        )
      }
      index?.start(jobs)
      jobs.start()
      endWatch = watchMainThread(new Pulse(pulse), settings.dataFolder, {
        node: settings.node,
        cluster: settings.cluster,
      })
      return api.address
    },
    async noteStale(why) {
      stale = why
    },
    readAgain: async () => await access?.look(),
    async close() {
      endWatch?.()
      jobs.stop()
      access?.stop()
      await api?.stop()
      index?.stop()
      reader?.close()
    },
  }
  const mainThread = connectThreads<MainThreadCalls>(port, calls)

  function failed(error: unknown): void {
    const height = damagedHeightIn(error)
    if (height !== null) void mainThread.blockDamaged(height, (error as Error).message)
  }

  /** Not for the index, whose own damage is none of the state. */
  function chainReadFailed(error: unknown): void {
    if (isStateDamage(error)) void mainThread.stateDamaged(error.message)
    else failed(error)
  }

  /** HI3: the repair of a damaged id begins when a client's question finds it. */
  function reporting(chain: ReadOnlyChain): ReadOnlyChain {
    function checkAbsent(id: Hash): void {
      try {
        chain.checkAbsent?.(id)
      } catch (error) {
        chainReadFailed(error)
        throw error
      }
    }
    return { ...chain, checkAbsent }
  }

  /** Tells the main thread only what has changed. */
  function noteOf(work: Work): NoteObstacle {
    let last: string | null = null
    return (why, cause) => {
      if (why !== last) void mainThread.noteWork(work, why, cause)
      last = why
    }
  }

  function logAs(level: Parameters<MainThreadCalls['log']>[0]): LogMethod {
    return (fields, sentence) => void mainThread.log(level, fields, sentence)
  }
}

/** The main thread has written each block to a redo file before it names its height. */
function catchingUp(mainThread: MainThreadCalls, reader: ReadOnlyChain): MainThreadCalls {
  async function readableTip(): Promise<Height> {
    const tip = await mainThread.readableTip()
    reader.catchUp()
    return tip
  }
  return new Proxy(mainThread, {
    get: (calls, name) => (name === 'readableTip' ? readableTip : Reflect.get(calls, name)),
  })
}

/** A flood of refusals must not become a flood of calls to the main thread. */
function gathered(mainThread: MainThreadCalls): ReportLimit {
  const counts = new Map<SharedLimit, number>()
  const tell = () => {
    for (const [limit, times] of counts) void mainThread.reached(limit, times)
    counts.clear()
  }
  return (limit) => {
    if (counts.size === 0) setTimeout(tell, GATHER_MS)
    counts.set(limit, (counts.get(limit) ?? 0) + 1)
  }
}

function onDemand(
  reader: ChainReader,
  blocks: StoredBlocks,
  members: () => MemberList,
  index: TransactionIndex | null,
  earlier: EarlierBlocks | null,
): () => Promise<ChainService> {
  let made: Promise<ChainService> | undefined
  return () => {
    made ??= import('./chain-service.ts').then(({ chainService }) =>
      chainService(reader, blocks, members, index, earlier),
    )
    return made
  }
}

async function openEarlierBlocks(
  { historyFrom: folder, genesis, dataFolder }: ApiThreadSettings,
  reader: ChainReader,
  log: { readonly warn: LogMethod },
): Promise<EarlierBlocks | null> {
  if (folder === undefined) return null
  const { EarlierBlocks } = await import('../archive/earlier-blocks.ts')
  let warnedAt = Number.NEGATIVE_INFINITY
  function failed(why: string): void {
    if (performance.now() - warnedAt < ARCHIVE_WARNING_MS) return
    warnedAt = performance.now()
    log.warn({ event: 'history-refused', folder, why }, `the archive in ${folder} cannot serve a reader: ${why}`)
  }
  return new EarlierBlocks({ folder, genesis, reader, notices: () => storedNotices(dataFolder), failed })
}

/** Null, and no file, if the configuration says so. */
function openIndex(
  { dataFolder: folder, indexTransactions }: ApiThreadSettings,
  reader: ReadOnlyChain,
  ports: Pick<TransactionIndexPorts, 'load' | 'log' | 'note' | 'failed'>,
): TransactionIndex | null {
  if (indexTransactions === false) {
    try {
      deleteIndexFiles(folder)
    } catch (error) {
      ports.log.warn(
        { event: 'index-kept', error: String(error) },
        `the index of transactions cannot be deleted: ${error}`,
      )
    }
    return null
  }
  return new TransactionIndex({ folder, reader, hash: sha256, onDemand: indexTransactions === 'on-demand', ...ports })
}
