/** Writes millions of records straight into the database of a stopped node, with the rows of the state tree. Blocks would take hours. */
import { hash } from 'node:crypto'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { RowChanges } from '@baton/shared/core/chain/state/branch'
import { recordKey } from '@baton/shared/core/chain/state/ledger-keys'
import { createStateTree, DEFAULT_BUCKETS, topRow } from '@baton/shared/core/chain/state/state-tree'
import { chainTables } from '../../node-runtime/src/daemon/store/chain-tables.ts'
import { DATABASE_FILE } from '../../node-runtime/src/daemon/store/schema.ts'

export interface BulkState {
  readonly records: number
  /** The key of a record that exists. All others get its value and its writer. */
  readonly model: string
  /** Whether the network has version 4 of the rules from its first block on. */
  readonly splits: boolean
}

const HASH_BYTES = 32
const DIGITS = 10

/** The keys rise with their numbers, so the table only grows at its end. */
export function bulkKey(number: number): string {
  return `bulk/${String(number).padStart(DIGITS, '0')}`
}

export function plantRecords(folder: string, { records, model, splits }: BulkState): void {
  using database = new DatabaseSync(join(folder, DATABASE_FILE))
  database.exec('PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -262144; BEGIN')
  const tables = chainTables(database)
  const value = tables.stateValue(recordKey(model))
  if (value === null) throw new Error(`there is no record ${model}`)
  const insert = database.prepare(`
    WITH RECURSIVE numbers (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM numbers WHERE n + 1 < ?)
    INSERT INTO state (key, value) SELECT format('${recordKey('bulk/')}%0${DIGITS}d', n), ? FROM numbers
  `)
  insert.run(records, value)
  const tree = createStateTree(sha256, DEFAULT_BUCKETS, tables.bucketHashes())
  const valueHash: Hash = sha256(value)
  for (const [bucket, keyHashes] of hashesByBucket(records)) {
    const rows = new RowChanges(sha256, tree, tables)
    const changes = keyHashes.map((keyHash) => ({ keyHash, valueHash }))
    const top = finish(rows.change(bucket, tree.depth, topRow(tree, bucket, tables), changes, splits))
    for (const write of [top, ...rows.writes]) tables.replace(write)
  }
  database.exec('COMMIT; PRAGMA journal_mode = WAL')
}

/** Takes 36 bytes of memory for each record: its hash, and a link to the record before it in its bucket. */
function* hashesByBucket(records: number): Iterable<readonly [bucket: number, keyHashes: readonly Uint8Array[]]> {
  const hashes = Buffer.allocUnsafe(records * HASH_BYTES)
  const [last, before] = [new Int32Array(DEFAULT_BUCKETS).fill(-1), new Int32Array(records)]
  for (let number = 0; number < records; number++) {
    hashes.write(hash('sha256', recordKey(bulkKey(number)), 'binary'), number * HASH_BYTES, 'binary')
    const bucket = hashes.readUInt16BE(number * HASH_BYTES)
    before[number] = last[bucket]!
    last[bucket] = number
  }
  for (let bucket = 0; bucket < DEFAULT_BUCKETS; bucket++) {
    const own: Uint8Array[] = []
    for (let number = last[bucket]!; number !== -1; number = before[number]!) {
      own.push(new Uint8Array(hashes.buffer, hashes.byteOffset + number * HASH_BYTES, HASH_BYTES))
    }
    yield [bucket, own]
  }
}
