/**
 * The chain of a running node, for another thread or process. It shows the tables, and what `catchUp` has found in the redo files. That is always a
 * state that the node has had, and never an earlier one than before.
 */
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { storageError } from '../../platform/files/storage-error.ts'
import { LOCKED_MS } from './open-database.ts'
import { saltOf } from './redo.ts'
import { RedoReader, type Salt, usingRecords } from './redo-file.ts'
import { DATABASE_FILE, REDO_FILES, redoMark } from './schema.ts'
import { Segment } from './segment.ts'
import { Snapshot, type StoredView, tablesView, viewOver } from './stored-view.ts'

export interface ReadOnlyChain extends ChainReader, Pick<StoredView, 'promises' | 'entries'>, Disposable {
  /** From this call on, reads have all that the node has committed, with a sync or without. The node does nothing for it. */
  catchUp(): void
  close(): void
}

/** Open it after the store, and close it before. @throws BatonError STORAGE_FAILED, STORAGE_DAMAGED, and so does each read */
export function openReadOnlyChain(folder: string): ReadOnlyChain {
  function coded<Values extends unknown[], Result>(work: (...values: Values) => Result) {
    return (...values: Values): Result => {
      try {
        return work(...values)
      } catch (error) {
        throw storageError(error, folder, 'read the chain')
      }
    }
  }
  const followed = coded(() => new FollowedStore(folder))()
  return {
    block: coded((height) => followed.view().block(height)),
    tip: coded(() => followed.view().tip()),
    transaction: coded((id) => followed.view().transaction(id)),
    checkAbsent: coded((id) => followed.view().checkAbsent?.(id)),
    stateValue: coded((key) => followed.view().stateValue(key)),
    statesBetween: coded((after, end, limit) => followed.view().statesBetween(after, end, limit)),
    bucketLeaves: coded((bucket) => followed.view().bucketLeaves(bucket)),
    bucketHashes: coded(() => [...followed.view().bucketHashes()]),
    promises: coded(() => followed.view().promises()),
    entries: coded((from, to) => [...followed.view().entries(from, to)]),
    catchUp: () => usingRecords(folder, () => followed.catchUp()),
    close: () => followed.close(),
    [Symbol.dispose]: () => followed.close(),
  }
}

class FollowedStore {
  readonly #opened: DisposableStack
  readonly #database: DatabaseSync
  readonly #snapshot: Snapshot
  readonly #tables: StoredView
  /** None for the folder of a stopped node. */
  readonly #files: readonly number[]
  /** Oldest first. The first one continues the tables of the snapshot. */
  #segments: { readonly reader: RedoReader; readonly segment: Segment }[] = []
  #view: StoredView

  constructor(folder: string) {
    using opening = new DisposableStack()
    this.#database = opening.use(new DatabaseSync(join(folder, DATABASE_FILE), { readOnly: true, timeout: LOCKED_MS }))
    this.#snapshot = new Snapshot(this.#database)
    this.#tables = this.#view = tablesView(this.#database, folder)
    const names = redoMark(this.#database) === 'segments' ? REDO_FILES : []
    this.#files = names.map((name) => opening.adopt(openSync(join(folder, name), 'r'), closeSync))
    this.#opened = opening.move()
  }

  view(): StoredView {
    if (this.#snapshot.hold() && this.#segments.length > 0) this.#dropBefore(saltOf(this.#database))
    return this.#view
  }

  catchUp(): void {
    // If a flush has ended meanwhile, the node may have overwritten its segment before it was read.
    for (let before: Salt | null = null; this.#files.length > 0;) {
      this.#snapshot.release()
      this.#snapshot.hold()
      const salt = saltOf(this.#database)
      if (salt === before) return
      before = salt
      this.#dropBefore(salt)
      this.#readOn(salt)
    }
  }

  close(): void {
    this.#snapshot.release()
    this.#dropBefore(null)
    this.#opened.dispose()
  }

  #readOn(first: Salt): void {
    for (let at = 0, salt: Salt | null = first; salt !== null; at++) {
      if (at === this.#segments.length) {
        this.#show([...this.#segments, { reader: new RedoReader(this.#files, salt), segment: new Segment() }])
      }
      const { reader, segment } = this.#segments[at]!
      for (const rows of reader.newRows()) segment.addRows(rows)
      salt = reader.next
    }
  }

  /** The tables have every segment before the one with their salt. */
  #dropBefore(salt: Salt | null): void {
    const first = this.#segments.findIndex(({ reader }) => reader.salt === salt)
    if (first === 0) return
    for (const { segment } of this.#segments.splice(0, first === -1 ? this.#segments.length : first)) segment.free()
    this.#show(this.#segments)
  }

  #show(segments: { readonly reader: RedoReader; readonly segment: Segment }[]): void {
    this.#segments = segments
    this.#view = viewOver(
      this.#tables,
      segments.map(({ segment }) => segment),
    )
  }
}
