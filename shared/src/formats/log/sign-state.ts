/** What a cluster has signed for a foreign consensus engine, as its log records it (SG1). */
import type { Hash, Token } from '../../base/ids.ts'

/** In the order in which an engine signs them within a round. */
export const SIGN_STEPS = ['proposal', 'prevote', 'precommit'] as const

export type SignStep = (typeof SIGN_STEPS)[number]

export interface SignPlace {
  readonly height: number
  readonly round: number
  readonly step: SignStep
}

export interface SignRequest extends SignPlace {
  /** The id of the chain. Missing for an engine whose chain has none. */
  readonly chain?: string
  /** Hash of everything that is signed, except the date. */
  readonly content: Hash
  /** Null: a vote for no block. */
  readonly block: Hash | null
  /** As the engine encodes it. */
  readonly date: Uint8Array
}

/** A block that a master has precommitted. */
export interface SignLock {
  readonly height: number
  readonly block: Hash
  readonly token: Token
}

/** What was signed in one chain. */
export interface ChainSignState {
  readonly last: (SignPlace & Pick<SignRequest, 'content' | 'date'>) | null
  readonly lock: SignLock | null
  /** The cluster may have signed more than `last`. It signs nothing until an operator (SG3) or the chain (SG9) shows what it has signed at most. */
  readonly lost: boolean
}

export interface FormerChain extends ChainSignState {
  readonly chain: string
}

/** What was signed in the present chain, and in those before it (SG11). */
export interface SignState extends ChainSignState {
  /** Missing in the entries of versions before 0.4.0, and while a node of the cluster runs one. Such a state binds in every chain. */
  readonly chain?: string
  /** Oldest first. Missing if there is none. */
  readonly former?: readonly FormerChain[]
}

/** The validator leaves one chain for another. */
export interface Fork {
  readonly from: string
  readonly to: string
  /** The present state may be of either chain, so it binds in both. */
  readonly bindsBoth?: boolean
}
