/**
 * The data of a node on disk, in `node:sqlite`: one database per data folder, with a redo file for its latest commits, and one fsync per commit. Its
 * reads see all applied writes, committed or not, because they use the same connection. Only the fsync can run in the background.
 */

import type { DatabaseSync } from 'node:sqlite'
import type { ClusterId, Hash, LogIndex } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { LedgerWrite } from '@baton/shared/core/chain/store'
import type { NodeStore, NodeWrite } from '@baton/shared/core/node/store'
import type { LogEntry } from '@baton/shared/formats/log/types'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { storageDamaged, storageError } from '../../platform/files/storage-error.ts'
import { chainTables } from './chain-tables.ts'
import type { GroupCommitOptions } from './group-commit.ts'
import { type GroupCommit, groupCommit } from './group-commit.ts'
import { loadNode } from './load-node.ts'
import { type LogTable, logTable } from './log-table.ts'
import { openDatabase } from './open-database.ts'
import { type OwnedDatabase, ownerTable } from './owner-table.ts'
import { promiseTable } from './promise-table.ts'
import { Redo, redoWrites, requireLatestCommits } from './redo.ts'
import { completed, type RedoWrite } from './redo-record.ts'
import { DATABASE_FILE } from './schema.ts'

export interface SqliteStoreOptions {
  /** Created with mode 0700 when missing. One process at a time. */
  readonly folder: string
  /** Added to every fsync, to imitate a slower disk (bench only). Default 0. */
  readonly injectFsyncMs?: number
  /** Called with the duration in ms of every commit that wrote something. */
  readonly onCommit?: GroupCommitOptions['onCommit']
  /** Pages of 4 KiB the database may take; default unlimited. Reaching it is STORAGE_FULL. */
  readonly pagesMax?: number
}

export type SqliteStore = NodeStore &
  OwnedDatabase &
  Pick<GroupCommit, 'commitInBackground' | 'commitWithoutSync'> & {
    /** HI3: applies the writes of a block in place of its damaged rows. */
    replace(writes: readonly LedgerWrite[]): void
  }

/** One writer for every kind of write: the compiler reports a missing one. */
type Writers = { readonly [Kind in NodeWrite['kind']]: (write: Extract<NodeWrite, { readonly kind: Kind }>) => void }

/**
 * Opens or creates the store. After a failed write or commit, the store rejects every further write with the same error. Open it again to continue
 * from what is committed.
 * @throws BatonError DATA_FOLDER_IN_USE, STORAGE_FULL, STORAGE_FAILED, STORAGE_DAMAGED
 */
export function openSqliteStore(options: SqliteStoreOptions): SqliteStore {
  const { folder } = options
  const { database, lock } = openDatabase(folder)
  try {
    if (options.pagesMax !== undefined) database.exec(`PRAGMA max_page_count = ${options.pagesMax}`)
    return storeOver(database, options, () => lock.release())
  } catch (error) {
    if (database.isOpen) database.close()
    lock.release()
    throw storageError(error, folder, 'prepare the database')
  }
}

function storeOver(database: DatabaseSync, options: SqliteStoreOptions, unlock: () => void): SqliteStore {
  const { folder, injectFsyncMs = 0, onCommit = () => {} } = options
  const log = logTable(database)
  const chain = chainTables(database)
  const promises = promiseTable(database, folder)
  requireLatestCommits(database, folder)
  const lacking = redoWrites(database, folder)
  const redo = new Redo(database, folder, injectFsyncMs)
  const transaction = groupCommit(database, { folder, file: DATABASE_FILE, injectFsyncMs, onCommit, redo })
  const { owner, bind } = ownerTable(database, transaction.durably, (why) =>
    storageDamaged(folder, why, { table: 'owner' }),
  )
  let known: Map<ClusterId, Mastership> | null = null
  let open = true
  const absent = { transactions: new AbsentKeys<Hash>(), state: new AbsentKeys<string>() }
  const readTransaction = (id: Hash) => read('read a transaction', () => chain.transaction(id))
  const readState = (key: string) => read('read the state', () => chain.stateValue(key))

  function read<T>(what: string, query: () => T): T {
    try {
      transaction.read()
      return query()
    } catch (error) {
      throw storageError(error, folder, what)
    }
  }

  /** Read once, then cached. */
  function masterships(): Map<ClusterId, Mastership> {
    known ??= new Map(
      read('read the masterships', () => promises.readAll().masterships).map((one) => [one.cluster, one]),
    )
    return known
  }

  const writers: Writers = {
    ownToken: ({ own }) => promises.set('own', own),
    challenges: ({ challenges }) => promises.set('challenges', challenges),
    nodes: ({ nodes }) => promises.set('nodes', nodes),
    required: ({ required }) => promises.set('required', required),
    reshape: ({ reshape }) => promises.set('reshape', reshape),
    recovered: ({ token }) => promises.set('recovered', token),
    crossed: ({ token }) => promises.set('crossed', token),
    resync: ({ needed, why }) => promises.set('resync', { needed, why }),
    mastership({ mastership }) {
      promises.setMastership(mastership)
      masterships().set(mastership.cluster, mastership)
    },
    entry: ({ entry }) => log.insert(entry),
    truncate: ({ after }) => log.deleteAbove(after),
    resetLog({ base }) {
      log.deleteAbove(-1 as LogIndex)
      promises.set('base', base)
    },
    compact({ base }) {
      log.deleteUpTo(base.index)
      promises.set('base', base)
    },
    block: chain.write,
    transaction(write) {
      absent.transactions.written(write.id)
      chain.write(write)
    },
    state(write) {
      absent.state.written(write.key)
      chain.write(write)
    },
    bucket: chain.write,
  }

  function store(write: NodeWrite): void {
    ;(writers[write.kind] as (write: NodeWrite) => void)(write)
  }

  function repeat(writes: readonly RedoWrite[]): void {
    for (const write of writes) store(completed(write, chain))
  }

  const close = () => transaction.close(() => repeat(redoWrites(database, folder)))
  try {
    if (lacking.length > 0) transaction.durably(() => repeat(lacking))
  } catch (error) {
    close()
    throw error
  }
  return {
    owner: () => read('read the owner', owner),
    bind,
    load: () => read('load the log', () => loadNode(folder, log, promises)),
    apply(writes) {
      if (writes.length === 0) return
      transaction.write(() => writes.forEach(store), writes)
    },
    replace(writes) {
      transaction.write(() => {
        for (const write of writes) chain.makeRoom(write)
        writes.forEach(store)
      })
    },
    commit: transaction.commit,
    commitInBackground: transaction.commitInBackground,
    commitWithoutSync: transaction.commitWithoutSync,
    entries: (from, to, maxBytes) => read('read the log', () => takeEntries(log, from, to, maxBytes)),
    masterships,
    block: (height) => read('read a block', () => chain.block(height)),
    tip: () => read('read the tip', chain.tip),
    transaction: (id) => absent.transactions.find(id, readTransaction),
    stateValue: (key) => absent.state.find(key, readState),
    statesBetween: (after, end, limit) => read('read the state', () => chain.statesBetween(after, end, limit)),
    bucketLeaves: (bucket) => read('read the state', () => chain.bucketLeaves(bucket)),
    bucketHashes: () => read('read the state', () => [...chain.bucketHashes()]),
    close() {
      if (!open) return
      open = false
      close()
      unlock()
    },
  }
}

function takeEntries(log: LogTable, from: LogIndex, to: LogIndex, maxBytes: number): readonly LogEntry[] {
  const taken: LogEntry[] = []
  let bytes = 0
  for (const entry of log.rows(from, to)) {
    bytes += entry.body.length
    if (taken.length > 0 && bytes > maxBytes) break
    taken.push(entry)
  }
  return taken
}

/**
 * Remembers keys that a table does not have. On its way into a block a transaction is looked up five times, and so are settings that nobody has set.
 * Only this connection writes, so it knows when an answer ends.
 */
class AbsentKeys<Key extends string> {
  readonly #keys = new Set<Key>()

  /** Calls `read` unless the key is known to be absent. */
  find<Value>(key: Key, read: (key: Key) => Value | null): Value | null {
    if (this.#keys.has(key)) return null
    const value = read(key)
    // SQLite reads a lone surrogate as U+FFFD, so such a key can be written under another name.
    if (value !== null || key.length > LIMITS.absentKeyCharacters || !key.isWellFormed()) return value
    if (this.#keys.size >= LIMITS.absentKeys) this.#keys.clear()
    this.#keys.add(key)
    return null
  }

  written(key: Key): void {
    this.#keys.delete(key)
  }
}
