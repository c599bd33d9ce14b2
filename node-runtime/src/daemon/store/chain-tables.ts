/** The results of executed blocks: the blocks, transactions by id, the state of the application and the leaves of its tree. */

import type { DatabaseSync } from 'node:sqlite'
import type { Hash, Height } from '@baton/shared/base/ids'
import { splitIds } from '@baton/shared/core/chain/execution/executed-ids'
import { FIRST_LOWER_ROW } from '@baton/shared/core/chain/state/branch'
import type { ChainReader, LedgerWrite } from '@baton/shared/core/chain/store'
import type { NodeWrite } from '@baton/shared/core/node/store'
import { absenceCheck } from './absent-id.ts'

type ChainWrite = Exclude<LedgerWrite, { readonly kind: 'compact' }>

export interface ChainTables extends ChainReader {
  /** Takes the place of any row with the same key. */
  replace(write: ChainWrite): void
}

interface BlockRow {
  readonly hash: string
  readonly result: string
  readonly certificate: Uint8Array
  readonly bytes: Uint8Array
}

/**
 * What is stored for a write; null: nothing. The row of a transaction is that of its first execution (LE4), in whichever order the blocks come. A node may
 * know the id and its height before it has that block (LE20).
 */
export function rowOf<Write extends NodeWrite>(write: Write, stored: Pick<ChainReader, 'transaction'>): Write | null {
  if (write.kind !== 'transaction') return write
  const known = stored.transaction(write.id)
  if (known === null || write.height < known.height) return write
  return write.height === known.height && known.receipt.length === 0 ? write : null
}

export function chainTables(database: DatabaseSync): ChainTables {
  const blocks = blockTable(database)
  const transactions = transactionTable(database)
  const state = stateTable(database)
  const buckets = bucketTable(database)
  return {
    replace(write) {
      switch (write.kind) {
        case 'block':
          return blocks.insert(write)
        case 'transaction':
          return transactions.insert(write)
        case 'dropBlock':
          return blocks.drop(write.height)
        case 'dropReceipts':
          return transactions.drop(write)
        case 'state':
          return state.set(write.key, write.value)
        case 'bucket':
          return buckets.set(write.bucket, write.leaves, write.hash)
      }
    },
    block: blocks.get,
    tip: blocks.tip,
    transaction: transactions.get,
    checkAbsent: absenceCheck(database),
    stateValue: state.get,
    statesBetween: state.between,
    bucketLeaves: buckets.leaves,
    bucketHashes: buckets.hashes,
  }
}

/** Reads one row as an array. For an object, Node makes the names of the columns anew each time. */
function lookup<Row>(database: DatabaseSync, sql: string): (key: string | number) => Row | undefined {
  const statement = database.prepare(sql)
  statement.setReturnArrays(true)
  return (key) => statement.get(key) as Row | undefined
}

function blockTable(database: DatabaseSync) {
  const insert = database.prepare(
    'REPLACE INTO blocks (height, hash, result, certificate, bytes) VALUES (?, ?, ?, ?, ?)',
  )
  const select = database.prepare('SELECT hash, result, certificate, bytes FROM blocks WHERE height = ?')
  const highest = database.prepare('SELECT max(height) AS height FROM blocks')
  const remove = database.prepare('DELETE FROM blocks WHERE height = ?')
  return {
    drop: (height: Height) => void remove.run(height),
    insert(block: Extract<ChainWrite, { kind: 'block' }>): void {
      insert.run(block.height, block.hash, block.result, block.certificate, block.bytes)
    },
    get(height: Height): ReturnType<ChainReader['block']> {
      const row = select.get(height) as BlockRow | undefined
      if (row === undefined) return null
      return { ...row, hash: row.hash as Hash, result: row.result as Hash }
    },
    tip: () => Number(highest.get()?.height ?? 0) as Height,
  }
}

function transactionTable(database: DatabaseSync) {
  const insert = database.prepare(`
    INSERT INTO transactions (id, height, position, receipt) VALUES (unhex(?), ?, ?, ?)
    ON CONFLICT (id) DO UPDATE SET height = excluded.height, position = excluded.position, receipt = excluded.receipt
  `)
  const select = lookup<[Height, number, Uint8Array, string]>(
    database,
    'SELECT height, position, receipt, lower(hex(id)) FROM transactions WHERE id = unhex(?)',
  )
  const remove = database.prepare('DELETE FROM transactions WHERE id = unhex(?) AND height = ?')
  // A new row: one that shrinks in its place frees no page.
  const empty = database.prepare(`
    REPLACE INTO transactions (id, height, position, receipt)
    SELECT id, height, position, x'' FROM transactions WHERE id = unhex(?) AND height = ?
  `)
  return {
    drop({ height, kept, gone }: Extract<ChainWrite, { kind: 'dropReceipts' }>): void {
      for (const id of splitIds(gone)) remove.run(id, height)
      for (const id of splitIds(kept)) empty.run(id, height)
    },
    insert(write: Extract<ChainWrite, { kind: 'transaction' }>): void {
      insert.run(write.id, write.height, write.index, write.receipt)
    },
    get(id: Hash): ReturnType<ChainReader['transaction']> {
      const row = select(id)
      // SQLite takes the entry at which its search ends for equal, unless it is greater. Damage can make it smaller.
      return row?.[3] === id ? { height: row[0], index: row[1], receipt: row[2] } : null
    },
  }
}

function stateTable(database: DatabaseSync) {
  const upsert = database.prepare(
    'INSERT INTO state (key, value) VALUES (?, ?) ON CONFLICT (key) DO UPDATE SET value = excluded.value',
  )
  const remove = database.prepare('DELETE FROM state WHERE key = ?')
  const select = lookup<[Uint8Array]>(database, 'SELECT value FROM state WHERE key = ?')
  const range = database.prepare('SELECT key, value FROM state WHERE key > ? AND key < ? ORDER BY key LIMIT ?')
  return {
    set(key: string, value: Uint8Array | null): void {
      if (value === null) remove.run(key)
      else upsert.run(key, value)
    },
    get: (key: string) => select(key)?.[0] ?? null,
    between: (...[after, end, limit]: Parameters<ChainReader['statesBetween']>) =>
      range.all(after, end, limit).map((row) => [row.key as string, row.value as Uint8Array] as const),
  }
}

function bucketTable(database: DatabaseSync) {
  const upsert = database.prepare(
    'INSERT INTO buckets (bucket, hash, leaves) VALUES (?, ?, ?) ON CONFLICT (bucket) DO UPDATE SET hash = excluded.hash, leaves = excluded.leaves',
  )
  const remove = database.prepare('DELETE FROM buckets WHERE bucket = ?')
  const select = lookup<[Uint8Array]>(database, 'SELECT leaves FROM buckets WHERE bucket = ?')
  const hashes = database.prepare(`SELECT bucket, hash FROM buckets WHERE bucket < ${FIRST_LOWER_ROW} ORDER BY bucket`)
  return {
    /** An empty bucket has no row. */
    set(bucket: number, leaves: Uint8Array, hash: Uint8Array): void {
      if (leaves.length === 0) remove.run(bucket)
      else upsert.run(bucket, hash, leaves)
    },
    leaves: (bucket: number) => select(bucket)?.[0] ?? null,
    *hashes(): Iterable<readonly [number, Uint8Array]> {
      for (const row of hashes.all()) yield [row.bucket as number, row.hash as Uint8Array]
    },
  }
}
