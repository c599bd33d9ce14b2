/** The types of the state that a node keeps about the running height. */
import type { ClusterId, Hash, Height, Instant, Round } from '../../../base/ids.ts'
import type { TimeoutKind } from '../../chain/consensus/timeouts.ts'
import type { NodeInput } from '../io.ts'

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

export interface HeightsState {
  /** When the current height began on this master. */
  readonly heightSince: Instant
  /** Votes and proposals of heights that do not run here yet, bounded (LIMITS.heightsAhead). */
  readonly early: ReadonlyMap<number, readonly NodeInput[]>
  /** For which height and round, and when, each consensus timer was set. */
  readonly consensusTimers: ReadonlyMap<
    TimeoutKind,
    { readonly height: Height; readonly round: Round; readonly since: Instant }
  >
  /** Clusters whose master is gone, or silent since it lost a turn. Consensus does not wait for their proposals. */
  readonly leaderless: ReadonlySet<ClusterId>
  readonly dating: Dating
}

export function blankHeights(now: Instant): HeightsState {
  return { heightSince: now, early: new Map(), consensusTimers: new Map(), leaderless: new Set(), dating: UNDATED }
}
