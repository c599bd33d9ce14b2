/** What a cluster has signed for an engine such as CometBFT, as the cluster's log records it (SG1). */
import type { Hash, Token } from '../../base/ids.ts'

/** The steps of a round, in the order in which an engine signs them. */
export const SIGN_STEPS = ['proposal', 'prevote', 'precommit'] as const

export type SignStep = (typeof SIGN_STEPS)[number]

/** A position in consensus, at which a validator may sign only one content. */
export interface SignPlace {
  readonly height: number
  readonly round: number
  readonly step: SignStep
}

export interface SignRequest extends SignPlace {
  /** The chain id. Missing for an engine whose chain has none. */
  readonly chain?: string
  /** The hash of all signed fields except the timestamp. */
  readonly content: Hash
  /** Identifies the block that is proposed or voted for; null for a nil vote. */
  readonly block: Hash | null
  /** The timestamp of the vote or proposal, in the engine's own encoding. */
  readonly date: Uint8Array
}

export type SignedStep = Pick<SignRequest, 'step' | 'content' | 'date'>

/**
 * A block that a master has precommitted, with that master's token. It binds later masters at the same height (SG2).
 */
export interface SignLock {
  readonly height: number
  readonly block: Hash
  readonly token: Token
}

/** What the cluster has signed in one chain. */
export interface ChainSignState {
  readonly last: (SignPlace & SignedStep) | null
  readonly lock: SignLock | null
  /**
   * True if log entries are lost, so that the cluster may have signed more than `last`. It then signs nothing until an
   * operator (SG3) or the progress of the chain (SG9) gives an upper limit for those signatures.
   */
  readonly lost: boolean
}

export interface FormerChain extends ChainSignState {
  readonly chain: string
}

/** What the cluster has signed in its current chain, and in the chains that it has left by a fork (SG11). */
export interface SignState extends ChainSignState {
  /**
   * The chain id. A stored entry may lack it.
   * A state without a chain id applies to every chain.
   */
  readonly chain?: string
  /** The states of the chains that the cluster has left, oldest first. Missing if there are none. */
  readonly former?: readonly FormerChain[]
  /**
   * The steps before `last` that the cluster has signed in the same round. A stored entry may lack them.
   */
  readonly earlier?: readonly SignedStep[]
}

/** The validator's move from one chain id to another. */
export interface Fork {
  readonly from: string
  readonly to: string
  /** True if the current sign state may belong to `from` or to `to`. It then applies to both chains. */
  readonly bindsBoth?: boolean
}
