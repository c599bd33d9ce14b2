/** Searches for transactions. A node proves what it shows, but not that it shows everything. */
import { namedIn } from '@baton/shared/core/ledger/built-in/named'
import type { AnyTransaction } from '@baton/shared/core/ledger/types'
import type { Height } from '@baton/shared/ids'
import type { FoundTransactions, Search } from '../api/node-service.ts'
import type { ProvenTransaction } from './proof.ts'

export interface PageOptions {
  /** `next` of the page before. */
  readonly before?: string
  /** At most `LIMITS.transactionsPerPage`, which is the default. */
  readonly limit?: number
}

/** Newest first. */
export interface TransactionPage<One = FoundTransactions['transactions'][number]> {
  readonly transactions: readonly One[]
  /** For `before` of the next page; null at the end. A page may have fewer transactions than asked for, or none, before the end. */
  readonly next: string | null
  /** The node finds transactions up to this height. */
  readonly indexed: Height
}

export type ProvenPage = TransactionPage<ProvenTransaction>

export function searchPath(search: Search, { before, limit }: PageOptions): string {
  const given = { ...search, ...(before === undefined ? {} : { before }), ...(limit === undefined ? {} : { limit }) }
  const parameters = Object.entries(given).map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
  return `/v1/transactions?${parameters.join('&')}`
}

export function isFoundBy(search: Search, transaction: AnyTransaction): boolean {
  if ('sender' in search) return transaction.sender === search.sender
  const { records, accounts } = namedIn(transaction)
  return 'key' in search ? [...records].some((key) => key.startsWith(search.key)) : accounts.has(search.account)
}

/** What a node says about a transaction that it cannot show. Nodes of earlier versions do not tell the two apart. */
export function stateIn(details: Readonly<Record<string, unknown>>): 'waiting' | 'unknown' {
  return details.state === 'waiting' ? 'waiting' : 'unknown'
}
