/** Transactions of format 2: each action as a type, and as a row. The codec, the client's checks, the index and the preview read the rows. */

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

/** Text, a safe integer, a flag, or a list of these. */
export type Argument = string | number | boolean | readonly (string | number | boolean)[]
export type Arguments = Readonly<Record<string, Argument>>

/** LE37: an action of the application's own. It cannot be in a proposal. */
export interface Call {
  readonly kind: 'call'
  readonly name: string
  readonly arguments: Arguments
}

/** Of such an action, and of an argument. */
export const CALL_NAME = /^[a-z][a-zA-Z0-9-]{0,63}$/

export type OwnedAction = PlainAction | ProposalAction | Call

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

export type FieldType =
  | 'account'
  /** An account that is the first signer's when the field is absent. */
  | 'payer'
  | 'record'
  /** The key of a record that the action only looks at. The index leaves it out. */
  | 'read-record'
  | 'value'
  | 'writers'
  | 'recovery'
  | 'count'
  | 'positive'
  | 'decimals'
  | 'height'
  | 'flag'
  | 'asset'
  | 'member'
  | 'namespace'
  | 'setting'
  | 'reference'
  | 'hash'
  | 'proposal'
  | 'actions'
  | 'call-name'
  | 'arguments'

export interface ActionField {
  readonly name: string
  readonly type: FieldType
  /**
   * How an optional field is encoded when it is absent. `left-out` is for fields that a later version of the rules has added at the end: an action
   * without them keeps its bytes. Such a field is null only before another one that is present.
   */
  readonly absent?: 'null' | 'left-out'
  /** The first version of the rules that has the field, if that is later than the action's. */
  readonly since?: number
}

export interface ActionRow {
  /** The first version of the rules that has the action. */
  readonly since: number
  /** In the order of their encoding. */
  readonly fields: readonly ActionField[]
}

type Written = FieldType | Omit<ActionField, 'name'>
/** A row for each action, which names each field of its type. */
type Rows<Action extends OwnedAction> = {
  readonly [One in Action as One['kind']]: readonly [since: number, Record<Exclude<keyof One, 'kind'>, Written>]
}

const orNull = (type: FieldType): Written => ({ type, absent: 'null' })
const addedIn = (since: number, type: FieldType): Written => ({ type, absent: 'left-out', since })

export const PLAIN_ACTIONS = rows<PlainAction>({
  put: [2, { key: 'record', value: 'value', ifVersion: orNull('count') }],
  give: [2, { key: 'record', writers: 'writers', recovery: addedIn(3, 'recovery') }],
  countersign: [2, { key: 'record', version: 'positive' }],
  require: [2, { key: 'read-record', version: 'count' }],
  pay: [
    2,
    {
      to: 'account',
      amount: 'positive',
      asset: orNull('asset'),
      from: orNull('payer'),
      reference: addedIn(3, 'reference'),
    },
  ],
  asset: [2, { asset: 'asset', limit: 'count', decimals: addedIn(3, 'decimals'), recovery: addedIn(3, 'recovery') }],
  issue: [2, { asset: 'asset', to: 'account', amount: 'positive', reference: addedIn(3, 'reference') }],
  redeem: [2, { asset: 'asset', amount: 'positive', from: orNull('payer'), reference: addedIn(3, 'reference') }],
  once: [3, { reference: 'reference', content: 'hash' }],
  admit: [2, { member: 'member', key: 'account', agent: 'flag' }],
  expel: [2, { member: 'member', key: 'account' }],
  'replace-minter': [2, { to: 'account' }],
  reserve: [2, { namespace: 'namespace', member: 'member' }],
  set: [2, { setting: 'setting', value: 'count' }],
  freeze: [3, { key: 'account', successor: orNull('account') }],
  unfreeze: [3, { key: 'account' }],
  entrust: [3, { key: 'account', member: orNull('member') }],
  'move-balance': [3, { from: 'account', to: 'account', asset: orNull('asset') }],
  'move-record': [3, { key: 'record', from: 'account', to: 'account' }],
})

export const PROPOSAL_ACTIONS = rows<ProposalAction>({
  propose: [2, { actions: 'actions', until: 'height' }],
  approve: [2, { proposal: 'proposal' }],
  withdraw: [2, { proposal: 'proposal' }],
})

export const CALL_ACTIONS = rows<Call>({ call: [4, { name: 'call-name', arguments: 'arguments' }] })

export const OWNED_ACTIONS = { ...PLAIN_ACTIONS, ...PROPOSAL_ACTIONS, ...CALL_ACTIONS }

/** The value of a field that the action's row names. */
export function fieldValue(action: object, { name }: ActionField): unknown {
  return (action as Readonly<Record<string, unknown>>)[name]
}

function rows<Action extends OwnedAction>(written: Rows<Action>): Readonly<Record<Action['kind'], ActionRow>> {
  const entries = Object.entries<readonly [number, Record<string, Written>]>(written).map(([kind, [since, named]]) => {
    const fields = Object.entries(named).map(([name, one]) => ({
      name,
      ...(typeof one === 'string' ? { type: one } : one),
    }))
    return [kind, { since, fields }]
  })
  return Object.fromEntries(entries)
}
