/** The changes of a network's members, and the actions that bring them to the chain. Their encodings are in `formats/members/change-codec.ts`. */

import type { ClusterId, Hash, Height, NodeId, PublicKey, SiteId, UnixMs } from '../../base/ids.ts'
import type { GenesisAudit, GenesisCluster } from '../genesis/genesis.ts'

/** What the members decide together. Genesis has the first values. */
export interface NetworkPolicy {
  readonly heartbeatBlockMs: number
  readonly preferredSite?: SiteId | undefined
  readonly audit?: GenesisAudit | undefined
  /** MB8: how long an owner can object to a claim that its key is lost. */
  readonly ownerKeyWaitMs: number
}

/** What owners sign. */
export type Motion =
  /** A newcomer becomes an observer. No other member can use the names of its `nodes` (MB47). */
  | { readonly kind: 'admit'; readonly member: GenesisCluster; readonly nodes?: readonly NodeId[] | undefined }
  /** An observer may vote as soon as a node with one of these keys has caught up (MB5). */
  | { readonly kind: 'promote'; readonly cluster: ClusterId; readonly nodeKeys: readonly PublicKey[] }
  /** A voter or an observer becomes a former member. `leaves` needs its own signature too. */
  | { readonly kind: 'remove'; readonly cluster: ClusterId; readonly reason: 'leaves' | 'ejected' }
  /** Replaces the whole policy of the network. */
  | { readonly kind: 'policy'; readonly policy: NetworkPolicy }
  /** Begins the waiting time after which `key` can replace all owner keys of a member. Those admit nodes for `windowMs` after that (MB8). */
  | { readonly kind: 'claim-owner'; readonly cluster: ClusterId; readonly key: PublicKey; readonly windowMs: number }

/** What ends an earlier motion. The ledger makes these changes itself, when the one key that may ask for them does. */
export type Sequel =
  /** A promoted observer has caught up, and becomes a voter. */
  | { readonly kind: 'activate'; readonly cluster: ClusterId }
  /** The owner has objected to the claim. */
  | { readonly kind: 'keep-owner'; readonly cluster: ClusterId }
  /** The claimed key has taken its place. */
  | { readonly kind: 'replace-owner'; readonly cluster: ClusterId }

/** Plain JSON. */
export interface Change<What extends Motion | Sequel = Motion | Sequel> {
  /** Hash of the genesis document. */
  readonly genesis: Hash
  /** From 1, without gaps. */
  readonly number: number
  /** Hash of the change before; for the first one, that of genesis. */
  readonly previous: Hash
  /** No block with a later date executes the change. Default: it can be executed until another change takes its number. */
  readonly expiresAt?: UnixMs | undefined
  readonly what: What
}

/** Over `changeSignBytes`. */
export interface OwnerSignature {
  readonly key: PublicKey
  readonly signature: Uint8Array
}

export interface SignedChange {
  readonly change: Change<Motion>
  readonly signatures: readonly OwnerSignature[]
}

/** A change as the chain has executed it. Plain JSON. */
export interface ExecutedChange {
  readonly change: Change
  /** Of its block. */
  readonly height: Height
  readonly time: number
  /** The members that have signed it, sorted. */
  readonly signers: readonly ClusterId[]
}

/** The chain executes these itself, whatever its application is. Each is the only action of its transaction. */
export type MemberAction =
  /** Adds signatures to a change, and executes it when they are enough. Any key may send it. */
  | ({ readonly kind: 'sign-change' } & SignedChange)
  /** Sent by a node of a promoted observer, which has executed the block of this height. */
  | { readonly kind: 'activate'; readonly cluster: ClusterId; readonly height: Height }
  /** Sent by the owner whose key is claimed to be lost, and by the claimed key. */
  | { readonly kind: 'keep-owner' | 'replace-owner'; readonly cluster: ClusterId }
  /** LE38: sent by a key that mints for a voter. `module` is the SHA-256 of the application's file, and `from` its first height. */
  | { readonly kind: 'vote-application'; readonly module: Hash; readonly from: Height }

export const MEMBER_ACTIONS = ['sign-change', 'activate', 'keep-owner', 'replace-owner', 'vote-application'] as const

export function isMemberAction(action: { readonly kind: string }): action is MemberAction {
  return (MEMBER_ACTIONS as readonly string[]).includes(action.kind)
}
