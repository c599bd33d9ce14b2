/** What a node tells the control plane about its foreign engine. It is for operators: no grant or order depends on it. */

/** Longer hashes are cut. */
export const RESULT_CHARACTERS = 128

export interface ChainReport {
  /** The last block that the application of this node has executed, and its hash after it, in hex. */
  readonly height: number
  readonly result: string
  /** The last height that the cluster has signed, by the log of this node; 0 for none. */
  readonly signed: number
  /** How many of the last blocks the node has read, and how many of them lack the vote of the validator. */
  readonly blocks: number
  readonly missed: number
  /** Proofs against any validator that the node has read since its start, and the last block with one against its own. */
  readonly evidence: number
  readonly accusedAt: number | null
}

export interface EngineReport {
  /** Why the engine does not take part, or could not; null when it can. */
  readonly problem: string | null
  /** Null when the engine does not tell. */
  readonly chain: ChainReport | null
}
