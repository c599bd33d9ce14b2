/** API35: lists of records and holdings, in pages. A page continues after a key, so writes between two pages cannot repeat or skip a key that stays. */

import { parseAccount } from '../../../base/codec/account.ts'
import { LIMITS } from '../../../base/limits.ts'
import { applicationFailure, type QueryOutcome, type QueryView } from '../../chain/application.ts'
import { recordKey } from '../../chain/state/ledger-keys.ts'
import { balanceKey, decodeBalance } from '../owned/assets.ts'
import { decodeRecordEntry, type RecordEntry } from './records.ts'

export const LISTS = ['records', 'holdings'] as const
export type List = (typeof LISTS)[number]

export interface ListOptions {
  /** `next` of the page before. */
  readonly after?: string | null | undefined
  /** At most 100, which is the default. */
  readonly limit?: number | undefined
}

export interface ListedRecord extends RecordEntry {
  readonly key: string
}

export interface Holding {
  readonly asset: string
  /** In minor units, and above 0. */
  readonly balance: number
}

const KIND = /^(records|holdings)(?:;limit=(\d+))?(?:;after=([^;]*))?$/

/** @param of the prefix of the records, or the account */
export function listPath(list: List, of: string, { after = null, limit }: ListOptions): string {
  const paging = [
    limit === undefined ? '' : `;limit=${limit}`,
    after === null ? '' : `;after=${encodeURIComponent(after)}`,
  ]
  return `${list}${paging.join('')}/${of}`
}

/** Null: the query is no list. @param kind the path before its first slash */
export function queryList(kind: string, of: string, view: QueryView): QueryOutcome | null {
  const [, list, digits = LIMITS.listedEntries, encoded] = KIND.exec(kind) ?? []
  if (list === undefined) return null
  if (view.listed === undefined) return refusal('the application gives the ledger a view that cannot list')
  const limit = Number(digits)
  if (limit < 1 || limit > LIMITS.listedEntries) return refusal(`limit must be from 1 to ${LIMITS.listedEntries}`)
  const after = encoded === undefined ? null : decoded(encoded)
  if (after === undefined) return refusal('after must be percent-encoded UTF-8')
  if (list === 'records') {
    if (after !== null && !after.startsWith(of)) return refusal('after must be a key that begins with the prefix')
    const { entries, next } = page(view, recordKey(''), of, after, limit)
    const records = entries.map(([key, bytes]): ListedRecord => ({ key, ...decodeRecordEntry(bytes)! }))
    return { ok: true, key: null, value: { records, next } }
  }
  const owner = parseAccount(of)
  if (!owner.ok) return owner
  const { entries, next } = page(view, balanceKey(owner.value, ''), '', after, limit)
  const holdings = entries.map(([asset, bytes]): Holding => ({ asset, balance: decodeBalance(bytes) }))
  return { ok: true, key: null, value: { holdings: holdings.filter(({ balance }) => balance > 0), next } }
}

/** @param table what the keys of the state have before the names in the list */
function page(view: QueryView, table: string, prefix: string, after: string | null, limit: number) {
  const entries: (readonly [name: string, bytes: Uint8Array])[] = []
  let bytes = 0
  for (const [key, value] of view.listed!(table + prefix, after === null ? null : table + after, limit)) {
    const name = key.slice(table.length)
    entries.push([name, value])
    bytes += value.length
    if (entries.length === limit || bytes >= LIMITS.listedBytes) return { entries, next: name }
  }
  return { entries, next: null }
}

function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text)
  } catch {
    return undefined
  }
}

function refusal(why: string): QueryOutcome {
  return applicationFailure('BAD_REQUEST', why)
}
