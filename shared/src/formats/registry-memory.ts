/** RG13: what a node keeps for a registry that has forgotten something. */

import type { ClusterId, Generation, Jws, NetworkId, NodeId, Token } from '../base/ids.ts'
import type { RegistryView } from './registry-view.ts'

/** A registry asks for this generation. The authority signs it, so that no node can invent one. */
export interface Offer {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  /** Random: two registries can offer the same generation. */
  readonly id: string
}

/** The verified content, and the text to show. */
export interface SignedOffer {
  readonly offer: Offer
  readonly statement: Jws
}

/** The parts of a view that no signed statement has. */
export type KeptView = Pick<
  RegistryView,
  | 'generation'
  | 'epoch'
  | 'version'
  | 'members'
  | 'bars'
  | 'quarantine'
  | 'orders'
  | 'pause'
  | 'lastClean'
  | 'overruled'
>

export interface RegistryMemory<Promised = Jws> {
  /** The last offer that the node has accepted. */
  readonly promised: Promised | null
  /** The other nodes of the cluster, without revoked ones. */
  readonly nodes: readonly NodeId[]
  /** The last token under which the node has ended a recovery as master. */
  readonly recovered: Token | null
  readonly view: KeptView | null
  /** All that is shown with this is on disk. Only answers to `wantShown` wait for the commit. */
  readonly isStored: boolean
}
