/**
 * NW6: the clock of one member does not date the chain. The other members refuse a date that is far ahead of their own clocks, and the proposer then
 * takes the date of the last block, which nobody refuses. A date goes back only when most clocks find the chain's date far ahead.
 */

import { LIMITS } from '../../../base/limits.ts'
import type { Proposal } from '../../../formats/votes/messages.ts'
import { earliestDate } from '../../chain/blocks/fits-chain.ts'
import { type BlockRefusal, refuse } from '../../chain/blocks/judgement.ts'
import type { ChainState } from '../../chain/chain.ts'
import type { Block } from '../../chain/types.ts'
import { type CurrentStep, setHeights } from '../current-step.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { type Dating, UNDATED } from './types.ts'

/** A correct clock is tried again after this many own blocks at the latest. */
const RESTING_MAX = 1_024

/** Why this cluster does not prevote a valid block, in any round: its date is wrong. Null if it may. `clock`: this node's, when the proposal arrived. */
export function isAhead(
  { chain }: NodeState,
  { cluster }: Proposal,
  { header }: Block,
  clock: number,
): BlockRefusal | null {
  const { time } = header
  const earliest = isDatedWrong(chain, clock) ? clock - LIMITS.blockAheadMs : chain.tip.time
  if (time === chain.tip.time || (time >= earliest && time <= clock + LIMITS.blockAheadMs)) return null
  const seconds = Math.round(Math.abs(time - clock) / 1_000)
  const how = time < earliest ? 'before the last block' : `${seconds} s ahead of this node's clock`
  return refuse('clock', `it is dated ${how}, so this node or ${cluster} has a wrong clock`)
}

/** Whether the chain's date is so far ahead of this clock that it should go back. */
export function isDatedWrong({ tip }: Pick<ChainState, 'tip'>, clock: number): boolean {
  return tip.time > clock + LIMITS.dateWrongMs
}

/** The date of the next own block. `clock`: this node's. */
export function dateOf(step: CurrentStep, clock: number): number {
  const { chain } = step.state
  const { time } = chain.tip
  const dating = withOutcome(step)
  const rests = dating.resting > 0
  setHeights(step, { dating: rests ? { ...dating, resting: dating.resting - 1 } : dating })
  if (rests) return time
  return Math.max(clock, isDatedWrong(chain, clock) ? earliestDate(chain) : time)
}

/** Remembers an own block, to learn whether its date was accepted. */
export function noteDated(step: CurrentStep, { hash, header }: Block): void {
  if (header.time === step.state.chain.tip.time) return
  setHeights(step, { dating: { ...step.state.heights.dating, tried: { height: header.height, block: hash } } })
}

function withOutcome({ state, context }: CurrentStep): Dating {
  const { tried, refused } = state.heights.dating
  if (tried === null) return state.heights.dating
  if (tried.height <= tipHeight(state) && context.chain.block(tried.height)?.hash === tried.block) return UNDATED
  // Many things end a round, so one failure costs one date. A wrong clock fails again and again.
  return { tried: null, refused: refused + 1, resting: Math.min(2 ** refused, RESTING_MAX) }
}
