/** Whether a transaction, whatever it does, or a date may be in a block of this chain. */
import type { Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { ChainState } from '../chain.ts'
import { rulesAt } from '../execution/rules-votes.ts'
import { needsLaterRules } from '../transactions/later-rules.ts'
import { isBundle, type SignedTransaction } from '../types.ts'

/** `network`: it is for another network. `height`: it is not valid at this height, but may be at another one. */
export interface Misfit {
  readonly fault: 'network' | 'height'
  readonly why: string
  /** Of a `height`: the code with which `why` begins. */
  readonly refusal?: string
}

/** Null: it fits. A transaction of format 2 also names the hash of genesis, because another network can have the same name, and a last height. */
export function misfitIn(
  chain: Pick<ChainState, 'network' | 'genesis' | 'votes'>,
  height: Height,
  { transaction }: Pick<SignedTransaction, 'transaction'>,
): Misfit | null {
  const { network } = transaction
  if (network !== chain.network) {
    return { fault: 'network', why: `the transaction is for network ${network}, this is ${chain.network}` }
  }
  if (!isBundle(transaction)) return null
  const { genesis, until } = transaction
  if (genesis !== chain.genesis) {
    return { fault: 'network', why: `the transaction is for another network of the name ${network}` }
  }
  const at = (refusal: string, why: string): Misfit => ({ fault: 'height', refusal, why: `${refusal}: ${why}` })
  const rules = rulesAt(chain.votes, height)
  if (rules < 2) return at('NOT_YET', 'transactions of format 2 need version 2 of the rules')
  const early = needsLaterRules(transaction.actions, rules)
  if (early !== null) {
    const { name, since } = early
    return at('NOT_YET', `${name} needs version ${since} of the ledger rules, and the network has version ${rules}`)
  }
  if (until < height) return at('EXPIRED', `its last height was ${until}, the next block has ${height}`)
  if (until > height + LIMITS.transactionHeights) {
    return at('TOO_LONG', `its last height can be at most ${LIMITS.transactionHeights} above the next block, ${height}`)
  }
  return null
}

/** NW6: the earliest date of a valid next block. From version 4 of the rules on, a chain can leave a wrong date, and the voters' clocks decide when. */
export function earliestDate({ tip, votes }: Pick<ChainState, 'tip' | 'votes'>): number {
  return rulesAt(votes, (tip.height + 1) as Height) >= 4 ? 0 : tip.time
}
