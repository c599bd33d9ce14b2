/** What election and guard write to the storage of a node, and read from it. */

import type { LogIndex, NodeId, Token } from '../../base/ids.ts'
import type { LogBase, LogEntry, RequiredSet } from '../../formats/log/types.ts'
import type { KeptView, SignedOffer } from '../../formats/registry-memory.ts'
import type { RecordedReshape } from '../../formats/statements/recorded-sync-set.ts'
import type { Mastership } from '../../formats/statements/types.ts'

/** The highest token of its own cluster that a node has seen, and the node it belongs to (EL5). */
export interface OwnToken {
  readonly token: Token
  readonly node: NodeId
}

/** Writes that must be on stable storage before anything that depends on them leaves the node. */
export type PromiseWrite =
  | { readonly kind: 'ownToken'; readonly own: OwnToken }
  /** EL5: all challenges that this node has answered while it knew no token, oldest first. Replaces the stored list. */
  | { readonly kind: 'challenges'; readonly challenges: readonly string[] }
  /** RG2: the other nodes of the cluster that a later process must ask if it reaches no arbiter. Replaces the stored list. */
  | { readonly kind: 'nodes'; readonly nodes: readonly NodeId[] }
  /** RG13: the last offer that this node has accepted, and what it keeps of its newest view. */
  | { readonly kind: 'promised'; readonly promised: SignedOffer }
  | { readonly kind: 'view'; readonly view: KeptView }
  | { readonly kind: 'required'; readonly required: RequiredSet }
  | { readonly kind: 'entry'; readonly entry: LogEntry }
  /** Delete entries above `after` (GU3). */
  | { readonly kind: 'truncate'; readonly after: LogIndex }
  /** Delete all entries and continue from `base`, after a follower has caught up by blocks. */
  | { readonly kind: 'resetLog'; readonly base: LogBase }
  /** The highest known mastership of a cluster, the own one included (NW1). */
  | { readonly kind: 'mastership'; readonly mastership: Mastership }
  /** RC3: the authority has recorded the end of the recovery that this master began under `token`. */
  | { readonly kind: 'recovered'; readonly token: Token }
  /**
   * RC3: from here on the log follows the recovering master of `token`. Entries of the last clean epoch may be cut, so
   * this log is no longer a complete record of what the cluster signed.
   */
  | { readonly kind: 'crossed'; readonly token: Token }
  /** The newest sync-set statement that the registry has recorded (RG8, ID4); null once a grant has outdated it. */
  | { readonly kind: 'reshape'; readonly reshape: RecordedReshape | null }
  /** EL6: whether this node must re-sync before it can be elected, and why. */
  | { readonly kind: 'resync'; readonly needed: boolean; readonly why: string; readonly isDiskIntact?: true }

export interface LogReader {
  /** Entries with `from <= index <= to` in order, as many as fit into `maxBytes`, but at least one if one exists. */
  entries(from: LogIndex, to: LogIndex, maxBytes: number): readonly LogEntry[]
}
