/** The types of the state that a node keeps about what masters deliver. */
import type { ClusterId, Height, Instant, NodeId, Round, Token } from '../../../base/ids.ts'
import type { DeliveryMessage, VotesSeen } from '../../../formats/peer-messages.ts'
import type { VoteType } from '../../../formats/votes/messages.ts'
import { NEVER } from '../peers/types.ts'

/** A vote of this master that another cluster has not matched yet, or a block that lags behind the prevote of that cluster. */
export interface Awaited {
  readonly height: Height
  readonly round: Round
  readonly type: VoteType
  readonly proposer: ClusterId
  /** The first proposer of the height. A member that it holds up is also late for the next round. */
  readonly opener: ClusterId
  readonly since: Instant
}

/** How long this master has waited for the votes of another master. */
export interface Arrivals {
  readonly token: Token
  readonly awaited: Awaited | null
  /** The last waits, oldest first. */
  readonly waits: readonly (Pick<Awaited, 'type' | 'proposer' | 'opener'> & {
    readonly ms: number
    /** Who has sent the vote. Null once a look has added the time that the sender has saved. */
    readonly from: NodeId | null
  })[]
  /** A wait has ended since the last look. */
  readonly isFresh: boolean
}

/** What a standby has seen of the master of `token`. */
export interface Watch {
  readonly token: Token
  /** Whether each of the last looks has found a fault, since the last error. */
  readonly looks: readonly boolean[]
  /** When the last error was reported. */
  readonly reportedAt: Instant
  /** The first of the errors that have followed each other without a break. */
  readonly since: Instant
  /** How many blocks the cluster was behind the other members at the last look. */
  readonly gap: number
  /** The height of this node's engine when it first saw it under this token, or lower after a fork. */
  readonly engineFrom: number | null
}

type Told<Message> = ReadonlyMap<NodeId, Omit<Message, 't'> & { readonly at: Instant }>

export interface DeliveryState {
  /** On a master. */
  readonly arrivals: ReadonlyMap<ClusterId, Arrivals>
  readonly timedAt: Instant
  /** The last words of the masters of other clusters about this one. */
  readonly seen: Told<VotesSeen>
  /** The last words of the nodes of this cluster, this one included. */
  readonly told: Told<DeliveryMessage>
  readonly watch: Watch | null
  /** The last results of this node's engine, by height. */
  readonly engineResults: ReadonlyMap<number, string>
}

export const BLANK_DELIVERY: DeliveryState = {
  arrivals: new Map(),
  timedAt: NEVER,
  seen: new Map(),
  told: new Map(),
  watch: null,
  engineResults: new Map(),
}
