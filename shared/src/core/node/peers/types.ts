/** The types of the state that a node keeps about its peers. */
import type { ClusterId, Height, Instant, NodeId } from '../../../ids.ts'
import type { Proposal, Vote } from '../../consensus/messages.ts'

/** The last request for blocks, and how many there have been. */
export interface AskedElsewhere {
  readonly from: Height
  readonly peer: NodeId
  readonly at: Instant
  /** When a part of the answer last arrived; at first `at`. */
  readonly movedAt: Instant
  readonly count: number
}

/** FL3: the last progress of blocks that take long to cross a link. */
export interface Delays {
  /** Of a block for which the next act of this cluster waits. */
  readonly movedAt: ReadonlyMap<ClusterId, Instant>
  /** When the first of this height was noted. An idle height may have begun long before. */
  readonly since: Instant
  /** Of a proposal on its way to this node. */
  readonly arrivingAt: Instant
  /** When this master last sent `delayed`. */
  readonly toldAt: Instant
}

export const NEVER = Number.NEGATIVE_INFINITY as Instant
export const NO_DELAYS: Delays = { movedAt: new Map(), since: NEVER, arrivingAt: NEVER, toldAt: NEVER }

/** A node of another cluster that is not its master, and has asked for the running height. */
export interface Claimant {
  readonly node: NodeId
  readonly until: Instant
}

export interface ActQuestions {
  /** When the wait for answers began. */
  readonly since: Instant
  /** When each master of another cluster was last asked. */
  readonly asked: ReadonlyMap<NodeId, Instant>
  readonly answered: ReadonlySet<ClusterId>
}

/** The acts of this cluster that the other clusters have seen, above the tip at that time. */
export interface Witnesses extends ActQuestions {
  readonly seen: readonly (Vote | Proposal)[]
}
