/**
 * The stored state of an arbiter node (MJ1), called its seat: one row, replaced with each change, and on stable storage before anything depends on
 * it. It has its own database beside that of the node, so that a vote neither waits for the node's batch nor commits it.
 */
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { AssertionFailure } from '@baton/shared/base/assert'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import { NO_SEAT } from '@baton/shared/core/mastership/arbiter/machine'
import type { Seat } from '@baton/shared/core/mastership/arbiter/types'
import { readSeat, writeSeat } from '@baton/shared/wire/arbiter/messages'
import { waitForDisk } from '../../platform/disk-wait.ts'
import { withReserve } from '../../platform/files/reserve.ts'
import { storageError } from '../../platform/files/storage-error.ts'
import { filesInPlace } from './files-in-place.ts'
import { closeWithJournal } from './journal.ts'
import { openDurable } from './open-database.ts'
import { type OwnedDatabase, ownerTable } from './owner-table.ts'

export const SEAT_FILE = 'seat.db'

const TABLE = `CREATE TABLE IF NOT EXISTS seat (
  only INTEGER PRIMARY KEY CHECK (only = 1), seat TEXT NOT NULL, hash TEXT NOT NULL
) STRICT`

export interface SeatStore {
  /** @throws BatonError STORAGE_DAMAGED when the row differs from what was written; it is never skipped */
  load(): Seat
  /** On stable storage when it returns. @throws BatonError STORAGE_FULL, STORAGE_FAILED; after that nothing more is written */
  keep(seat: Seat): void
  /** RG14: a commit that changes no vote. @throws as `keep` */
  probe?(): void
  close(): void
}

/**
 * `folder` must exist and be locked by this process.
 * @throws BatonError STORAGE_FULL, STORAGE_FAILED, STORAGE_DAMAGED
 */
export function openSeatStore(options: {
  readonly folder: string
  /** Added to every commit, blocking, to imitate a slower disk (bench only). */
  readonly injectFsyncMs: number
  /** Called with the duration in ms of every commit. */
  readonly onCommit: (durationMs: number) => void
}): SeatStore & OwnedDatabase {
  const { folder, injectFsyncMs, onCommit } = options
  try {
    const database = withReserve(folder, () => openDurable(folder, SEAT_FILE, (opened) => opened.exec(TABLE)))
    return storeOver(database, folder, injectFsyncMs, onCommit)
  } catch (error) {
    throw damaged(storageError(error, folder, 'open the votes of this arbiter node'), folder)
  }
}

/** @throws BatonError STORAGE_DAMAGED */
export function loadSeat(database: DatabaseSync, folder: string): Seat {
  const row = database.prepare('SELECT seat, hash FROM seat').get() as { seat: string; hash: string } | undefined
  if (row === undefined) return NO_SEAT
  if (hashOf(row.seat) !== row.hash) throw seatDamaged(folder, 'its hash does not match')
  const seat = readSeat(row.seat)
  if (!seat.ok) throw seatDamaged(folder, seat.why)
  return seat.value
}

function storeOver(
  database: DatabaseSync,
  folder: string,
  injectFsyncMs: number,
  onCommit: (durationMs: number) => void,
): SeatStore & OwnedDatabase {
  const replace = database.prepare('INSERT OR REPLACE INTO seat (only, seat, hash) VALUES (1, ?, ?)')
  const checkFiles = filesInPlace(folder, SEAT_FILE, [])
  let failed: unknown = null
  /** After a failed fsync, a later one that succeeds proves nothing. */
  function durably(work: () => void): void {
    if (failed !== null) throw failed
    const started = performance.now()
    try {
      waitForDisk(() => withReserve(folder, work), injectFsyncMs)
      checkFiles()
    } catch (error) {
      failed = storageError(error, folder, 'commit')
      throw failed
    }
    onCommit(performance.now() - started)
  }
  return {
    ...ownerTable(database, durably, (why) => seatDamaged(folder, why)),
    load: () => loadSeat(database, folder),
    keep(seat) {
      const text = writeSeat(seat)
      durably(() => replace.run(text, hashOf(text)))
    },
    probe: () => durably(() => database.exec('REPLACE INTO seat SELECT * FROM seat')),
    close() {
      if (!database.isOpen) return
      if (failed === null) database.close()
      else closeWithJournal(database, join(folder, SEAT_FILE))
      failed ??= new AssertionFailure('the store is closed')
    },
  }
}

function hashOf(text: string): string {
  return sha256(toUtf8(text))
}

/** Only the votes are lost, so the remedy differs from that for the node's database. */
function damaged(error: unknown, folder: string): unknown {
  if (!(error instanceof BatonError) || error.code !== 'STORAGE_DAMAGED') return error
  return seatDamaged(folder, error.message)
}

function seatDamaged(folder: string, why: string): BatonError {
  const file = join(folder, SEAT_FILE)
  return new BatonError('STORAGE_DAMAGED', `the votes of this arbiter node (${file}) are damaged: ${why}`, {
    remedy: `move ${file} (with its -wal and -shm) away and start the node again: it votes again once all other arbiter nodes have sent it their state`,
    details: { file },
  })
}
