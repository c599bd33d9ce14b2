/**
 * SG11: a sign state belongs to one chain id. A fork switches to the state of another chain, and keeps the state of the
 * chain that it leaves.
 */

import { LIMITS } from '../../../base/limits.ts'
import type { ChainSignState, Fork, SignState } from '../../../formats/log/sign-state.ts'
import { withoutEarlierSteps } from './sign-rules.ts'

/**
 * The sign state after a fork. A state without a chain id counts as the state of `from`, so a fork with `to === from`
 * only adds the chain id.
 * @returns null if the state belongs to another chain than `from`
 */
export function afterFork(state: SignState, { from, to, bindsBoth }: Fork): SignState | null {
  const { last, lock, lost, chain = from, former = [] } = state
  if (chain !== from) return null
  if (to === from) return { ...state, chain }
  // The new chain inherits `lost`: a master whose log is lost may already have made this fork, and signed in the new
  // chain.
  const initial = bindsBoth === true ? state : { last: null, lock: null, lost }
  const opened = stateInChain({ ...state, chain }, to) ?? initial
  const formerChains = [...former.filter((one) => one.chain !== to), { last, lock, lost, chain }]
  return {
    last: opened.last,
    lock: opened.lock,
    lost: opened.lost,
    chain: to,
    former: formerChains.slice(-LIMITS.formerChains),
    ...(state.earlier && { earlier: [] }),
  }
}

/** What the cluster has signed in the given chain; null if the state has no record of that chain. */
export function stateInChain(state: SignState, chain: string): ChainSignState | null {
  if ((state.chain ?? chain) === chain) return state
  return state.former?.find((one) => one.chain === chain) ?? null
}

/**
 * RG6: marks the state of every chain as incomplete, because the master whose log is lost may have signed in any of
 * them. It may also have replaced the last entries of this log, so the earlier steps of the round are not repeated.
 */
export function afterLoss(state: SignState): SignState {
  const former = state.former?.map((one) => ({ ...one, lost: true }))
  return { ...withoutEarlierSteps(state), lost: true, ...(former && { former }) }
}
