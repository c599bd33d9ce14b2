/** Whether a transaction is what a search or the filter of a stream asks for. */

import { type Effect, eventsIn, givenBy } from '@baton/shared/core/chain/transactions/effects'
import { type Named, namedBy, namedIn } from '@baton/shared/core/chain/transactions/named'
import type { AnyTransaction } from '@baton/shared/core/chain/types'
import type { Search } from './node-service.ts'

/** Whether the transaction matches by what it says itself, whatever came of it. */
export function isFoundBy(search: Search, transaction: AnyTransaction): boolean {
  return 'sender' in search ? transaction.sender === search.sender : isNamed(search, namedIn(transaction))
}

export function hasEffectFor(search: Search, effects: readonly Effect[]): boolean {
  if ('writers' in search) return effects.some(({ action }) => givenBy(action) === search.writers)
  if ('event' in search) return effects.flatMap(eventsIn).some(({ topic }) => topic.startsWith(search.event))
  return isNamed(search, namedBy(effects))
}

function isNamed(search: Search, { records, accounts }: Named): boolean {
  if ('key' in search) return [...records].some((key) => key.startsWith(search.key))
  return 'account' in search && accounts.has(search.account)
}
