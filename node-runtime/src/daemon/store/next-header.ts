/** BK8: only the next block certifies a state. So a copy of a running node keeps the header of that block, in a table that no node reads. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { decodeFields } from '@baton/shared/base/codec/decode-fields'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import {
  type DecidedHeader,
  decidedHeader,
  readDecidedHeader,
  writeDecidedHeader,
} from '@baton/shared/core/chain/proofs/decided-header'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { chainTables } from './chain-tables.ts'
import { LOCKED_MS } from './open-database.ts'
import { redoWrites } from './redo.ts'
import { DATABASE_FILE } from './schema.ts'

/** From the tables and the redo file of a running node. Null while they lack the block. @param redo as for `redoWrites` */
export function committedHeader(folder: string, redo: Buffer, height: Height): DecidedHeader | null {
  using database = new DatabaseSync(join(folder, DATABASE_FILE), { readOnly: true, timeout: LOCKED_MS })
  database.exec('BEGIN')
  const tables = chainTables(database)
  const [blocks, state] = [new Map<Height, ReturnType<ChainReader['block']>>(), new Map<string, Uint8Array | null>()]
  for (const write of redoWrites(database, folder, redo)) {
    if (write.kind === 'block') blocks.set(write.height, write)
    if (write.kind === 'state') state.set(write.key, write.value)
  }
  const reader: ChainReader = {
    ...tables,
    block: (wanted) => blocks.get(wanted) ?? tables.block(wanted),
    tip: () => Math.max(tables.tip(), ...blocks.keys()) as Height,
    stateValue: (key) => state.get(key) ?? tables.stateValue(key),
  }
  return decidedHeader(sha256, reader, height)
}

/** @param header null: there is none, and one that the copy has from before stays */
export function keepNextHeader(copy: string, header: DecidedHeader | null): void {
  using database = new DatabaseSync(join(copy, DATABASE_FILE))
  database.exec(
    'CREATE TABLE IF NOT EXISTS next_header (only INTEGER PRIMARY KEY CHECK (only = 1), header BLOB NOT NULL) STRICT',
  )
  if (header === null) return
  database.prepare('REPLACE INTO next_header VALUES (1, ?)').run(encodeCanonical(writeDecidedHeader(header)))
}

/** Not verified, and outdated once a node has run on the copy. Undefined: no version from 0.4.0 on has copied this database. */
export function keptNextHeader(database: DatabaseSync): DecidedHeader | null | undefined {
  if (database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'next_header'").get() === undefined) return undefined
  const bytes = database.prepare('SELECT header FROM next_header').get()?.header
  const header = bytes instanceof Uint8Array ? decodeFields(bytes, readDecidedHeader) : null
  return header?.ok === true ? header.value : null
}
