/** AR1: the archive of a running node, on its API thread. */

import { access, constants, mkdir } from 'node:fs/promises'
import { pauseAfter } from '@baton/shared/base/backoff'
import { BatonError } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { firstUnarchived, type Heights, readArchived } from '@baton/shared/core/chain/retention/copies'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { reasonOf } from '../../../platform/files/file-error.ts'
import type { Jobs } from '../../../platform/jobs.ts'
import type { NoteObstacle } from '../../status/background-work.ts'
import type { ReadOnlyChain } from '../../store/read-only-chain.ts'
import { Archiver, type ArchiverPorts, isMissing } from './archiver.ts'

export interface ArchivePorts extends Omit<ArchiverPorts, 'goesOn' | 'passedOver' | 'reader'> {
  readonly reader: ArchiverPorts['reader'] & Pick<ReadOnlyChain, 'catchUp'>
  readonly log: Pick<Log, 'info' | 'warn'>
  readonly note: NoteObstacle
  /** The node may drop these blocks now. */
  readonly archived: (heights: Heights) => Promise<void>
}

const LOOK_MS = 1_000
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
  const warn = (event: string, why: string) => {
    if (why !== told) log.warn({ event, folder }, why)
    told = why
  }
  const archiver = new Archiver({
    ...ports,
    goesOn() {
      if (jobs.isStopped) throw new Error('this node stops')
      wentOnAt = performance.now()
      if (failures === 0) note(null)
    },
    passedOver: (why) => warn('archive-file-damaged', `${why}. This node writes its blocks anew`),
  })

  async function nextFile(): Promise<boolean> {
    // Later, a missing folder is a disk that is not mounted.
    if (archived === null) await mkdir(folder, 0o750).catch(() => undefined)
    await access(folder, constants.W_OK)
    reader.catchUp()
    const file = await archiver.archive(firstUnarchived(firstBlock(reader), archived))
    if (file === null) return false
    const { from, to, path, isWritten } = file
    const heights = { from: archived?.to === from - 1 ? archived.from : from, to }
    await ports.archived(heights)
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
      note(null)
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
