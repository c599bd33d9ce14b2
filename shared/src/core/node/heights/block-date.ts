/**
 * NW6: the clock of one member does not date the chain. The other members refuse a date that is far ahead of their own clocks, and the proposer then
 * takes the date of the last block, which nobody refuses.
 */
import type { Hash, Height } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { Proposal } from '../../consensus/messages.ts'
import { type BlockRefusal, refuse } from '../../ledger/blocks/judgement.ts'
import type { Block } from '../../ledger/types.ts'
import { type NodeState, tipHeight } from '../state.ts'
import type { Turn } from '../turn.ts'

/** How the others have received the dates that this master took from its own clock. */
export interface Dating {
  /** Its last block with such a date, while the outcome is unknown. */
  readonly tried: { readonly height: Height; readonly block: Hash } | null
  /** Such blocks that were not decided, since the last one that was. */
  readonly refused: number
  /** Blocks that this master still dates like the one before. */
  readonly resting: number
}

export const UNDATED: Dating = { tried: null, refused: 0, resting: 0 }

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
  if (round >= TURNS_CHECKED * state.config.clusters.length) return null
  const seconds = Math.round((time - clock) / 1_000)
  return refuse('clock', `it is dated ${seconds} s ahead of this node's clock, so one of the two clocks is wrong`)
}

/** The date of the next own block. `clock`: this node's. */
export function dateOf(turn: Turn, clock: number): number {
  const { time } = turn.state.chain.tip
  const dating = withOutcome(turn)
  const rests = dating.resting > 0
  turn.state = { ...turn.state, dating: rests ? { ...dating, resting: dating.resting - 1 } : dating }
  return rests ? time : Math.max(clock, time)
}

/** Remembers an own block, to learn whether its date was accepted. */
export function noteDated(turn: Turn, { hash, header }: Block): void {
  if (header.time <= turn.state.chain.tip.time) return
  turn.state = { ...turn.state, dating: { ...turn.state.dating, tried: { height: header.height, block: hash } } }
}

function withOutcome({ state, context }: Turn): Dating {
  const { tried, refused } = state.dating
  if (tried === null) return state.dating
  if (tried.height <= tipHeight(state) && context.chain.block(tried.height)?.hash === tried.block) return UNDATED
  // Many things end a round, so one failure costs one date. A wrong clock fails again and again.
  return { tried: null, refused: refused + 1, resting: Math.min(2 ** refused, RESTING_MAX) }
}
