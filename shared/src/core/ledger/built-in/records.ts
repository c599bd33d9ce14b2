/** Records: texts with keys. Writes can be conditional on the version, and each version can be found again by its transaction. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { Hash, Height, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { finish, type LongWork } from '../../../base/long-work.ts'
import {
  applicationFailure,
  type CheckResult,
  type ExecutionContext,
  type ExecutionOutcome,
  type QueryOutcome,
  type QueryView,
  type StateView,
} from '../../chain/application.ts'
import { readWriters } from '../../chain/codec/owned-action.ts'
import { recordKey } from '../../chain/state/ledger-keys.ts'
import { damagedBlock, storedField } from '../../chain/state/stored-field.ts'
import type { Writers } from '../../chain/transactions/actions.ts'
import { writtenBy } from '../../chain/transactions/effects.ts'
import type { Action } from '../../chain/types.ts'

export type Put = Extract<Action, { kind: 'put' }>

export interface RecordEntry {
  /** The first value of a key has version 1. */
  readonly version: number
  readonly value: string
  /** The transaction that wrote this version, and the height at which it was executed. */
  readonly transaction: Hash
  readonly height: Height
  /** The transaction that wrote the previous version; null for version 1. */
  readonly previous: Hash | null
  /** Missing in records that were last written under version 1 of the rules (LE14). */
  readonly writers?: Writers
}

/** A version as its transaction wrote it, with the key that signed that. */
export interface RecordVersion extends RecordEntry {
  readonly sender: PublicKey
}

export function readRecord(view: StateView, key: string): RecordEntry | null {
  return decodeRecordEntry(view.get(recordKey(key)))
}

export function decodeRecordEntry(bytes: Uint8Array | null): RecordEntry | null {
  return storedField(bytes, readEntry)
}

function readEntry(fields: FieldReader): RecordEntry {
  const version = fields.count()
  const value = fields.text(LIMITS.recordValueBytes)
  const transaction = fields.hash()
  const height = fields.height()
  const previous = fields.nullable(() => fields.hash())
  return fields.hasMore()
    ? { version, value, transaction, height, previous, writers: readWriters(fields) }
    : { version, value, transaction, height, previous }
}

/** Refuses a write for an older version than the current one: versions never fall, so it can never succeed. */
export function checkPut(action: Put, view: StateView): CheckResult {
  if (action.ifVersion === undefined) return { ok: true }
  const version = readRecord(view, action.key)?.version ?? 0
  return version > action.ifVersion ? conflict(action, version) : { ok: true }
}

export function executePut(action: Put, context: ExecutionContext, view: StateView): ExecutionOutcome {
  const current = readRecord(view, action.key)
  const version = current?.version ?? 0
  if (action.ifVersion !== undefined && action.ifVersion !== version) return conflict(action, version)
  const previous = current?.transaction ?? null
  const value = encodeCanonical([
    version + 1,
    action.value,
    hashToBytes(context.id),
    context.height,
    previous === null ? null : hashToBytes(previous),
  ])
  // The state keeps only the newest version. The receipt names the previous one, so that the history can be read from the receipts.
  const data = previous === null ? { version: version + 1 } : { version: version + 1, previous }
  return { ok: true, writes: [{ key: recordKey(action.key), value }], data }
}

export function queryRecord(key: string, view: QueryView): QueryOutcome {
  return { ok: true, value: readRecord(view, key), key: recordKey(key) }
}

/** Returns up to `LIMITS.historyVersions` versions, newest first. `next` is the transaction with the next older one; null at the end. */
export function queryHistory(key: string, view: QueryView): QueryOutcome {
  const newest = readRecord(view, key)
  const rest = () => walkBack(newest, key, view)
  const outcome = {
    ok: true as const,
    key: recordKey(key),
    get value() {
      return finish(rest())
    },
  }
  // Not enumerable, so that an application that wraps this one can copy the outcome with another value, without copying `rest`.
  return Object.defineProperty(outcome, 'rest', { get: rest })
}

/**
 * Reads one version in each step, because each may be in another block, which must be read completely. The numbers count down to 1, so a damaged receipt
 * shows (HI3).
 */
function* walkBack(newest: RecordEntry | null, key: string, view: QueryView): LongWork<unknown> {
  if (newest === null) return { versions: [], next: null }
  const versions: RecordVersion[] = []
  let next: Hash | null = newest.transaction
  while (next !== null && versions.length < LIMITS.historyVersions) {
    const version = versionWrittenBy(next, key, view)
    const number = newest.version - versions.length
    if (version?.version !== number || (version.previous === null) !== (number === 1)) {
      const { height } = view.executed(next)?.receipt ?? versions.at(-1) ?? newest
      throw damagedBlock(height, `its receipts do not lead to version ${number} of ${key}`)
    }
    versions.push(version)
    next = version.previous
    yield
  }
  return { versions, next }
}

/** The version of `key` that the transaction wrote; null when it wrote none. */
export function versionWrittenBy(id: Hash, key: string, view: Pick<QueryView, 'executed'>): RecordVersion | null {
  const executed = view.executed(id)
  if (executed === null) return null
  const { transaction, receipt } = executed
  const proposal = (made: Hash) => view.executed(made)?.transaction ?? null
  const written = writtenBy(transaction, receipt, proposal).find((put) => put.key === key)
  if (written === undefined) return null
  const { version, previous, value } = written
  return { version, previous, value, transaction: id, height: receipt.height, sender: transaction.sender }
}

function conflict(action: Put, version: number) {
  return applicationFailure(
    'VERSION_CONFLICT',
    `record ${action.key} has version ${version}, the transaction asks for ${action.ifVersion}`,
  )
}
