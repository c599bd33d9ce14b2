/** What a node tells the control plane and its cluster about its foreign engine. A standby judges its master by it (PL1). */
import type { NodeId } from '../base/ids.ts'

/** Longer hashes are cut. */
export const RESULT_CHARACTERS = 128

/** CometBFT allows 50. Longer names are cut. */
export const CHAIN_ID_CHARACTERS = 64

/** The chain as a node sees it now, with an engine that is in step. */
export interface Standing {
  /** The name of the chain. */
  readonly id: string
  readonly height: number
  readonly lastBlockMsAgo: number
  /** A block is due, and does not come. */
  readonly stalled: boolean
  /** How many of the last blocks in a row lack the vote of the validator. */
  readonly missedInRow: number
  /** Whether the validator is in the set. Only a chain of the Cosmos SDK tells `jailed` from `out`. */
  readonly membership: 'in' | 'out' | 'jailed'
}

export interface ChainReport {
  /** The last block that the application of this node has executed, and its hash after it, in hex. */
  readonly height: number
  readonly result: string
  /** The last height that the cluster has signed, by the log of this node; 0 for none. */
  readonly signed: number
  /** How many of the last blocks the node has read, and how many of them lack the vote of the validator. Both are 0 while it cannot tell. */
  readonly blocks: number
  readonly missed: number
  /** Proofs against any validator that the node has read since its start, and the last block with one against its own. */
  readonly evidence: number
  readonly accusedAt: number | null
  /** Absent while the node cannot tell. */
  readonly standing?: Standing | undefined
  /** How many peers the engine has. Absent while the node cannot tell. */
  readonly peers?: number | undefined
  /** For the height that the chain is deciding, the engine has votes of other validators, but not the last one that the cluster has signed. */
  readonly lacksVote?: boolean | undefined
}

/** SG15: the last votes that a node has signed for a height that its engine has not decided in time, encoded and in base64. */
export interface StrandedVotes {
  readonly height: number
  readonly votes: readonly string[]
}

export const STRANDED_VOTES = { count: 4, characters: 3_000 } as const

/** `engine-ends`: its process ends by itself, as with a damaged database. `not-adopted`: it only waits for its blocks, or for `baton cometbft adopt`. */
export type EngineCause = 'hsm' | 'key-missing' | 'shares-missing' | 'engine-ends' | 'engine-stopped' | 'not-adopted'

export interface EngineReport {
  /**
   * The `engine.kind` of the node. `missing`: the node has no engine, and its cluster has one (SG7). The list is open: a node can
   * report a kind that is not named here.
   */
  readonly kind?: 'cometbft' | 'exec' | 'guarded' | 'missing' | undefined
  /** Why the engine does not take part, or could not; null when it can. */
  readonly problem: string | null
  /** What kind of problem that is, if its remedy differs from the usual one. The list is open. */
  readonly cause?: EngineCause | undefined
  /** An `exec` or `guarded` engine that this node does not run, because it does not lead. The registry may still name it as master. */
  readonly isIdle?: true | undefined
  /** Null when the engine does not tell, or does not answer now. */
  readonly chain: ChainReport | null
}

/** What the nodes of a cluster tell each other. */
export interface PeerEngineReport extends EngineReport {
  readonly stranded?: StrandedVotes | undefined
}

export interface NodeEngine extends EngineReport {
  readonly node: NodeId
}
