/** The types of the state that a node keeps about its mastership. */

import type { Height, Instant, NodeId } from '../../../ids.ts'
import type { Proposal, Vote } from '../../consensus/messages.ts'
import type { ActQuestions } from '../peers/types.ts'

export interface Returning extends ActQuestions {
  /** True if it returns by the mastership on its disk, false if by a new grant. */
  readonly resumed: boolean
  /** Acts of this cluster that others have seen, above the tip at that time. */
  readonly seen: readonly (Vote | Proposal)[]
  /** When more than two thirds of all clusters had answered; null before. */
  readonly reachedAt: Instant | null
  /** The height that the other clusters had decided when enough of them had answered; null before. */
  readonly decided: Height | null
  /** Nodes of this cluster whose link has closed during the wait. They may have been about to show their logs. */
  readonly unlinked: ReadonlySet<NodeId>
  /** When `return-waits` was last raised. */
  readonly toldAt: Instant
}
