/**
 * Makes the frequent writes of a node durable without a commit of its tables. Such a commit writes every changed page twice, to the journal and to the
 * database, and a transaction changes pages all over the file. So log entries and executed blocks are appended to the redo file, while SQLite's
 * transaction stays open and collects their pages in memory. After a crash, the next start applies the redo file to the tables.
 *
 * The tables alone are always a state that the node has had. Each of their commits stores a new salt, which outdates all records in the file.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import type { NodeWrite } from '@baton/shared/core/node/store'
import { storageDamaged } from '../../platform/files/storage-error.ts'
import { JournalSync } from './journal-sync.ts'
import { RedoWriter, readRedoFile, recordsOf, SALT_BYTES } from './redo-file.ts'
import { decodeRecord, encodeRecord, type PackedWrite, packed, type RedoWrite } from './redo-record.ts'
import { isMarkedForRedo, markForRedo, REDO_FILE } from './schema.ts'

/** The tables are committed when they lack more. This bounds the changed pages in memory, the pause of their commit, and the work of a start. */
export const REDO_WRITES_MAX = 4_096
export const REDO_BYTES_MAX = 4 * 1024 * 1024

/** The other writes are rare. They go to the tables at once, where other programs find them. */
const FREQUENT: ReadonlySet<NodeWrite['kind']> = new Set([
  'entry',
  'compact',
  'block',
  'transaction',
  'state',
  'bucket',
])

const TABLE = 'CREATE TABLE IF NOT EXISTS redo (only INTEGER PRIMARY KEY CHECK (only = 1), salt BLOB NOT NULL) STRICT'

export class Redo {
  readonly sync: JournalSync
  readonly #database: DatabaseSync
  readonly #writer: RedoWriter
  readonly #storeSalt: (salt: Uint8Array) => void
  #isMarked: boolean
  /** The writes since the last record. Null: the tables must take the next commit, as they must take the first. */
  #noted: PackedWrite[] | null = null
  /** Writes since the last commit of the tables. */
  #count = 0
  #isEnding = false

  constructor(database: DatabaseSync, folder: string, injectFsyncMs: number) {
    database.exec(TABLE)
    const replace = database.prepare('REPLACE INTO redo (only, salt) VALUES (1, ?)')
    this.#storeSalt = (salt) => void replace.run(salt)
    this.#database = database
    this.#isMarked = isMarkedForRedo(database)
    this.#writer = new RedoWriter(folder)
    this.sync = new JournalSync(join(folder, REDO_FILE), injectFsyncMs)
  }

  /** False when the file is known to have nothing that the tables need. */
  get isInUse(): boolean {
    return this.#isMarked
  }

  /** @param writes what has just changed the tables; null for a change that cannot be repeated from the file */
  note(writes: readonly NodeWrite[] | null): void {
    this.#count += writes?.length ?? 0
    if (this.#count > REDO_WRITES_MAX || !writes?.every(({ kind }) => FREQUENT.has(kind))) this.#noted = null
    else this.#noted?.push(...writes.map(packed))
  }

  /** Appends the noted writes, which are durable after `sync`. False: the tables must be committed instead. */
  append(): boolean {
    if (this.#noted === null) return false
    const content = encodeRecord(this.#noted)
    if (this.#writer.bytes + content.length > REDO_BYTES_MAX) return false
    this.#writer.append(content)
    this.#noted = []
    return true
  }

  /** Call it as the last write of each transaction. */
  beforeCommit(): void {
    const salt = randomBytes(SALT_BYTES)
    this.#storeSalt(salt)
    if (this.#isMarked === this.#isEnding) markForRedo(this.#database, !this.#isEnding)
    this.#isMarked = !this.#isEnding
    this.#writer.restart(salt)
    this.#noted = []
    this.#count = 0
  }

  /** The next commit of the tables is the last one, and says that they need no redo file. */
  end(): void {
    this.#isEnding = true
  }

  /** @param isNeeded whether the tables on the disk may lack something of the file */
  close(isNeeded: boolean): void {
    this.sync.close()
    this.#writer.close()
    if (!isNeeded) this.#writer.remove()
  }
}

/**
 * The committed writes that the tables lack, in order.
 * @param file the redo file. If the node runs, read it before the transaction of `database` begins: newer tables then have all of it.
 * @throws BatonError STORAGE_DAMAGED
 */
export function redoWrites(
  database: DatabaseSync,
  folder: string,
  file: Buffer = readRedoFile(folder),
): readonly RedoWrite[] {
  if (!isMarkedForRedo(database)) return []
  const { salt } = database.prepare('SELECT salt FROM redo').get() as { salt: Uint8Array }
  const { contents, hasGap } = recordsOf(file, salt)
  const damaged = (record: number) =>
    storageDamaged(folder, `record ${record + 1} of ${REDO_FILE} is damaged`, { file: REDO_FILE, record })
  if (hasGap) throw damaged(contents.length)
  return contents.flatMap((content, record) => {
    const writes = decodeRecord(content)
    if (writes === null) throw damaged(record)
    return writes
  })
}
