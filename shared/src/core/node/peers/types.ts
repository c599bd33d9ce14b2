/** The types of the state that a node keeps about its peers. */
import type { ClusterId, Height, Instant, NodeId } from '../../../ids.ts'

/** The last request for blocks, and how many there have been. */
export interface AskedElsewhere {
  readonly from: Height
  readonly at: Instant
  readonly count: number
}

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
