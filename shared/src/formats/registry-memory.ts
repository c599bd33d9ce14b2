/** RG13: what a node keeps for a registry that has forgotten something. */

import type { ClusterId, Credential, Generation, Jws, NetworkId, NodeId, Token, UnixMs } from '../base/ids.ts'
import type { QuarantineView, RegistryView } from './registry-view.ts'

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

/** The parts of a view that a restore cannot take from signed statements. */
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
} as const

export interface KeptView extends Omit<Pick<RegistryView, keyof typeof KEPT_FIELDS>, 'quarantine' | 'overruled'> {
  /** A stored view may lack these two. */
  readonly quarantine?: RegistryView['quarantine'] | undefined
  readonly overruled?: RegistryView['overruled'] | undefined
  /** The last bars whose end the node has seen. */
  readonly lifted?: readonly Pick<QuarantineView, 'node' | 'order'>[] | undefined
  /** The same for pauses, each by the end that was planned for it. */
  readonly resumed?: readonly UnixMs[] | undefined
}

export interface RegistryMemory<Promised = Jws> {
  /** The last offer that the node has accepted. */
  readonly promised: Promised | null
  /** The other nodes of the cluster, without revoked ones. */
  readonly nodes: readonly NodeId[]
  /** The last token under which the node has ended a recovery as master. */
  readonly recovered: Token | null
  readonly view: KeptView | null
  /** The highest grant of a node that may have lost its disk, and with it a higher grant. Earlier registries would take it for a proof, so it is not shown as one. */
  readonly hearsay?: Credential | undefined
  /** The node is linked with the other masters of a quorum. They know the grants under which its member has voted, and its votes. */
  readonly hasWitnesses?: boolean | undefined
  /** The network has four voters or more, so a voter may have seen a vote of which those witnesses say nothing. */
  readonly toleratesFaults?: boolean | undefined
  /** All that is shown with this is on disk. Only answers to `wantShown` wait for the commit. */
  readonly isStored: boolean
}
