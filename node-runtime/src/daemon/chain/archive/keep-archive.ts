/** AR1: the archive of a running node, on its API thread. */

import { access, constants, mkdir } from 'node:fs/promises'
import { pauseAfter } from '@baton/shared/base/backoff'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { firstUnarchived, type Heights, readArchived } from '@baton/shared/core/chain/retention/copies'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { isContinuationNotice } from '@baton/shared/trust/continuation-notice'
import { reasonOf } from '../../../platform/files/file-error.ts'
import type { Jobs } from '../../../platform/jobs.ts'
import type { NoteObstacle } from '../../status/background-work.ts'
import type { ReadOnlyChain } from '../../store/read-only-chain.ts'
import { gapsIn } from './archive-folder.ts'
import { Archiver, type ArchiverPorts } from './archiver.ts'
import { isMissing } from './format.ts'
import { setGivenUpAside } from './given-up.ts'
import { requireOwnArchive } from './identity.ts'

export interface ArchivePorts extends Omit<ArchiverPorts, 'goesOn' | 'passedOver' | 'reader'> {
  readonly reader: ArchiverPorts['reader'] & Pick<ReadOnlyChain, 'catchUp'>
  readonly log: Pick<Log, 'info' | 'warn'>
  readonly note: NoteObstacle
  readonly dataFolder: string
  /** The operator keeps the files of earlier blocks elsewhere. */
  readonly from: number
  /** `isChecked`: the folder has all these blocks now, so the node may drop them. */
  readonly archived: (heights: Heights | null, isChecked: boolean) => Promise<void>
}

const LOOK_MS = 1_000
/** How often the note of what is archived is compared with the folder. */
const CHECK_MS = 5_000
/** Earlier files can be many, so the thread rests for this multiple of the time that each has taken. */
const EARLIER_REST = 4
const EARLIER_PAUSES = { firstMs: CHECK_MS, mostMs: 300_000 }
const TRUST_THE_TOOL = 'let it copy them instead, or set from = "none" under [archive], and restart the node'
const PAUSES = { firstMs: 1_000, mostMs: 30_000 }
/** A network folder can hang without an error. */
const SILENT_MS = 10_000

export function keepArchive(ports: ArchivePorts, jobs: Pick<Jobs, 'add' | 'isStopped'>): void {
  const { folder, reader, log, note } = ports
  let archived = readArchived(reader, folder)
  let failures = 0
  /** Of the running work; null between two runs. */
  let wentOnAt: number | null = null
  let told = ''
  /** A lost file is written again once. After that, this node goes on with new files, and drops nothing. */
  let [rewrittenFrom, lostAgain] = [0, null as string | null]
  const warn = (event: string, why: string) => {
    if (why !== told) log.warn({ event, folder }, why)
    told = why
  }
  const archiver = new Archiver({
    ...ports,
    goesOn() {
      if (jobs.isStopped) throw new Error('this node stops')
      wentOnAt = performance.now()
      if (failures === 0) note(lostAgain, 'files-vanish')
    },
    passedOver: (why) => warn('archive-file-damaged', why),
  })

  let [checkedAt, continuations] = [Number.NEGATIVE_INFINITY, 0]
  /** AR6, AR7: a file that is gone, or given up, is written again while this node has its blocks. */
  async function checkFolder(): Promise<void> {
    const known = ports.notices().filter(isContinuationNotice).length
    if (known === continuations && performance.now() - checkedAt < CHECK_MS) return
    if (known !== continuations) {
      for (const file of await setGivenUpAside(await archiver.list(), ports.genesis, await archiver.trust()))
        log.warn(
          { event: 'archive-given-up', file },
          `${file} ends in a history that was rolled back. ${file}.lost.jsonl lists what clients must submit again`,
        )
      continuations = known
    }
    if (archived !== null) {
      const { to } = archived
      const files = (await archiver.list()).files.filter((file) => file.from <= to)
      const gapsFrom = (first: number) => {
        const before = { from: 1 as Height, to: (Math.max(first, ports.from) - 1) as Height }
        return gapsIn([before, ...files, { from: (to + 1) as Height, to }]).filter((one) => one.from <= to)
      }
      const first = firstBlock(reader)
      // RT6: peers rely on this note, so it must not name blocks that are lost for good.
      const gone = gapsFrom(archived.from).findLast((one) => one.from < first)
      const from = gone === undefined ? archived.from : (Math.min(gone.to + 1, first) as Height)
      archived = from > to ? null : { from, to }
      const [gap] = gapsFrom(Math.max(first, from))
      const lost = gap && `${folder} has lost the blocks ${gap.from} to ${gap.to}`
      lostAgain =
        gap?.from === rewrittenFrom ? `${lost} again. If a tool moves the files away, ${TRUST_THE_TOOL}` : null
      if (gap !== undefined && lostAgain === null) {
        warn('archive-file-lost', `${lost}. This node writes them anew`)
        rewrittenFrom = gap.from
        archived = gap.from > from ? { from, to: (gap.from - 1) as Height } : null
      }
      await ports.archived(archived, lostAgain === null)
    }
    checkedAt = performance.now()
  }

  let [earlierAt, misses] = [0, 0]
  /** RT6: after a restore, the files before the node's first block count again, so that no peer takes its own blocks for the last copy. */
  async function countEarlierFile(): Promise<void> {
    const [next, began] = [archived?.from ?? firstBlock(reader), performance.now()]
    if (next <= ports.from || began < earlierAt) return
    const from = await archiver.earlier(next)
    const now = performance.now()
    misses = from === null ? misses + 1 : 0
    earlierAt = now + Math.max(EARLIER_REST * (now - began), misses && pauseAfter(misses, EARLIER_PAUSES))
    if (from === null) return
    await requireOwnArchive(folder, ports.dataFolder)
    const heights = { from, to: archived?.to ?? ((next - 1) as Height) }
    await ports.archived(heights, false)
    archived = heights
  }

  async function nextFile(): Promise<boolean> {
    // Later, a missing folder is a disk that is not mounted.
    if (archived === null) await mkdir(folder, 0o750).catch(() => undefined)
    await access(folder, constants.W_OK)
    await requireOwnArchive(folder, ports.dataFolder)
    reader.catchUp()
    await checkFolder()
    const file = await archiver.archive(firstUnarchived(firstBlock(reader), archived))
    if (file === null) return countEarlierFile().then(() => false)
    await requireOwnArchive(folder, ports.dataFolder)
    const { from, to, path, isWritten } = file
    const heights = { from: archived?.to === from - 1 ? archived.from : from, to }
    await ports.archived(heights, false)
    archived = heights
    told = ''
    log.info({ event: 'archived', from, to, file: path, isWritten }, `the blocks ${from} to ${to} are in ${path}`)
    return true
  }

  jobs.add({ everyMs: LOOK_MS }, async () => {
    wentOnAt = performance.now()
    try {
      const hasMore = await nextFile()
      failures = 0
      note(lostAgain, 'files-vanish')
      return hasMore ? 0 : LOOK_MS
    } catch (error) {
      if (jobs.isStopped) return 'rest'
      const reason = isMissing(error) ? 'there is no such folder. Make it, or mount its disk' : reasonOf(error)
      const why = error instanceof BatonError ? error.message : `${folder} cannot be written: ${reason}`
      warn('archive-failed', why)
      note(why)
      return pauseAfter(++failures, PAUSES)
    } finally {
      wentOnAt = null
    }
  })
  jobs.add({ everyMs: SILENT_MS }, () => {
    if (wentOnAt !== null && performance.now() - wentOnAt > SILENT_MS) note(`${folder} does not answer`)
  })
}
