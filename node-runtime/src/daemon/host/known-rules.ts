/** LE19: a node stops before the first height whose ledger rules its program does not know, and says so from the moment when the members have agreed on it. */

import { BatonError } from '@baton/shared/base/errors'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { isBeyondRules, unknownRules } from '@baton/shared/core/chain/execution/rules-votes'
import type { Node } from '../node.ts'

export function endBeforeUnknownRules({ state, alert, onEvent, fail }: Node): void {
  alert('program-old', () => rulesAlert(state().chain))
  onEvent('executed', () => {
    const end = rulesEnd(state().chain)
    if (end !== null) fail(end)
  })
}

/** The error with which the node ends at this tip; null: it can continue. */
export function rulesEnd(chain: ChainState): BatonError | null {
  if (!isBeyondRules(chain)) return null
  const { version, from } = unknownRules(chain.votes)!
  const what = `from height ${from} on, the chain follows version ${version} of the ledger rules, which this program does not know`
  return new BatonError('RULES_UNKNOWN', what, {
    remedy: 'install the newest Baton on this host, then start the node again',
    details: { version, from },
  })
}

/** The alert of a node that will end, or null. */
function rulesAlert({ tip, votes }: ChainState): string | null {
  const next = unknownRules(votes)
  if (next === null) return null
  const left = next.from - tip.height
  return `this program is too old for the chain from height ${next.from} on (in ${left} blocks), and will stop there: install the newest Baton on this host before`
}
