/** What a node tells the control plane and its cluster about its foreign engine. No grant or order depends on it. */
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
  /** Absent while the node cannot tell, and before 0.3.0. */
  readonly standing?: Standing | undefined
}

export interface EngineReport {
  /**
   * The `engine.kind` of the node. `missing`: the node has no engine, and its cluster has one (SG7). Absent before 0.3.0. The list is open: a node can
   * report a kind that is not named here.
   */
  readonly kind?: 'cometbft' | 'exec' | 'missing' | undefined
  /** Why the engine does not take part, or could not; null when it can. */
  readonly problem: string | null
  /** Null when the engine does not tell, or does not answer now. */
  readonly chain: ChainReport | null
}

export interface NodeEngine extends EngineReport {
  readonly node: NodeId
}
