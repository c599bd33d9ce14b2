/** One cluster of real machines as one value: a registry, three guards with disks in memory, and the messages between them. */

import type { Hash, NodeId, Token, Version } from '@baton/shared/base/ids'
import type { GuardSend } from '@baton/shared/core/mastership/guard/machine-types'
import type { GuardState } from '@baton/shared/core/mastership/guard/state'
import type { RecoveredBy } from '@baton/shared/core/mastership/registry/messages'
import type { RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { OwnToken } from '@baton/shared/core/mastership/store'
import type { LogEntry, RequiredSet } from '@baton/shared/formats/log/types'
import type { Claim, Reshape } from '@baton/shared/formats/statements/types'

export const NODES = ['a', 'b', 'c'] as unknown as readonly [NodeId, NodeId, NodeId]

export type PeerMessage = Extract<GuardSend, { kind: 'peer' }>['message']

/** What survives the process. */
export interface Disk {
  readonly own: OwnToken
  readonly required: RequiredSet | null
  /** RC3: the token to whose master this log has been given up. */
  readonly crossed: Token | null
  readonly entries: readonly LogEntry[]
}

export interface Place {
  readonly running: boolean
  /** Number of the process. It is part of its nonces. */
  readonly life: number
  /** RG2: a process asks for the highest token before it attaches, and is current once it has led or copied a master's whole log. */
  readonly phase: 'asking' | 'copying' | 'current'
  /** The disk was put back, and no process has been current since. */
  readonly old: boolean
  readonly guard: GuardState
  /** What the machine has written (`live`), and the synced part of it (`disk`). */
  readonly live: Disk
  readonly disk: Disk
  /** Leaves with the next commit. */
  readonly waiting: readonly GuardSend[]
}

/** What the registry recorded at one version, as far as nodes are told. */
export interface View {
  readonly token: Token
  readonly version: Version
  readonly master: NodeId
  readonly nonce: string
  readonly syncSet: readonly NodeId[]
  readonly recovering: boolean
  readonly lastClean: { readonly token: Token; readonly syncSet: readonly NodeId[] } | null
}

export type Request =
  | { readonly kind: 'claim'; readonly claim: Claim }
  | { readonly kind: 'reshape'; readonly reshape: Reshape }
  | { readonly kind: 'recovered'; readonly node: NodeId; readonly token: Token; readonly by: RecoveredBy }

/** The longest run of entries that was ever held under a mastership since `from`, as hashes from first to last. */
export interface Truth {
  readonly from: number
  readonly hashes: readonly Hash[]
}

export interface Cluster {
  readonly registry: RegistryState
  readonly places: ReadonlyMap<NodeId, Place>
  /** Messages from one node to another in order, by `from>to`. */
  readonly wire: ReadonlyMap<string, readonly PeerMessage[]>
  readonly requests: readonly Request[]
  /** Every state of the registry so far, oldest first. A node may hear of any of them, even late. */
  readonly views: readonly View[]
  /** Snapshots of disks, by their number. */
  readonly copies: ReadonlyMap<number, { readonly node: NodeId; readonly disk: Disk }>
  readonly truth: Truth
  /** Number of requests that have arrived. It is the registry's clock, which only determines which nodes were heard recently. */
  readonly arrivals: number
  /** What broke so far, as `RULE: what is wrong`. */
  readonly broken: readonly string[]
}

export function place(cluster: Cluster, node: NodeId): Place {
  const found = cluster.places.get(node)
  if (found === undefined) throw new Error(`no node ${node}`)
  return found
}

export function isLeading(at: Place): boolean {
  return at.running && at.guard.role.kind === 'leading'
}

export function withPlace(cluster: Cluster, node: NodeId, change: Partial<Place>): Cluster {
  const places = new Map(cluster.places).set(node, { ...place(cluster, node), ...change })
  return { ...cluster, places }
}

export function nonceOf(node: NodeId, life: number): string {
  return `${node}/${life}`
}
