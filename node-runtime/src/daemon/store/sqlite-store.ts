/**
 * The data of a node on disk: one database of `node:sqlite` per data folder, and two redo files with the latest writes (`group-commit.ts`). Its reads
 * see all applied writes, committed or not.
 */

import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { assert } from '@baton/shared/base/assert'
import type { ClusterId, Hash, LogIndex } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { LedgerWrite } from '@baton/shared/core/chain/store'
import type { NodeStore, NodeWrite, StartingNode, StoredNode } from '@baton/shared/core/node/store'
import type { LogEntry } from '@baton/shared/formats/log/types'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { storageDamaged, storageError } from '../../platform/files/storage-error.ts'
import { rowOf } from './chain-tables.ts'
import { checkpoint } from './flush.ts'
import { GroupCommit, type GroupCommitOptions } from './group-commit.ts'
import { closeWithJournal } from './journal.ts'
import { loadNode } from './load-node.ts'
import { openDatabase } from './open-database.ts'
import { type OwnedDatabase, ownerTable } from './owner-table.ts'
import { promisesIn } from './promise-table.ts'
import { redoWrites, requireLatestCommits } from './redo.ts'
import { usingRecords } from './redo-file.ts'
import { DATABASE_FILE } from './schema.ts'
import { Segment } from './segment.ts'
import { type StoredView, tablesView, viewOver } from './stored-view.ts'
import { type TableSpace, tableSpace } from './table-space.ts'

const LAST_INDEX = Number.MAX_SAFE_INTEGER as LogIndex

export type SqliteStore = NodeStore &
  OwnedDatabase &
  Pick<
    GroupCommit,
    'commitInBackground' | 'commitWithoutSync' | 'flush' | 'isFlushDue' | 'fitInto' | 'unflushedBytes' | 'writtenBytes'
  > & {
    /** HI3: applies the writes of a block in place of its damaged rows. */
    replace(writes: readonly LedgerWrite[]): void
    space(): TableSpace
    /** Like `load`, but the log of a node that must re-sync comes page by page, because it has no bound (GU4). */
    loadForStart(): StartingNode
  }

/**
 * Opens or creates the store, and its folder with mode 0700. One process at a time. After a failed write, commit or flush, the store rejects every
 * further write with the same error. Open it again to continue from what is committed. While a flush hangs, `close` throws and keeps the folder locked.
 * @throws BatonError DATA_FOLDER_IN_USE, STORAGE_FULL, STORAGE_FAILED, STORAGE_DAMAGED
 */
export function openSqliteStore(options: GroupCommitOptions): SqliteStore {
  const { folder } = options
  const { database, lock } = openDatabase(folder, options.cacheKiB)
  function close(isWhole: boolean): void {
    if (isWhole) database.close()
    else closeWithJournal(database, join(folder, DATABASE_FILE))
    lock.release()
  }
  try {
    return storeOver(database, options, close)
  } catch (error) {
    close(false)
    throw storageError(error, folder, 'prepare the database')
  }
}

/**
 * What `load` would return, without the flush of what a crash has left. So a damaged page of the chain does not hide the log.
 * @throws as `openSqliteStore`
 */
export function readStoredNode(folder: string): StoredNode {
  const { database, lock } = openDatabase(folder)
  try {
    requireLatestCommits(database, folder)
    return usingRecords(folder, () => {
      const latest = new Segment()
      for (const write of redoWrites(database, folder)) latest.add(write)
      return loadNode(folder, viewOver(tablesView(database, folder), [latest]))
    })
  } catch (error) {
    throw storageError(error, folder, 'load the log')
  } finally {
    database.close()
    lock.release()
  }
}

function storeOver(
  database: DatabaseSync,
  options: GroupCommitOptions,
  close: (isWhole: boolean) => void,
): SqliteStore {
  const { folder } = options
  const { owner, bind } = ownerTable(
    database,
    (work) =>
      commits.writeTable(() => {
        work()
        checkpoint(database)
      }),
    (why) => storageDamaged(folder, why, { table: 'owner' }),
  )
  const commits = new GroupCommit(database, options)
  const space = tableSpace(database)
  let known: Map<ClusterId, Mastership> | null = null
  const readTransaction = (id: Hash) => read('read a transaction', (stored) => stored.transaction(id))
  const readState = (key: string) => read('read the state', (stored) => stored.stateValue(key))
  const recent = { transactions: new RecentReads(readTransaction), state: new RecentReads(readState, smallCopy) }

  function read<T>(what: string, query: (stored: StoredView) => T): T {
    try {
      return query(commits.view())
    } catch (error) {
      throw storageError(error, folder, what)
    }
  }

  /** Read once, then cached. */
  function masterships(): Map<ClusterId, Mastership> {
    const all = (stored: StoredView) => promisesIn(stored.promises()).masterships
    known ??= new Map(read('read the masterships', all).map((one) => [one.cluster, one]))
    return known
  }

  function add(segment: Segment, write: NodeWrite): void {
    if (write.kind === 'transaction') recent.transactions.written(write.id)
    else if (write.kind === 'state') recent.state.written(write.key.toWellFormed())
    else if (write.kind === 'mastership') known?.set(write.mastership.cluster, write.mastership)
    segment.add(write)
  }

  /** A flush refuses no row, because that would fail again at each start. */
  function addNew(segment: Segment, write: NodeWrite): void {
    if (write.kind === 'block') assert(store.block(write.height) === null, 'a block is stored once')
    if (write.kind === 'entry') {
      assert(store.entries(write.entry.index, LAST_INDEX, 0).length === 0, 'an entry is added at the end of the log')
    }
    const row = rowOf(write, store)
    if (row !== null) add(segment, row)
  }

  const store: SqliteStore = {
    owner: () => read('read the owner', owner),
    bind,
    load: () => read('load the log', (stored) => loadNode(folder, stored)),
    loadForStart() {
      const node = read('load the log', (stored) => loadNode(folder, stored, false))
      return node.resyncNeeded ? { ...node, entries: pagedEntries(store, node.base.index) } : node
    },
    apply(writes) {
      if (writes.length === 0) return
      commits.write((segment) => {
        for (const write of writes) addNew(segment, write)
      })
    },
    replace(writes) {
      commits.write((segment) => {
        for (const write of writes) add(segment, write)
      })
    },
    space: () => read('measure the tables', space),
    commit: () => commits.commit(),
    commitInBackground: () => commits.commitInBackground(),
    commitWithoutSync: () => commits.commitWithoutSync(),
    isFlushDue: () => commits.isFlushDue(),
    flush: () => commits.flush(),
    fitInto: (roomBytes) => commits.fitInto(roomBytes),
    unflushedBytes: () => commits.unflushedBytes(),
    writtenBytes: () => commits.writtenBytes(),
    entries: (from, to, maxBytes) => read('read the log', (stored) => takeEntries(stored.entries(from, to), maxBytes)),
    masterships,
    block: (height) => read('read a block', (stored) => stored.block(height)),
    tip: () => read('read the tip', (stored) => stored.tip()),
    transaction: (id) => recent.transactions.find(id),
    checkAbsent: (id) => read('read a transaction', (stored) => stored.checkAbsent?.(id)),
    stateValue: (key) => recent.state.find(key),
    statesBetween: (after, end, limit) => read('read the state', (stored) => stored.statesBetween(after, end, limit)),
    bucketLeaves: (bucket) => read('read the state', (stored) => stored.bucketLeaves(bucket)),
    bucketHashes: () => read('read the state', (stored) => [...stored.bucketHashes()]),
    close() {
      if (database.isOpen) close(commits.close())
    },
  }
  return store
}

function* pagedEntries(store: NodeStore, base: LogIndex): Iterable<LogEntry> {
  for (let last: LogIndex | undefined = base; last !== undefined;) {
    const page: readonly LogEntry[] = store.entries((last + 1) as LogIndex, LAST_INDEX, 2 ** 20)
    yield* page
    last = page.at(-1)?.index
  }
}

function takeEntries(entries: Iterable<LogEntry>, maxBytes: number): readonly LogEntry[] {
  const taken: LogEntry[] = []
  let bytes = 0
  for (const entry of entries) {
    bytes += entry.body.length
    if (taken.length > 0 && bytes > maxBytes) break
    taken.push(entry)
  }
  return taken
}

function smallCopy(value: Uint8Array): Uint8Array | undefined {
  return value.length <= LIMITS.cachedValueBytes ? new Uint8Array(value) : undefined
}

/**
 * Caches the keys that a table does not have, and small values. On its way into a block a transaction is looked up five times, and each one reads the
 * settings, its sender and a quota. Only this store writes, so it knows when an answer ends.
 */
class RecentReads<Key extends string, Value> {
  readonly #values = new Map<Key, Value | null>()
  readonly #read: (key: Key) => Value | null
  readonly #copy: (value: Value) => Value | undefined

  /** @param copy undefined for a value that is not cached. An application may change what it has read. */
  constructor(read: (key: Key) => Value | null, copy: (value: Value) => Value | undefined = () => undefined) {
    this.#read = read
    this.#copy = copy
  }

  find(key: Key): Value | null {
    const known = this.#values.get(key)
    if (known !== undefined) return known === null ? null : this.#copy(known)!
    const value = this.#read(key)
    const kept = value === null ? null : this.#copy(value)
    // SQLite reads a lone surrogate as U+FFFD, so such a key can be written under another name.
    if (kept === undefined || key.length > LIMITS.cachedKeyCharacters || !key.isWellFormed()) return value
    if (this.#values.size >= LIMITS.cachedKeys) this.#values.clear()
    this.#values.set(key, kept)
    return value
  }

  written(key: Key): void {
    this.#values.delete(key)
  }
}
