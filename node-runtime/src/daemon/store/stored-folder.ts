/** The databases of a data folder that have no journal, opened without a lock and without making a file. So the folder may be read-only. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { storageDamaged } from '../../platform/files/storage-error.ts'
import { chainTables } from './chain-tables.ts'
import { loadNode } from './load-node.ts'
import { keptNextHeader } from './next-header.ts'
import { type FolderOwner, readOwner } from './owner-table.ts'
import { requireLatestCommits } from './redo.ts'
import { DATABASE_FILE, schemaVersion } from './schema.ts'
import { loadSeat, SEAT_FILE } from './seat-store.ts'
import { type StoredView, tablesView } from './stored-view.ts'

const CACHE_KIB = 32_768

/** Throws BatonError STORAGE_DAMAGED, STORAGE_FAILED for a database of a newer program, and errors of SQLite. */
export class StoredFolder implements Disposable {
  readonly chain: ChainReader
  readonly #folder: string
  readonly #database: DatabaseSync

  constructor(folder: string) {
    this.#folder = folder
    using opening = new DisposableStack()
    this.#database = opening.use(openImmutable(join(folder, DATABASE_FILE)))
    this.#database.exec(`PRAGMA cache_size = -${CACHE_KIB}`)
    if (schemaVersion(this.#database, folder) === 0) throw storageDamaged(folder, `${DATABASE_FILE} is empty`)
    requireLatestCommits(this.#database, folder)
    this.chain = chainTables(this.#database)
    opening.move()
  }

  owner(): FolderOwner | null {
    return this.#ownerOf(this.#database)
  }

  /** With the log. */
  view(): StoredView {
    return tablesView(this.#database, this.#folder)
  }

  nextHeader(): ReturnType<typeof keptNextHeader> {
    return keptNextHeader(this.#database)
  }

  /** Keys are bytes, because a damaged one is no text. */
  *entries(): Iterable<readonly [key: Uint8Array, value: Uint8Array]> {
    for (const row of this.#database.prepare('SELECT CAST(key AS BLOB) AS key, value FROM state').iterate()) {
      yield [row.key as Uint8Array, row.value as Uint8Array]
    }
  }

  /** The rows of the state tree, in rising order. */
  *treeRows(): Iterable<{ readonly bucket: number; readonly hash: Uint8Array; readonly leaves: Uint8Array }> {
    yield* this.#database
      .prepare('SELECT bucket, hash, leaves FROM buckets ORDER BY bucket')
      .iterate() as Iterable<never>
  }

  /** @param lacks the heights of which a node knows only the ids of transactions */
  rows(lacks: { readonly from: number; readonly to: number } | null): {
    readonly blocks: number
    readonly receipts: number
  } {
    const count = (from: string) => Number(this.#database.prepare(`SELECT count(*) AS count FROM ${from}`).get()!.count)
    const { from, to } = lacks ?? { from: 1, to: 0 }
    const receipts = count(`transactions WHERE length(receipt) > 0 OR height NOT BETWEEN ${from} AND ${to}`)
    return { blocks: count('blocks'), receipts }
  }

  /** Checks all that is not chain: the log, the promises, the votes of an arbiter node, and SQLite's own structure with its indexes. */
  checkRest(): void {
    this.#checkStructure(this.#database, DATABASE_FILE)
    loadNode(this.#folder, this.view())
    const file = join(this.#folder, SEAT_FILE)
    if (!existsSync(file)) return
    using seat = openImmutable(file)
    this.#checkStructure(seat, SEAT_FILE)
    this.#ownerOf(seat)
    loadSeat(seat, this.#folder)
  }

  [Symbol.dispose](): void {
    this.#database.close()
  }

  #ownerOf(database: DatabaseSync): FolderOwner | null {
    return readOwner(database, (why) => storageDamaged(this.#folder, why))
  }

  #checkStructure(database: DatabaseSync, name: string): void {
    // Either would let a node read or write something else than was checked.
    if (database.prepare("SELECT 1 FROM sqlite_schema WHERE type IN ('trigger', 'view')").get() !== undefined) {
      throw storageDamaged(this.#folder, `${name} has a trigger or a view, which no node makes`)
    }
    const found = String(database.prepare('PRAGMA integrity_check(1)').get()!.integrity_check)
    if (found !== 'ok') throw storageDamaged(this.#folder, `${name} is damaged: ${found.replaceAll('\n', ' ')}`)
  }
}

function openImmutable(file: string): DatabaseSync {
  return new DatabaseSync(`${pathToFileURL(file).href}?immutable=1`, { readOnly: true })
}
