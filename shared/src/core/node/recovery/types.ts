/** The types of the state that a node keeps about a recovery. */

import type { ClusterId, Height, Instant, NodeId, Token } from '../../../ids.ts'
import type { Proposal, Vote } from '../../consensus/messages.ts'
import type { IncomingTransfer } from '../log/types.ts'
import type { ActQuestions } from '../peers/types.ts'

/**
 * What the other clusters have seen. They are asked once the log is complete here: no later act can be held with the help of the node that
 * the log came from.
 */
export interface Witnesses extends ActQuestions {
  readonly seen: readonly (Vote | Proposal)[]
  readonly enough: boolean
}

export interface Recovery {
  /** The highest height that each other cluster's master named when it acknowledged this token (RC1). */
  readonly acks: ReadonlyMap<ClusterId, number>
  /** RC1: H; null until it is known. */
  readonly horizon: Height | null
  /** The highest height whose decision the required set holds. */
  readonly heldHeight: number
  /** What this node's own log was before the grant. It may be the log of a node of the last clean sync set (RC3). */
  readonly origin: LogOrigin
  readonly incoming: ReadonlyMap<NodeId, IncomingTransfer>
  /** When a part of a log last arrived that was not its end. */
  readonly chunkAt: Instant | null
  /** Acts of this cluster that others have seen; null until there is a log that could end the recovery. */
  readonly witnesses: Witnesses | null
  /** When the end was last reported to the arbiter. */
  readonly saidAt: Instant | null
  /** RC4: when the chain last advanced, or an alert was last raised. */
  readonly quietSince: Instant
}

/** Shows whether a log is still complete since the last clean epoch. */
export interface LogOrigin {
  readonly crossed: Token | null
  readonly lastToken: Token
}
