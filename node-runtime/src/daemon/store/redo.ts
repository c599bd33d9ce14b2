/** Finds the writes that the tables of a folder lack: after a crash, and for programs that read the folder of a running node. */
import type { DatabaseSync } from 'node:sqlite'
import { BatonError } from '@baton/shared/base/errors'
import { storageDamaged } from '../../platform/files/storage-error.ts'
import { promisesIn, promiseTable } from './promise-table.ts'
import { fileOf, isLaterThan, type RedoFiles, readRedoFiles, recordsOf, type Salt, usingRecords } from './redo-file.ts'
import { releasedWrites } from './released-redo.ts'
import { type RedoWrite, writesIn } from './rows.ts'
import { DATABASE_FILE, REDO_FILES, redoMark } from './schema.ts'

/** Names the segment that continues the tables. Only for a database with a mark. */
export function saltOf(database: DatabaseSync): Salt {
  return Buffer.from(database.prepare('SELECT salt FROM redo').get()!.salt as Uint8Array).readBigUInt64BE()
}

/** The records of each segment that continues the tables, and the salt of the last one, which has not ended. */
function followRecords(database: DatabaseSync, files: RedoFiles) {
  const isReleased = redoMark(database) === 'released'
  const found = []
  for (let salt = saltOf(database); ;) {
    const index = isReleased ? 0 : fileOf(salt)
    const records = recordsOf(files[index] ?? Buffer.alloc(0), salt, isReleased)
    found.push({ ...records, name: REDO_FILES[index]! })
    if (records.next === null) return { found, salt, isReleased }
    salt = records.next
  }
}

/** The salt of the last segment that continues the tables; null if they have no mark. */
export function lastSalt(database: DatabaseSync, files: RedoFiles): Salt | null {
  return redoMark(database) === null ? null : followRecords(database, files).salt
}

/**
 * The committed writes that the tables lack, in order.
 * @param files If the node runs, read them before the transaction of `database` begins: newer tables then have all of them.
 * @throws BatonError STORAGE_DAMAGED; anything for a malformed record, unless it runs in `usingRecords`
 */
export function* redoWrites(
  database: DatabaseSync,
  folder: string,
  files = readRedoFiles(folder),
): Generator<RedoWrite> {
  if (redoMark(database) === null) return
  const { found, isReleased } = followRecords(database, files)
  for (const { rows, hasGap, name } of found) {
    const damaged = (record: number) =>
      storageDamaged(folder, `record ${record + 1} of ${name} is damaged`, { file: name, record })
    if (hasGap) throw damaged(rows.length)
    for (const [record, content] of rows.entries()) {
      const writes = isReleased ? releasedWrites(content) : writesIn(content)
      if (writes === null) throw damaged(record)
      yield* writes
    }
  }
}

/**
 * BK7: refuses the tables of a running or crashed node if a file with later commits is missing. A disk that is marked as incomplete promises nothing.
 * @param files as for `redoWrites`
 * @throws BatonError STORAGE_DAMAGED
 */
export function requireLatestCommits(database: DatabaseSync, folder: string, files = readRedoFiles(folder)): void {
  const lack = redoMark(database) === null ? null : usingRecords(folder, () => lackOf(database, files))
  if (lack === null) return
  const { resync } = promisesIn(promiseTable(database, folder).readAll())
  if (resync?.needed && !resync.isDiskIntact) return
  const why = 'The node was not stopped in order, so acknowledged transactions and votes may be missing here'
  throw new BatonError('STORAGE_DAMAGED', `${folder} is incomplete: ${lack}. ${why}`, {
    remedy:
      'copy the whole folder again, while its node does not run. If the file is lost, run `baton rebuild`; if no other node has the chain, restore what `baton backup --incomplete` saves',
    details: { folder, isIncomplete: true },
  })
}

function lackOf(database: DatabaseSync, files: RedoFiles): string | null {
  const { found, salt, isReleased } = followRecords(database, files)
  for (const [index, name] of REDO_FILES.slice(0, isReleased ? 1 : undefined).entries()) {
    const file = files[index] ?? null
    if (file === null) return `${name} is missing`
    // That of 0.3.0 can be empty.
    if (file.length === 0 && !isReleased) return `${name} is empty`
    if (!isLaterThan(file, salt)) continue
    // A segment ends on stable storage before the next one begins.
    const last = found.at(-1)!
    return last.rows.length > 0 ? `${last.name} is cut` : `${DATABASE_FILE}-wal is missing, or older than ${name}`
  }
  return null
}
