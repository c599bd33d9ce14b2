/** Transactions of format 2, and what their actions may name. */

import type { ClusterId, Hash, Height, NetworkId, PublicKey } from '../../../base/ids.ts'
import type { SettingName } from '../../../formats/genesis/setting-names.ts'
import type { MemberAction } from '../../../formats/members/change.ts'

/** A key, or a member: any agent of the member signs for it. */
export type Party = PublicKey | `member:${ClusterId}`

/** Who may write a record: at least `threshold` of `parties`, together. */
export interface Writers {
  readonly parties: readonly Party[]
  readonly threshold: number
}

export interface AssetTerms {
  /** Amounts count 10^-decimals of a whole unit: with 2, cents. Once declared, it never changes. */
  readonly decimals?: number
  /** Who can move the balance of a frozen key to its successor. */
  readonly recovery?: Writers
}

/** Actions about a lost or stolen key. */
export type KeyAction =
  /** The guardian stops a key. With `successor`, it also names the key that takes its place. */
  | { readonly kind: 'freeze'; readonly key: PublicKey; readonly successor?: PublicKey }
  | { readonly kind: 'unfreeze'; readonly key: PublicKey }
  /** Names the guardian of a key. Without `member`, it has none. */
  | { readonly kind: 'entrust'; readonly key: PublicKey; readonly member?: ClusterId }
  /** Moves the whole balance of a frozen key to its successor. Without `asset`: the units of the network. */
  | { readonly kind: 'move-balance'; readonly from: PublicKey; readonly to: PublicKey; readonly asset?: string }
  /** Makes the successor of a frozen key a writer of the record in its place. */
  | { readonly kind: 'move-record'; readonly key: string; readonly from: PublicKey; readonly to: PublicKey }

/** With a reference, the payer's action executes once, whichever transaction it comes in (LE22). */
interface MayHaveReference {
  readonly reference?: string
}

/** Actions that can be in a proposal. */
export type PlainAction =
  /** Writes a record. A new one belongs to the key that signed first. With `ifVersion`, fails unless the record has this version (0: none). */
  | { readonly kind: 'put'; readonly key: string; readonly value: string; readonly ifVersion?: number }
  /** Names new writers of a record, and with `recovery` those who can replace a frozen one. The earlier `recovery` ends. */
  | { readonly kind: 'give'; readonly key: string; readonly writers: Writers; readonly recovery?: Writers }
  /** Signs this version of a record without changing it. */
  | { readonly kind: 'countersign'; readonly key: string; readonly version: number }
  /** A condition: fails unless the record has this version (0: it must not exist). */
  | { readonly kind: 'require'; readonly key: string; readonly version: number }
  /** Pays from an account, by default that of the key that signed first. Without `asset`: the units of the network. */
  | ({
      readonly kind: 'pay'
      readonly to: PublicKey
      readonly amount: number
      readonly asset?: string
      readonly from?: PublicKey
    } & MayHaveReference)
  /** Creates an asset of a member, or changes its limit or its terms. A term that is left out stays. */
  | ({ readonly kind: 'asset'; readonly asset: string; readonly limit: number } & AssetTerms)
  /** Creates an amount of an asset, up to its limit. */
  | ({
      readonly kind: 'issue'
      readonly asset: string
      readonly to: PublicKey
      readonly amount: number
    } & MayHaveReference)
  /** Takes an amount out of an account for ever, so that as much can be issued again. */
  | ({
      readonly kind: 'redeem'
      readonly asset: string
      readonly amount: number
      readonly from?: PublicKey
    } & MayHaveReference)
  /** Does nothing but give its transaction a reference. `content` stands for the other actions, and is compared when the reference comes again. */
  | { readonly kind: 'once'; readonly reference: string; readonly content: Hash }
  /** Admits a key for a member. An agent can sign for the member. */
  | { readonly kind: 'admit'; readonly member: ClusterId; readonly key: PublicKey; readonly agent: boolean }
  | { readonly kind: 'expel'; readonly member: ClusterId; readonly key: PublicKey }
  /** LE13: replaces the first signer as minter, and as agent of its member, with another key. */
  | { readonly kind: 'replace-minter'; readonly to: PublicKey }
  /** From now on only keys of the member create records whose keys begin with `namespace/`. */
  | { readonly kind: 'reserve'; readonly namespace: string; readonly member: ClusterId }
  /** Changes a setting of the network. Needs agents of more than two thirds of the members. */
  | { readonly kind: 'set'; readonly setting: SettingName; readonly value: number }
  | KeyAction

export type ProposalAction =
  /** Proposes actions that need more signatures. They are executed when enough keys have approved. */
  | { readonly kind: 'propose'; readonly actions: readonly PlainAction[]; readonly until: Height }
  /** Signs all actions of a proposal, and executes them if no signature is missing. */
  | { readonly kind: 'approve'; readonly proposal: Hash }
  /** Removes a proposal: its proposer at any time, everybody after its last height. */
  | { readonly kind: 'withdraw'; readonly proposal: Hash }

export type OwnedAction = PlainAction | ProposalAction

export type BundleAction = OwnedAction | MemberAction

/** The signed part of a transaction of format 2. All its actions take effect, or none. */
export interface Bundle {
  readonly network: NetworkId
  /** Hash of the genesis document, so that another network of the same name does not accept the transaction. */
  readonly genesis: Hash
  readonly sender: PublicKey
  readonly nonce: string
  /** The last height at which it can be executed. */
  readonly until: Height
  readonly actions: readonly BundleAction[]
}
