/**
 * The small values that a node has promised to keep: own token, answered challenges, known nodes, required set, masterships, latest reshape, re-sync
 * mark, marks of recovery, base of the log. A flipped bit in a token could give another valid token, so every value has its SHA-256, checked at load (EL6).
 */
import type { DatabaseSync } from 'node:sqlite'
import { decodeCanonical, encodeCanonical } from '@baton/shared/base/codec/cbor'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId, Token } from '@baton/shared/base/ids'
import type { LedgerWrite } from '@baton/shared/core/chain/store'
import type { OwnToken, PromiseWrite } from '@baton/shared/core/mastership/store'
import type { LogBase, RequiredSet } from '@baton/shared/formats/log/types'
import type { KeptView, SignedOffer } from '@baton/shared/formats/registry-memory'
import type { RecordedReshape } from '@baton/shared/formats/statements/recorded-sync-set'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { storageDamaged } from '../../platform/files/storage-error.ts'

/** Values by name; masterships are stored under `mastership/<cluster>`. */
export interface Promises {
  readonly own: OwnToken
  readonly challenges: readonly string[]
  readonly nodes: readonly NodeId[]
  readonly promised: SignedOffer
  readonly view: KeptView
  readonly required: RequiredSet
  readonly base: LogBase
  readonly reshape: RecordedReshape | null
  readonly recovered: Token
  readonly crossed: Token
  readonly resync: { readonly needed: boolean; readonly why: string; readonly isDiskIntact?: true }
}

const MASTERSHIP = 'mastership/'

/** A write that sets one value. */
export type PromisedWrite =
  Exclude<PromiseWrite, { readonly kind: 'entry' | 'truncate' }> | Extract<LedgerWrite, { readonly kind: 'compact' }>

export function promiseOf(write: PromisedWrite): readonly [name: string, value: unknown] {
  const named = <Name extends keyof Promises>(name: Name, value: Promises[Name]) => [name, value] as const
  switch (write.kind) {
    case 'ownToken':
      return named('own', write.own)
    case 'challenges':
      return named('challenges', write.challenges)
    case 'nodes':
      return named('nodes', write.nodes)
    case 'promised':
      return named('promised', write.promised)
    case 'view':
      return named('view', write.view)
    case 'required':
      return named('required', write.required)
    case 'reshape':
      return named('reshape', write.reshape)
    case 'recovered':
    case 'crossed':
      return named(write.kind, write.token)
    case 'resync':
      return named('resync', {
        needed: write.needed,
        why: write.why,
        ...(write.isDiskIntact && { isDiskIntact: true }),
      })
    case 'resetLog':
    case 'compact':
      return named('base', write.base)
    case 'mastership':
      return [MASTERSHIP + write.mastership.cluster, write.mastership]
  }
}

/** @param values by name */
export function promisesIn(
  values: ReadonlyMap<string, unknown>,
): Partial<Promises> & { readonly masterships: readonly Mastership[] } {
  const names = [...values.keys()].filter((name) => name.startsWith(MASTERSHIP)).sort()
  return { ...Object.fromEntries(values), masterships: names.map((name) => values.get(name) as Mastership) }
}

export interface PromiseTable {
  set(write: PromisedWrite): void
  /** Reads all values by name, and checks each against its checksum. @throws BatonError STORAGE_DAMAGED */
  readAll(): ReadonlyMap<string, unknown>
}

export function promiseTable(database: DatabaseSync, folder: string): PromiseTable {
  const upsert = database.prepare(
    'INSERT INTO promises (name, value, sum) VALUES (?, ?, ?) ON CONFLICT (name) DO UPDATE SET value = excluded.value, sum = excluded.sum',
  )
  const select = database.prepare('SELECT name, value, sum FROM promises ORDER BY name')
  return {
    set(write) {
      const [name, value] = promiseOf(write)
      const bytes = encodeCanonical(value)
      upsert.run(name, bytes, sumOf(name, bytes))
    },
    readAll() {
      const rows = select.all() as { name: string; value: Uint8Array; sum: unknown }[]
      return new Map(rows.map(({ name, value, sum }) => [name, checkedValue(folder, name, value, sum)]))
    },
  }
}

function checkedValue(folder: string, name: string, bytes: Uint8Array, sum: unknown): unknown {
  if (sumOf(name, bytes) !== sum) {
    throw storageDamaged(folder, `the stored value "${name}" does not match its checksum`, { table: 'promises', name })
  }
  const decoded = decodeCanonical(bytes)
  if (!decoded.ok) {
    throw storageDamaged(folder, `the stored value "${name}" cannot be read: ${decoded.why}`, {
      table: 'promises',
      name,
    })
  }
  return decoded.value
}

/** The name is part of the checksum, so that two rows cannot swap their values. */
function sumOf(name: string, bytes: Uint8Array): string {
  return sha256(toUtf8(`${name}\n`), bytes)
}
