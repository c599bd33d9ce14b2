/** All transactions that a search concerns, also those in blocks that the node has dropped and serves from its archive (AR9). */

import { setTimeout as pause } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { effectsOf } from '@baton/shared/core/chain/transactions/effects'
import { hasEffectFor, isFoundBy } from '../api/matches.ts'
import type { FoundTransaction, Search } from '../api/node-service.ts'
import type { BatonClient } from '../client/baton-client.ts'
import { isNotHere } from '../client/retry.ts'
import { proposalsOf } from './said-effects.ts'

export type Found = Pick<FoundTransaction, 'id' | 'height' | 'transaction' | 'receipt'>

const INDEX_WAIT_MS = 10_000
const INDEX_PAUSE_MS = 200

/**
 * As the node says, in no fixed order, and some more than once.
 * @param isRecentEnough leaves out the blocks that the index of the node lacks
 * @throws BatonError BUSY when the index of the node stays behind; NOT_HERE
 */
export async function* everyFound(
  client: BatonClient,
  searches: readonly Search[],
  isRecentEnough = false,
): AsyncGenerator<Found> {
  let first = 1
  for (const search of searches) {
    try {
      yield* indexed(client, search)
    } catch (error) {
      if (!isNotHere(error) || typeof error.details.first !== 'number') throw error
      first = Math.max(first, error.details.first)
    }
  }
  // An archive has no index of accounts or keys.
  for (let from = 1; from < first && !isRecentEnough;) {
    const { blocks } = await client.blocks({ from, to: first - 1 })
    if (blocks.length === 0) throw new BatonError('NOT_HERE', `the node does not give block ${from}`)
    for (const { height, executed } of blocks) {
      const proposals = await proposalsOf(executed, (id) => client.transaction(id))
      for (const { id, transaction, receipt } of executed) {
        if (transaction === null) continue
        const effects = effectsOf(transaction, receipt, proposals)
        if (searches.some((one) => isFoundBy(one, transaction) || hasEffectFor(one, effects)))
          yield { id, height, transaction, receipt }
      }
    }
    from += blocks.length
  }
}

async function* indexed(client: BatonClient, search: Search): AsyncGenerator<FoundTransaction> {
  const { height } = await client.status()
  const until = performance.now() + INDEX_WAIT_MS
  let page = await client.transactions(search)
  while (page.indexed < height) {
    if (performance.now() > until) {
      throw new BatonError('BUSY', `the index of the node has ${page.indexed} of ${height} blocks`, {
        remedy: 'ask another node, or this one again later',
      })
    }
    await pause(INDEX_PAUSE_MS)
    page = await client.transactions(search)
  }
  yield* page.transactions
  while (page.next !== null) {
    page = await client.transactions(search, { before: page.next })
    yield* page.transactions
  }
}
