/** The types of the state that a node keeps about a recovery. */

import type { ClusterId, Height, Instant, NodeId, Token } from '../../../base/ids.ts'
import type { IncomingTransfer } from '../log/types.ts'
import type { ActAnswers } from '../peers/types.ts'

export interface Recovery {
  /** The highest height that each other cluster's master named when it acknowledged this token (RC1). */
  readonly acks: ReadonlyMap<ClusterId, number>
  /** RC1: H; null until it is known. */
  readonly horizon: Height | null
  /** MB23: the first tip at which the chain named this master's token; null until then. */
  readonly namedAt: Height | null
  /** The highest height whose decision the required set holds. */
  readonly heldHeight: number
  /** What this node's own log was before the grant. It may be the log of a node of the last clean sync set (RC3). */
  readonly origin: LogOrigin & { readonly length: number; readonly reach: number }
  /** RC3: a log of the mark has proven stale, so a fallback would trust disks that are known to have gone back. */
  readonly hasStaleLog?: true
  readonly incoming: ReadonlyMap<NodeId, IncomingTransfer>
  /** Null until a log is held here: no later act can be held with the help of the node that it came from. */
  readonly witnesses: ActAnswers | null
  /** When the end was last reported to the arbiter. */
  readonly saidAt: Instant | null
  /** RC3: since when nothing but the missing vote of this cluster seems to hold up the chain. */
  readonly stillSince: Instant
  /** RC4: when the chain last advanced, or an alert was last raised. */
  readonly quietSince: Instant
}

/** Shows whether a log is still complete since the last clean epoch. */
export interface LogOrigin {
  readonly crossed: Token | null
  readonly lastToken: Token
}
