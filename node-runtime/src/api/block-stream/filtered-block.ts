/** A block with only the transactions that match a filter, each with its proof (API30). */
import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import type { LongWork } from '@baton/shared/base/long-work'
import { effectsOf, executedProposals } from '@baton/shared/core/chain/transactions/effects'
import type { AnyTransaction } from '@baton/shared/core/chain/types'
import { hasEffectFor, isFoundBy } from '../matches.ts'
import type { ChainService, DecidedBlock, ExecutedTransaction, Search } from '../node-service.ts'
import { readTransaction, renderBlock } from '../render.ts'

export function* filteredBlock(chain: ChainService, block: DecidedBlock, filter: Search): LongWork<object> {
  const executed: object[] = []
  for (const one of block.executed) {
    if (yield* matches(chain, one, filter)) {
      const proven = yield* chain.transaction(one.id)
      if (proven === null) throw new BatonError('NOT_HERE', `this node cannot prove transaction ${one.id}`)
      executed.push({ ...one, signed: proven.bytes, proof: proven.proof })
    }
    yield
  }
  // Fields that are undefined are not sent.
  return { ...renderBlock({ ...block, executed: [] }), transactions: undefined, receipts: undefined, executed }
}

function* matches(chain: ChainService, { transaction, receipt }: ExecutedTransaction, filter: Search) {
  if (isFoundBy(filter, transaction)) return true
  if ('sender' in filter) return false
  const proposals = new Map<Hash, AnyTransaction>()
  for (const id of 'event' in filter ? [] : executedProposals(transaction, receipt)) {
    const proposal = chain.notHere(id) === null ? yield* chain.transaction(id) : null
    const read = proposal && readTransaction(proposal)
    // Without the proposal, nobody can say that the approval does not match.
    if (read === null) return true
    proposals.set(id, read)
  }
  return hasEffectFor(
    filter,
    effectsOf(transaction, receipt, (id) => proposals.get(id) ?? null),
  )
}
