/** The evidence that the checker gathers: data that nodes have stored, served or logged, and nothing that they compute for the checker. */

/** One copy of the chain: the database of a node, or the blocks that the node serves over HTTP. */
export interface ChainCopy {
  readonly node: string
  readonly source: 'database' | 'http'
  /**
   * False for the database of a node that did not answer. Executed blocks are stored with the next write, so the last ones may be missing: such a
   * copy can prove a difference, but not a loss.
   */
  readonly settled: boolean
  readonly blocks: ReadonlyMap<number, CopiedBlock>
  /** The transaction index of this copy; null when the source has none. */
  readonly index: ReadonlyMap<string, Position> | null
}

export interface CopiedBlock {
  readonly hash: string
  readonly previous: string
  /** Result hash after this block. */
  readonly result: string
  /** Transaction ids in order of execution, computed from their bytes. */
  readonly transactions: readonly string[]
}

export interface Position {
  readonly height: number
  readonly index: number
}

/** An acknowledgement: the id and position that a client was told. */
export interface Promised extends Position {
  readonly id: string
}

/** A signed vote, as logged by a receiver. */
export interface LoggedVote {
  readonly cluster: string
  readonly generation: number
  readonly epoch: number
  readonly height: number
  readonly round: number
  readonly type: 'prevote' | 'precommit'
  /** Null for a vote for nil. */
  readonly block: string | null
  /** Base64url. */
  readonly signature: string
}

export interface Evidence {
  /** Every copy must reach this height. Higher blocks may have been added while the copies were read. */
  readonly height: number
  readonly acknowledged: readonly Promised[]
  readonly copies: readonly ChainCopy[]
  readonly votes: readonly LoggedVote[]
  /** Whether the master with the token of the vote has signed it; null when this master is not known. */
  readonly isGenuine: (vote: LoggedVote) => boolean | null
  /** What could not be read, and why. Any entry makes the verdict `unknown`. */
  readonly missing: readonly string[]
}

/** `unknown`: something could not be checked. It never counts as `true`. */
export type Verdict = 'true' | 'false' | 'unknown'

export interface Judgement {
  readonly verdict: Verdict
  /** Acknowledged transactions that at least one node that has reached their height lacks, or has at another position. */
  readonly lost: number
  readonly lostIds?: readonly string[]
  /** Transactions that are in the chain more than once. */
  readonly duplicated: number
  readonly resultHashesEqual: boolean
  /** Number of (cluster, height, round, type) with valid votes for different blocks. */
  readonly conflictingVotes: number
  readonly height: number
  /** A sentence for each problem, limited to the first few of each kind. */
  readonly findings: readonly string[]
}
