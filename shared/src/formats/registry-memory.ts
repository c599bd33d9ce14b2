/** RG13: what a node keeps for a registry that has forgotten something. */

import type { ClusterId, Credential, Generation, Jws, NetworkId, NodeId, PublicKey, Token } from '../base/ids.ts'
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

/** All that a registry must not forget, besides its last grant and sync set. The authority signs it, so any node can bring it back. */
export interface RegistryRecord
  extends Pick<RegistryView, 'network' | 'cluster' | 'generation' | 'epoch' | 'version' | 'lastClean' | 'overruled'>,
    Pick<RegistryView, 'bars' | 'quarantine' | 'orders' | 'pause' | 'switchover'> {
  /** The token of the last grant. After a restore it is of an earlier generation. */
  readonly granted: Token
  /** The ids of the last orders and pauses. One that is not in force here has ended. */
  readonly seen: readonly string[]
  /** ID3: these nodes are admitted, also if their join tokens have expired. */
  readonly nodes: readonly { readonly node: NodeId; readonly key: PublicKey }[]
}

/** The parts of a view that a node stores. */
export const KEPT_FIELDS = {
  generation: true,
  epoch: true,
  version: true,
  syncSet: true,
  members: true,
  bars: true,
  quarantine: true,
  orders: true,
  pause: true,
  lastClean: true,
  overruled: true,
  switchover: true,
  record: true,
} as const

type Later = 'quarantine' | 'overruled' | 'switchover'

/** A stored view may lack the later fields. */
export type KeptView = Omit<Pick<RegistryView, keyof typeof KEPT_FIELDS>, Later> & {
  readonly [Name in Later]?: RegistryView[Name] | undefined
}

export interface RegistryMemory<Promised = Jws> {
  /** The last offer that the node has accepted. */
  readonly promised: Promised | null
  /** The other nodes of the cluster, without revoked ones. */
  readonly nodes: readonly NodeId[]
  /** The last token under which the node has ended a recovery as master. An authority of 0.6.0 requires it. */
  readonly recovered: Token | null
  readonly view: KeptView | null
  /** The highest grant of a node that may have lost its disk, and with it a higher grant. Earlier registries would take it for a proof, so it is not shown as one. */
  readonly hearsay?: Credential | undefined
  /** The node has not copied its master's log since it lost its own. */
  readonly lacksLog?: boolean | undefined
  /** The nodes that it has asked to add to its sync set. The registry may have recorded that. */
  readonly pending?: readonly NodeId[] | undefined
  /** RG2: the process has all that a stale disk forgets. */
  readonly isCurrent?: boolean | undefined
  /** Other members get the votes of this cluster, so they can tell what a lost disk has voted. */
  readonly hasWitnesses?: boolean | undefined
  /** All that is shown with this is on disk. Only answers to `wantShown` wait for the commit. */
  readonly isStored: boolean
}
