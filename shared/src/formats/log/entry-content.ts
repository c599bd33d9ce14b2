/** Decoded log entries. Acts of this cluster are recorded unsigned; they are signed when the entry is held (GU2). */

import type { Credential, Hash, Height, LogIndex, NodeId, Round, Token } from '../../base/ids.ts'
import type { CommitVote, VoteType } from '../votes/messages.ts'
import type { SignState } from './sign-state.ts'

/** A vote of this cluster under the entry's token; `block: null` is nil. */
export interface VoteContent {
  readonly kind: 'vote'
  readonly height: Height
  readonly round: Round
  readonly type: VoteType
  readonly block: Hash | null
}

/** A proposal of this cluster under the entry's token; `validRound` is -1 if there is none. */
export interface ProposalContent {
  readonly kind: 'proposal'
  readonly height: Height
  readonly round: Round
  readonly validRound: number
  readonly block: Hash
}

/** An encoded block (GU7). */
export interface BodyContent {
  readonly kind: 'body'
  readonly block: Uint8Array
}

/** An encoded commit certificate: the block it names is decided. */
export interface DecidedContent {
  readonly kind: 'decided'
  readonly certificate: Uint8Array
}

/** The mastership of another cluster (NW1), and the height that this cluster was working on when it recorded it (RC1). */
export interface TokenContent {
  readonly kind: 'token'
  readonly credential: Credential
  readonly height: Height
}

/** Opens an epoch (GU3). `process` is unique to the process that wrote it: see `TailSpan`. */
export interface BarrierContent {
  readonly kind: 'barrier'
  readonly process: string
}

/**
 * RC3: begin and end of a transferred log. Between them are the acts that the log of `from`, a node of the last clean sync set, had above
 * its tip `height`. They replace every act before `begin`, since this log may have had some that were never held.
 */
export interface TransferContent {
  readonly kind: 'legacy'
  readonly part: 'begin' | 'end'
  readonly from: NodeId
  readonly height: Height
}

/** Everything that binds the next signature for a foreign engine (SG1). Only the newest such entry counts. */
export interface SignatureContent {
  readonly kind: 'signature'
  readonly state: SignState
}

/** The token and the index under which a program's last read or append was first written. A copy keeps them, so that two logs can be compared. */
export interface Written extends Token {
  readonly index: LogIndex
}

/** WL1: a piece of the write-ahead log of an engine. That log is the `bytes` of all entries of one series, in their order. */
export interface RecordsContent {
  readonly kind: 'records'
  /** The index of the first entry of the series. A checkpoint begins a new series, and so does a copy. */
  readonly series: LogIndex
  /** Null in a draft: a piece of a series that is not complete yet. The newest entry that is no draft names the series that counts. */
  readonly written: Written | null
  /** The bytes of the series, including this entry. */
  readonly total: number
  /** The newest earlier entry that is no draft, or 0. A truncation follows these links. */
  readonly previous: LogIndex
  /** GU6: compaction must keep the entries from this index on. */
  readonly keeps: LogIndex
  readonly bytes: Uint8Array
}

export type EntryContent =
  | VoteContent
  | ProposalContent
  | BodyContent
  | DecidedContent
  | TokenContent
  | BarrierContent
  | TransferContent
  | PolkaContent
  | SignatureContent
  | RecordsContent

/** The prevotes that justify a lock, each with the token under which it counted. With them a new master can prove the lock to others (L28). */
export interface PolkaContent {
  readonly kind: 'polka'
  readonly height: Height
  readonly round: Round
  readonly block: Hash
  readonly votes: readonly CommitVote[]
}
