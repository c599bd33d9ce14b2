/** BK8: only the next block certifies a state. So a copy of a running node keeps the header of that block, in a table of its own. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { decodeFields } from '@baton/shared/base/codec/decode-fields'
import type { Hash } from '@baton/shared/base/ids'
import { readHeader } from '@baton/shared/core/chain/codec/block-header'
import {
  type DecidedHeader,
  readDecidedHeader,
  writeDecidedHeader,
} from '@baton/shared/core/chain/proofs/decided-header'
import { LOCKED_MS } from './open-database.ts'
import { DATABASE_FILE } from './schema.ts'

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

/** RT8: the same, with the hash of the block that it follows. It proves the state of a restored node to a peer while the chain has stalled. */
export function keptHeaderIn(folder: string): { readonly after: Hash; readonly next: DecidedHeader } | null {
  using database = new DatabaseSync(join(folder, DATABASE_FILE), { readOnly: true, timeout: LOCKED_MS })
  const next = keptNextHeader(database)
  const header = next && decodeFields(next.header, readHeader)
  return next && header?.ok ? { after: header.value.previous, next } : null
}
