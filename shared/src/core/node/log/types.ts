/** The types of the state that a node keeps about its log. */

import type { Height, Instant, LogIndex, NodeId, Token } from '../../../ids.ts'
import type { EntryContent } from '../../guard/entry-content.ts'
import type { LogPosition } from '../../guard/types.ts'
import type { SignState } from '../../signer/sign-rules.ts'
import type { ActQuestions } from '../peers/types.ts'

/** A `legacy` entry: the beginning or end of a transferred log (RC3). */
export interface TransferMark {
  readonly part: 'begin' | 'end'
  readonly from: NodeId
  readonly height: Height
  readonly index: LogIndex
  /** The token it was written under. */
  readonly token: Token
}

export interface BackOff {
  readonly leftAt: Instant
  readonly waitMs: number
}

export interface OutgoingTransfer {
  readonly token: Token
  readonly master: NodeId
}

export interface LoggedSignature {
  readonly index: LogIndex
  readonly state: SignState
}

/** What has arrived of one log: its end so far, and its entries above this master's tip. */
export interface IncomingTransfer {
  readonly end: LogPosition
  readonly contents: readonly EntryContent[]
}

/** SP1: a master that has a silent standby asks the other masters whether they are in reach. */
export interface Keeping extends ActQuestions {
  /** Since when an answer of each master is awaited. A new master has not had as long. */
  readonly awaited: ReadonlyMap<NodeId, Instant>
  /** No node is removed before this time because of the answers. */
  readonly notBefore: Instant
  /** The event `standby-kept` was raised. */
  readonly isTold: boolean
}
