/**
 * Signatures below the current version of a record. From version 3 of the ledger rules on, any number of keys can sign (LE28): the first ones are in one
 * entry, and each later one has an entry of its own. Further pages list those, so that a reader sees them without asking for each.
 */
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import type { PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { StateView } from '../../chain/application.ts'
import type { ActionResult } from '../../chain/execution/all-or-none.ts'
import type { Draft } from '../../chain/execution/draft.ts'
import { storedField } from '../../chain/state/stored-field.ts'
import type { OwnedAction } from '../../chain/transactions/actions.ts'
import { type Acting, DONE, refuse } from './acting.ts'
import { requireVersion } from './owned-records.ts'

export interface Countersigned {
  readonly version: number
  /** Sorted. */
  readonly keys: readonly PublicKey[]
  /** How many keys have signed besides those that are listed. */
  readonly more?: number
}

interface Page {
  readonly version: number
  readonly keys: readonly PublicKey[]
  /** In the first page: how many keys have signed after it was full. */
  readonly later: number
}

export function countersign(
  { key: record, version }: Extract<OwnedAction, { kind: 'countersign' }>,
  acting: Acting,
): ActionResult {
  const current = requireVersion({ kind: 'require', key: record, version }, acting)
  if (!current.ok) return current
  const { draft, signers, rules } = acting
  const before = pageOf(draft, record, 0, version)
  const keys = [...before.keys]
  let { later } = before
  for (const key of signers.keys) {
    if (keys.includes(key)) continue
    if (keys.length < LIMITS.countersigners) keys.push(key)
    else if (rules < 3) return refuse('TOO_MANY', `${record} has ${before.keys.length} signatures`)
    else if (laterVersion(draft, key, record) !== version) addLater(draft, key, record, version, later++)
  }
  writePage(draft, record, 0, { version, keys, later })
  return DONE
}

/** Null: nobody has signed any version. */
export function readCountersigned(view: StateView, record: string): Countersigned | null {
  const first = readPage(view, record, 0)
  if (first === null) return null
  const { version, later } = first
  const pages = Math.min(Math.ceil(later / LIMITS.countersigners), LIMITS.countersignerPages - 1)
  const listed = Array.from({ length: pages }, (_, at) => pageOf(view, record, at + 1, version).keys).flat()
  const keys = [...first.keys, ...listed].sort()
  return later === listed.length ? { version, keys } : { version, keys, more: later - listed.length }
}

/** Whether a key is among those who have signed the last version that has signatures, listed or not. */
export function readSignature(view: StateView, key: PublicKey, record: string): { readonly version: number } | null {
  const first = readPage(view, record, 0)
  if (first === null) return null
  const { version, keys, later } = first
  return keys.includes(key) || (later > 0 && laterVersion(view, key, record) === version) ? { version } : null
}

export function countersignedKey(record: string): string {
  return pageKey(record, 0)
}

function addLater(draft: Draft, key: PublicKey, record: string, version: number, earlier: number): void {
  draft.set(laterKey(key, record), encodeCanonical([version]))
  const number = 1 + Math.floor(earlier / LIMITS.countersigners)
  if (number >= LIMITS.countersignerPages) return
  const page = pageOf(draft, record, number, version)
  writePage(draft, record, number, { ...page, keys: [...page.keys, key] })
}

function laterVersion(view: StateView, key: PublicKey, record: string): number | null {
  return storedField(view.get(laterKey(key, record)), (fields) => fields.count())
}

/** The page of an earlier version counts as empty. */
function pageOf(view: StateView, record: string, number: number, version: number): Page {
  const page = readPage(view, record, number)
  return page?.version === version ? page : { version, keys: [], later: 0 }
}

export function readPage(view: StateView, record: string, number: number): Page | null {
  return storedField(view.get(pageKey(record, number)), (fields) => ({
    version: fields.count(),
    keys: fields.list(LIMITS.countersigners, (item) => item.publicKey()),
    later: fields.hasMore() ? fields.count() : 0,
  }))
}

function writePage(draft: Draft, record: string, number: number, { version, keys, later }: Page): void {
  const fields = [version, keys.toSorted().map(publicKeyBytes)]
  draft.set(pageKey(record, number), encodeCanonical(later === 0 ? fields : [...fields, later]))
}

function pageKey(record: string, number: number): string {
  return number === 0 ? `s/${record}` : `u/${number}/${record}`
}

function laterKey(key: PublicKey, record: string): string {
  return `t/${key}/${record}`
}
