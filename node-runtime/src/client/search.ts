/** Searches for transactions. A node proves what it shows, but not that it shows everything. */

import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { Height } from '@baton/shared/base/ids'
import { listOf } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import * as z from 'zod'
import type { FoundTransactions, Place, Search } from '../api/node-service.ts'
import { height } from '../api/open-header.ts'
import type { ProvenTransaction } from './proof.ts'

export interface PageOptions {
  /** `next` of the page before. */
  readonly before?: string
  /** At most `LIMITS.transactionsPerPage`, which is the default. */
  readonly limit?: number
  /** A node whose index has not reached this height counts as BUSY. */
  readonly minHeight?: number
}

/** Newest first. */
export interface TransactionPage<One = FoundTransactions['transactions'][number]> {
  readonly transactions: readonly One[]
  /** For `before` of the next page; null at the end. A page may have fewer transactions than asked for, or none, before the end. */
  readonly next: string | null
  /** The node finds transactions from this height on; older ones come from another node, with the next page. */
  readonly first?: Height
  /** The node finds transactions up to this height. */
  readonly indexed: Height
}

/** `next` and `indexed` are the word of the node: they say where it has searched, and no proof covers a search. */
export type ProvenPage = Omit<TransactionPage<ProvenTransaction>, 'first'>

/** What a reader needs of a page, if it proves the transactions by itself. @internal */
export const pageSchema = z.object({
  transactions: listOf(z.object({ id: id.hash })),
  next: z
    .string()
    .regex(/^\d{1,12}\.\d{1,4}$/)
    .nullable(),
  indexed: height,
})

const reachSchema = pageSchema.pick({ indexed: true })

/**
 * Asks also for the transactions that match only by their effects.
 * @throws BatonError BUSY when the node's index is below `minHeight`
 */
export async function askPage(get: (path: string) => Promise<unknown>, search: Search, options: PageOptions) {
  const page = await get(`${searchPath(search, options)}&effects=true`)
  const { minHeight = 0 } = options
  const indexed = reachSchema.safeParse(page).data?.indexed ?? 0
  if (indexed >= minHeight) return page
  throw new BatonError(
    'BUSY',
    `the index of the node has reached height ${indexed}, and height ${minHeight} is needed`,
    {
      remedy: 'ask another node, or this one again later',
    },
  )
}

/**
 * The last transactions up to this height that gave a record other writers, newest first.
 * @param ask makes one page of the search for the record's `writers`; null when no node can, and then the result is null too
 */
export async function lastOwnerChanges<One>(
  upTo: Height,
  ask: (options: PageOptions) => Promise<TransactionPage<One> | null>,
): Promise<readonly One[] | null> {
  const found: One[] = []
  for (let before: string | null = String(upTo + 1); before !== null && found.length < LIMITS.historyVersions;) {
    const page = await ask({ before, limit: LIMITS.historyVersions - found.length, minHeight: upTo })
    if (page === null) return null
    found.push(...page.transactions)
    before = page.next
  }
  return found
}

function searchPath(search: Search, { before, limit }: PageOptions): string {
  const given = { ...search, ...(before === undefined ? {} : { before }), ...(limit === undefined ? {} : { limit }) }
  return `/v1/transactions?${parametersOf(given)}`
}

export function parametersOf(given: Readonly<Record<string, string | number>>): string {
  return Object.entries(given)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .join('&')
}

/** @param text `before` or `next` of a page */
export function placeIn(text: string): Place {
  const [block, index = 0] = text.split('.').map(Number)
  return { height: block as Height, index }
}

/** Also, no place is there twice. */
export function isNewestFirst(places: readonly Place[]): boolean {
  return places.slice(1).every((place, at) => {
    const newer = places[at]!
    return place.height < newer.height || (place.height === newer.height && place.index < newer.index)
  })
}

/** What a node says about a transaction that it cannot show. */
export function stateIn(details: Readonly<Record<string, unknown>>): 'waiting' | 'unknown' {
  return details.state === 'waiting' ? 'waiting' : 'unknown'
}
