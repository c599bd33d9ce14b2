/**
 * NW6: the clock of one member does not date the chain. The other members refuse a date that is far ahead of their own clocks, and the proposer then
 * takes the date of the last block, which nobody refuses.
 */

import { LIMITS } from '../../../base/limits.ts'
import type { Proposal } from '../../../formats/votes/messages.ts'
import { type BlockRefusal, refuse } from '../../chain/blocks/judgement.ts'
import type { Block } from '../../chain/types.ts'
import { type CurrentStep, setHeights } from '../current-step.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { votersNow } from '../voters.ts'
import { type Dating, UNDATED } from './types.ts'

/** A correct clock is tried again after this many own blocks at the latest. */
const RESTING_MAX = 1_024
/**
 * After this many turns of each cluster, any date is accepted. A cluster may have locked the block before clocks were set back, and without the votes
 * of the others the height would never end.
 */
const TURNS_CHECKED = 4

/** Why this cluster does not prevote a valid block: its date is too far ahead. Null if it may. `clock`: this node's, when the proposal arrived. */
export function isAhead(state: NodeState, { round }: Proposal, { header }: Block, clock: number): BlockRefusal | null {
  const { time } = header
  if (time <= state.chain.tip.time || time <= clock + LIMITS.blockAheadMs) return null
  if (round >= TURNS_CHECKED * votersNow(state).length) return null
  const seconds = Math.round((time - clock) / 1_000)
  return refuse('clock', `it is dated ${seconds} s ahead of this node's clock, so one of the two clocks is wrong`)
}

/** The date of the next own block. `clock`: this node's. */
export function dateOf(step: CurrentStep, clock: number): number {
  const { time } = step.state.chain.tip
  const dating = withOutcome(step)
  const rests = dating.resting > 0
  setHeights(step, { dating: rests ? { ...dating, resting: dating.resting - 1 } : dating })
  return rests ? time : Math.max(clock, time)
}

/** Remembers an own block, to learn whether its date was accepted. */
export function noteDated(step: CurrentStep, { hash, header }: Block): void {
  if (header.time <= step.state.chain.tip.time) return
  setHeights(step, { dating: { ...step.state.heights.dating, tried: { height: header.height, block: hash } } })
}

function withOutcome({ state, context }: CurrentStep): Dating {
  const { tried, refused } = state.heights.dating
  if (tried === null) return state.heights.dating
  if (tried.height <= tipHeight(state) && context.chain.block(tried.height)?.hash === tried.block) return UNDATED
  // Many things end a round, so one failure costs one date. A wrong clock fails again and again.
  return { tried: null, refused: refused + 1, resting: Math.min(2 ** refused, RESTING_MAX) }
}
