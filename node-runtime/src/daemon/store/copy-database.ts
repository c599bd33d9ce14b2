/** Copies a database into one file without a journal, which has the database as it was after one commit (BK1). */
import { constants, existsSync } from 'node:fs'
import { chmod, copyFile, type FileHandle, open } from 'node:fs/promises'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { FollowedDatabase } from './followed-database.ts'

/** Each batch is synced by itself. A flood of unsynced pages would hold up the syncs of a node on the same disk. */
const BATCH_PAGES = 1_024
/** A checkpoint can end the journal if this process has seen the last commit by then, which is one fsync later. */
const FOLLOW_MS = 1
/** The copy gives up when it has written all pages so many times. */
const PASSES_MAX = 10
const PAGES_ALWAYS_ALLOWED = 100_000

/** Told after each batch. What it throws ends the copy. */
export type CopyProgress = (copiedBytes: number, allBytes: number) => void

/** For a database that no process has open. Its files are only read. */
export async function copyClosedDatabase(file: string, copy: string): Promise<void> {
  for (const end of ['', '-wal'].filter((one) => existsSync(file + one))) {
    await copyFile(file + end, copy + end, constants.COPYFILE_EXCL)
    await chmod(copy + end, 0o600)
  }
  if (!existsSync(`${copy}-wal`)) return
  using database = new DatabaseSync(copy)
  database.exec('PRAGMA wal_checkpoint(TRUNCATE)')
}

/**
 * For a database that another process writes. Copies all pages, then those that have changed meanwhile, until one batch has all that are left.
 * @throws BatonError STORAGE_FAILED when the copy cannot keep up; errors of SQLite and of the file system
 */
export async function copyOpenDatabase(file: string, copy: string, progress: CopyProgress): Promise<void> {
  const due = new DuePages()
  const source = new FollowedDatabase(file, (page) => due.changed(page))
  const following = setInterval(() => {
    try {
      source.follow()
    } catch {
      // The next batch follows too, and fails if the cause lasts.
    }
  }, FOLLOW_MS)
  try {
    await using target = await open(copy, 'wx', 0o600)
    await copyPages(source, due, target, progress)
  } finally {
    clearInterval(following)
    source.close()
  }
}

async function copyPages(source: FollowedDatabase, due: DuePages, target: FileHandle, progress: CopyProgress) {
  const { pageBytes } = source
  let journalMax: number | null = null
  for (let written = 0; ;) {
    const began = performance.now()
    while (!source.follow()) await sleep(FOLLOW_MS)
    const { pages, journalBytes } = source
    journalMax ??= journalBytes + LIMITS.journalGrowthBytes
    if (journalBytes > journalMax || written > PASSES_MAX * pages + PAGES_ALWAYS_ALLOWED) throw tooSlow()
    const batch = readBatch(source, due)
    // Nothing has waited since `follow`: if no page is due now, the copy will have the database of that moment.
    const isLast = due.left(pages) === 0
    await Promise.all(batch.map(({ first, run }) => writeAll(target, run, (first - 1) * pageBytes)))
    if (isLast) return target.truncate(pages * pageBytes)
    await target.datasync()
    written += BATCH_PAGES
    progress((pages - due.left(pages)) * pageBytes, pages * pageBytes)
    // The first pass leaves half of the time of the disks to the node.
    if (written < pages) await sleep(performance.now() - began)
  }
}

function readBatch(source: FollowedDatabase, due: DuePages): readonly { first: number; run: Buffer }[] {
  return due.take(source.pages).flatMap(({ first, count }) => {
    const run = source.read(first, count)
    if (run !== null) return { first, run }
    for (let page = first; page < first + count; page++) due.changed(page)
    return []
  })
}

/** A full disk takes a part without an error. */
async function writeAll(target: FileHandle, bytes: Buffer, position: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    done += (await target.write(bytes, done, bytes.length - done, position + done)).bytesWritten
  }
}

/** The pages that the copy lacks, or has in an old state. */
class DuePages {
  /** No page from this one on was taken yet. */
  #next = 1
  readonly #changed = new Set<number>()

  changed(page: number): void {
    if (page >= 1 && page < this.#next) this.#changed.add(page)
  }

  left(pages: number): number {
    return Math.max(0, pages + 1 - this.#next) + this.#changed.size
  }

  /** The runs of one batch. Changed pages come last, because many of them change again. */
  take(pages: number): readonly { readonly first: number; readonly count: number }[] {
    const fresh = Math.max(0, Math.min(BATCH_PAGES, pages + 1 - this.#next))
    const runs = fresh === 0 ? [] : [{ first: this.#next, count: fresh }]
    this.#next += fresh
    let room = BATCH_PAGES - fresh
    for (const page of this.#changed) {
      if (room-- === 0) break
      this.#changed.delete(page)
      runs.push({ first: page, count: 1 })
    }
    return runs
  }
}

function tooSlow(): BatonError {
  return new BatonError('STORAGE_FAILED', 'the copy does not keep up with what the node writes, and was given up', {
    why: 'the node writes faster than the copy proceeds',
    remedy: 'copy to a faster disk, or when the network has less to do',
  })
}
