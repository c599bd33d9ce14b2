/** What the control plane tells anybody who asks about a split. It is for people: it is not signed, and nothing is decided by it. */
import type { ClusterId, NodeId, SiteId } from '../base/ids.ts'

/** Nodes that run do not reach each other. */
export interface OpenSplit {
  /** What the chain does. `stalls`: until a side is chosen (SP2). `stops`: no side can be chosen. */
  readonly state: 'continues' | 'stalls' | 'stops'
  /** The sites that do not reach each other. If the cut runs through a site: the sites of all masters. */
  readonly sites: readonly SiteId[]
  /** Where the masters vote, or will when the side is chosen. */
  readonly side: readonly SiteId[]
  /** The nodes that the control plane hears. */
  readonly running: readonly NodeId[]
}

/** Masters are lost with all their standbys. The nodes that are left can continue the chain, but only if operators say so (RC4). */
export interface LostSide {
  readonly state: 'side-lost'
  readonly sites: readonly SiteId[]
  readonly clusters: readonly ClusterId[]
  readonly lost: readonly NodeId[]
}

export type Split = OpenSplit | LostSide
