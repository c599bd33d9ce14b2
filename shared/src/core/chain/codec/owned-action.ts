/** Encodes the actions of transactions of format 2, as `[kind, ...fields]`. */
import { unreachable } from '../../../base/assert.ts'
import { type FieldReader, MalformedField } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import { LIMITS } from '../../../base/limits.ts'
import { SETTINGS } from '../../../formats/genesis/setting-names.ts'
import type { AssetTerms, OwnedAction, Party, PlainAction, Writers } from '../transactions/actions.ts'
import { readPut, readRecordKey } from './record-fields.ts'

const MEMBER = 'member:'
const SAFE = Number.MAX_SAFE_INTEGER

export function encodeOwnedAction(action: OwnedAction): readonly unknown[] {
  const { kind } = action
  switch (kind) {
    case 'put':
      return [kind, action.key, action.value, action.ifVersion ?? null]
    case 'give':
      return [kind, action.key, ...encodeWriters(action.writers), ...encodeRecovery(action)]
    case 'countersign':
    case 'require':
      return [kind, action.key, action.version]
    case 'pay':
      return [
        kind,
        publicKeyBytes(action.to),
        action.amount,
        action.asset ?? null,
        keyOrNull(action.from),
        ...referenceOf(action),
      ]
    case 'asset':
      return [kind, action.asset, action.limit, ...encodeAssetTerms(action)]
    case 'issue':
      return [kind, action.asset, publicKeyBytes(action.to), action.amount, ...referenceOf(action)]
    case 'redeem':
      return [kind, action.asset, action.amount, keyOrNull(action.from), ...referenceOf(action)]
    case 'once':
      return [kind, action.reference, hashToBytes(action.content)]
    case 'admit':
      return [kind, action.member, publicKeyBytes(action.key), action.agent]
    case 'expel':
      return [kind, action.member, publicKeyBytes(action.key)]
    case 'replace-minter':
      return [kind, publicKeyBytes(action.to)]
    case 'reserve':
      return [kind, action.namespace, action.member]
    case 'set':
      return [kind, action.setting, action.value]
    case 'freeze':
      return [kind, publicKeyBytes(action.key), keyOrNull(action.successor)]
    case 'unfreeze':
      return [kind, publicKeyBytes(action.key)]
    case 'entrust':
      return [kind, publicKeyBytes(action.key), action.member ?? null]
    case 'move-balance':
      return [kind, publicKeyBytes(action.from), publicKeyBytes(action.to), action.asset ?? null]
    case 'move-record':
      return [kind, action.key, publicKeyBytes(action.from), publicKeyBytes(action.to)]
    case 'propose':
      return [kind, action.actions.map(encodeOwnedAction), action.until]
    case 'approve':
    case 'withdraw':
      return [kind, hashToBytes(action.proposal)]
    default:
      return unreachable(kind)
  }
}

/** Reads an action. Those of a proposal cannot propose or approve. Throws `MalformedField`. */
export function readOwnedAction(fields: FieldReader): OwnedAction {
  const kind = fields.oneOf(...PLAIN, ...ABOUT_PROPOSALS)
  switch (kind) {
    case 'propose':
      return { kind, actions: readActions(fields, readPlainAction), until: fields.height() }
    case 'approve':
    case 'withdraw':
      return { kind, proposal: fields.hash() }
    default:
      return readFields(kind, fields)
  }
}

export function readActions<Action>(fields: FieldReader, read: (fields: FieldReader) => Action): readonly Action[] {
  const actions = fields.list(LIMITS.transactionActions, (item) => item.array(read))
  if (actions.length === 0) throw new MalformedField('there are no actions')
  return actions
}

export function encodeWriters({ parties, threshold }: Writers): readonly unknown[] {
  return [parties.map(encodeParty), threshold]
}

export function readWriters(fields: FieldReader): Writers {
  const parties = fields.list(LIMITS.writers, readParty)
  if (new Set(parties).size !== parties.length) throw new MalformedField('a party is named twice')
  return { parties, threshold: fields.integer(1, parties.length) }
}

/** Last fields, so that an asset without terms has the encoding of version 2. */
export function encodeAssetTerms(terms: AssetTerms): readonly unknown[] {
  if (terms.recovery !== undefined) return [terms.decimals ?? null, ...encodeRecovery(terms)]
  return terms.decimals === undefined ? [] : [terms.decimals]
}

export function readAssetTerms(fields: FieldReader): AssetTerms {
  if (!fields.hasMore()) return {}
  const decimals = fields.nullable(() => fields.integer(0, LIMITS.assetDecimals))
  return decimals === null ? { recovery: fields.array(readWriters) } : { decimals, ...readRecovery(fields) }
}

function encodeRecovery({ recovery }: { readonly recovery?: Writers }): readonly unknown[] {
  return recovery === undefined ? [] : [encodeWriters(recovery)]
}

function readRecovery(fields: FieldReader): { readonly recovery?: Writers } {
  return fields.hasMore() ? { recovery: fields.array(readWriters) } : {}
}

const PLAIN = [
  'put',
  'give',
  'countersign',
  'require',
  'pay',
  'asset',
  'issue',
  'redeem',
  'once',
  'admit',
  'expel',
  'replace-minter',
  'reserve',
  'set',
  'freeze',
  'unfreeze',
  'entrust',
  'move-balance',
  'move-record',
] as const
const ABOUT_PROPOSALS = ['propose', 'approve', 'withdraw'] as const

export function readPlainAction(fields: FieldReader): PlainAction {
  return readFields(fields.oneOf(...PLAIN), fields)
}

function readFields(kind: PlainAction['kind'], fields: FieldReader): PlainAction {
  switch (kind) {
    case 'put':
      return readPut(fields)
    case 'give':
      return { kind, key: readRecordKey(fields), writers: readWriters(fields), ...readRecovery(fields) }
    case 'countersign':
      return { kind, key: readRecordKey(fields), version: fields.integer(1, SAFE) }
    case 'require':
      return { kind, key: readRecordKey(fields), version: fields.count() }
    case 'pay': {
      const pay = { kind, to: fields.publicKey(), amount: fields.integer(1, SAFE) }
      const asset = fields.nullable(() => readAsset(fields))
      return { ...pay, ...(asset === null ? {} : { asset }), ...readFrom(fields), ...readLastReference(fields) }
    }
    case 'asset':
      return { kind, asset: readAsset(fields), limit: fields.count(), ...readAssetTerms(fields) }
    case 'issue':
      return {
        kind,
        asset: readAsset(fields),
        to: fields.publicKey(),
        amount: fields.integer(1, SAFE),
        ...readLastReference(fields),
      }
    case 'redeem':
      return {
        kind,
        asset: readAsset(fields),
        amount: fields.integer(1, SAFE),
        ...readFrom(fields),
        ...readLastReference(fields),
      }
    case 'once':
      return { kind, reference: readReference(fields), content: fields.hash() }
    case 'admit':
      return { kind, member: fields.cluster(), key: fields.publicKey(), agent: fields.boolean() }
    case 'expel':
      return { kind, member: fields.cluster(), key: fields.publicKey() }
    case 'replace-minter':
      return { kind, to: fields.publicKey() }
    case 'reserve':
      return { kind, namespace: readNamespace(fields), member: fields.cluster() }
    case 'set':
      return { kind, setting: fields.oneOf(...SETTINGS), value: fields.count() }
    case 'freeze':
      return {
        kind,
        key: fields.publicKey(),
        ...optional(
          'successor',
          fields.nullable(() => fields.publicKey()),
        ),
      }
    case 'unfreeze':
      return { kind, key: fields.publicKey() }
    case 'entrust':
      return {
        kind,
        key: fields.publicKey(),
        ...optional(
          'member',
          fields.nullable(() => fields.cluster()),
        ),
      }
    case 'move-balance': {
      const move = { kind, from: fields.publicKey(), to: fields.publicKey() }
      return {
        ...move,
        ...optional(
          'asset',
          fields.nullable(() => readAsset(fields)),
        ),
      }
    }
    case 'move-record':
      return { kind, key: readRecordKey(fields), from: fields.publicKey(), to: fields.publicKey() }
    default:
      return unreachable(kind)
  }
}

function optional<Name extends string, Value>(name: Name, value: Value | null): { readonly [One in Name]?: Value } {
  return value === null ? {} : ({ [name]: value } as Record<Name, Value>)
}

function readFrom(fields: FieldReader): { readonly from?: ReturnType<FieldReader['publicKey']> } {
  const from = fields.nullable(() => fields.publicKey())
  return from === null ? {} : { from }
}

/** Left out when there is none, so that such an action has the bytes that it has in version 2 of the rules. */
function referenceOf({ reference }: { readonly reference?: string }): readonly string[] {
  return reference === undefined ? [] : [reference]
}

function readLastReference(fields: FieldReader): { readonly reference?: string } {
  return fields.hasMore() ? { reference: readReference(fields) } : {}
}

function readReference(fields: FieldReader): string {
  const reference = fields.text(LIMITS.referenceCharacters)
  if (reference === '') throw new MalformedField('the reference is empty')
  return reference
}

/** `MEMBER/NAME`, such as `c1/eur`. */
function readAsset(fields: FieldReader): string {
  const asset = fields.text(LIMITS.assetCharacters)
  if (!/^[a-z0-9-]+\/[\w.-]+$/.test(asset)) throw new MalformedField('an asset is named MEMBER/NAME')
  return asset
}

function readNamespace(fields: FieldReader): string {
  const namespace = fields.text(LIMITS.recordKeyCharacters)
  if (namespace === '' || namespace.includes('/')) throw new MalformedField('a namespace has no / in its name')
  return namespace
}

/** A key is bytes and a member is text, so that neither can be taken for the other. */
function encodeParty(party: Party): Uint8Array | string {
  return isMember(party) ? party.slice(MEMBER.length) : publicKeyBytes(party)
}

function readParty(fields: FieldReader): Party {
  return fields.isText() ? `${MEMBER}${fields.cluster()}` : fields.publicKey()
}

export function isMember(party: string): party is Extract<Party, `member:${string}`> {
  return party.startsWith(MEMBER)
}

function keyOrNull(key: Parameters<typeof publicKeyBytes>[0] | undefined): Uint8Array | null {
  return key === undefined ? null : publicKeyBytes(key)
}
