/** The consensus messages of masters about one height. The driver verifies their signatures before a step. */
import type { ClusterId, Epoch, Generation, Hash, Height, Round } from '../../base/ids.ts'

export type VoteType = 'prevote' | 'precommit'

/** A vote of a cluster; `block: null` is nil (NW3). */
export interface Vote {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly height: Height
  readonly round: Round
  readonly type: VoteType
  readonly block: Hash | null
  readonly signature: Uint8Array
}

/** A proposal names a block by its hash. The block's body is sent with it. */
export interface Proposal {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly height: Height
  readonly round: Round
  /** The round of the proposer's valid value, or -1 (Tendermint, line 19). */
  readonly validRound: number
  readonly block: Hash
  readonly signature: Uint8Array
}

/** Two conflicting signed messages of one cluster. They prove its fault (NW4). */
export interface Equivocation {
  readonly cluster: ClusterId
  readonly first: Vote | Proposal
  readonly second: Vote | Proposal
}

/** A cluster's precommit in a certificate. */
export interface CommitVote {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly signature: Uint8Array
}
