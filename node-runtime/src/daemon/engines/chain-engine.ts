import type { NodeId, Token } from '@baton/shared/base/ids'
import type { Share } from '@baton/shared/core/mastership/signer/shares/ports'
import type { NodeSend } from '@baton/shared/core/node/io'
import type { ChainReport, EngineCause, NodeEngine, StrandedVotes } from '@baton/shared/formats/engine-report'
import type { SharesMessage } from '@baton/shared/formats/peer-messages'
import type { Node } from '../node.ts'
import type { SharedKey } from './shared-key.ts'

/** A consensus engine that runs beside a node and follows its own chain. */
export interface ChainEngine {
  /** Follows the chain, and takes no part in consensus yet. */
  start(): void
  /** The node has become master: the engine takes part in consensus for the cluster. */
  promote(): void
  /** The node is master no more. What the engine still asks to sign is refused. */
  demote(): void
  /** Why the engine could not vote if the node became master now; null when it could (SG4). */
  behind(): string | null
  /** Of `behind`. */
  cause?(): EngineCause | undefined
  /** Why the engine of a master takes no part, although it is in step; null when nothing holds it back (SG3, SG5). */
  heldBack(): string | null
  /** Its last result, and what the chain shows of the member. Null when the engine does not tell. */
  chain(): ChainReport | null
  /** SG9: an operator has just said on this host that no other signer runs. */
  isConfirmed?(): boolean
  /** It runs no program, because this node does not lead. */
  isIdle?(): boolean
  /** SP4: its HSM is slow. The node stays electable. */
  isSignerSlow?(): boolean
  /** SG15. */
  stranded?(): StrandedVotes | undefined
  /** This node's share of a validator's key; null if it signs with the whole key. */
  share?(): Share | null
  /** SG13: the process has been told to end. A master has not resigned yet. */
  leave?(): void
  stop(): Promise<void>
  /** Only an engine whose votes the cluster signs has these (SG1). */
  readonly signing?: {
    /** The machine's answer to a request for a signature. */
    onAnswer(send: Extract<NodeSend, { kind: 'signature' | 'notSigned' }>): void
    /** SG7: a message about the key of the validator. */
    readonly onKey: SharedKey['onPeer']
    /** SH: a message of another holder of a share of that key. */
    readonly onShares: (from: NodeId, message: SharesMessage) => void
    /** SG15. */
    readonly onVoteAsked: (from: NodeId, request: Uint8Array, answered: Uint8Array) => void
    /** SG13: another node has stopped. */
    readonly onStops: (from: NodeId, token: Token) => void
  }
}

export interface EngineContext {
  /** Call it when `behind()` may have another answer. */
  readonly changed: () => void
  /** What the other nodes of the cluster report of their engines, as far as it is fresh. */
  readonly others: () => readonly NodeEngine[]
  readonly strandedElsewhere: () => readonly StrandedVotes[]
}

export interface EngineModule<Config> {
  /** @throws BatonError CONFIG_INVALID */
  open(config: Config, node: Node, context: EngineContext): ChainEngine
}
