/** SG11: a sign state belongs to one chain. A fork opens the state of another chain, and keeps the present one. */

import { LIMITS } from '../../../base/limits.ts'
import type { ChainSignState, Fork, SignState } from '../../../formats/log/sign-state.ts'

/** Null if the state is of another chain than `from`. A state without a chain id counts as that of `from`, so a fork to the same chain only names it. */
export function afterFork(state: SignState, { from, to, bindsBoth }: Fork): SignState | null {
  const { last, lock, lost, chain = from, former = [] } = state
  if (chain !== from) return null
  if (to === from) return { ...state, chain }
  // A lost master may have made this fork already, and signed in the new chain.
  const unknown = bindsBoth === true ? state : { last: null, lock: null, lost }
  const opened = stateInChain({ ...state, chain }, to) ?? unknown
  const left = [...former.filter((one) => one.chain !== to), { last, lock, lost, chain }]
  return {
    last: opened.last,
    lock: opened.lock,
    lost: opened.lost,
    chain: to,
    former: left.slice(-LIMITS.formerChains),
  }
}

/** What binds the validator in this chain; null if the cluster has never opened it. */
export function stateInChain(state: SignState, chain: string): ChainSignState | null {
  if ((state.chain ?? chain) === chain) return state
  return state.former?.find((one) => one.chain === chain) ?? null
}

/** RG6: a lost master may have signed more in any chain. */
export function afterLoss(state: SignState): SignState {
  const former = state.former?.map((one) => ({ ...one, lost: true }))
  return { ...state, lost: true, ...(former && { former }) }
}
