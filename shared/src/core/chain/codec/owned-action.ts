/** Encodes the actions of transactions of format 2, as `[kind, ...fields]`. */

import { type FieldReader, MalformedField } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import { LIMITS } from '../../../base/limits.ts'
import { SETTINGS } from '../../../formats/genesis/setting-names.ts'
import type { Arguments } from '../transactions/actions.ts'
import {
  type ActionField,
  type AssetTerms,
  CALL_NAME,
  type FieldType,
  fieldValue,
  OWNED_ACTIONS,
  type OwnedAction,
  type Party,
  PLAIN_ACTIONS,
  type PlainAction,
  type Writers,
} from '../transactions/actions.ts'
import { readRecordKey, readRecordValue } from './record-fields.ts'

const MEMBER = 'member:'

interface FieldCodec {
  /** Without it, the value is encoded as it is. */
  readonly encode?: (value: never) => unknown
  readonly read: (fields: FieldReader) => unknown
}

const ACCOUNT: FieldCodec = { encode: publicKeyBytes, read: (fields) => fields.publicKey() }
const HASH: FieldCodec = { encode: hashToBytes, read: (fields) => fields.hash() }

const CODECS: Readonly<Record<FieldType, FieldCodec>> = {
  account: ACCOUNT,
  payer: ACCOUNT,
  record: { read: readRecordKey },
  'read-record': { read: readRecordKey },
  value: { read: readRecordValue },
  writers: { encode: encodeWriters, read: readWriters },
  recovery: { encode: encodeWriters, read: (fields) => fields.array(readWriters) },
  count: { read: (fields) => fields.count() },
  positive: { read: (fields) => fields.integer(1, Number.MAX_SAFE_INTEGER) },
  decimals: { read: (fields) => fields.integer(0, LIMITS.assetDecimals) },
  height: { read: (fields) => fields.height() },
  flag: { read: (fields) => fields.boolean() },
  asset: { read: readAsset },
  member: { read: (fields) => fields.cluster() },
  namespace: { read: readNamespace },
  setting: { read: (fields) => fields.oneOf(...SETTINGS) },
  reference: { read: readReference },
  hash: HASH,
  proposal: HASH,
  actions: {
    encode: (actions: readonly PlainAction[]) => actions.map(encodeOwnedAction),
    read: (fields) => readActions(fields, readPlainAction),
  },
  'call-name': { read: readCallName },
  arguments: {
    encode: (given: Arguments) => Object.entries(given).sort(([a], [b]) => (a < b ? -1 : 1)),
    read: readArguments,
  },
}

const PLAIN_KINDS = Object.keys(PLAIN_ACTIONS) as PlainAction['kind'][]
const OWNED_KINDS = Object.keys(OWNED_ACTIONS) as OwnedAction['kind'][]
/** The state keeps the terms of an asset in the encoding of the action. */
const ASSET_TERMS = PLAIN_ACTIONS.asset.fields.filter(({ absent }) => absent === 'left-out')

export function encodeOwnedAction(action: OwnedAction): readonly unknown[] {
  return encodeRow([action.kind], OWNED_ACTIONS[action.kind].fields, action)
}

/** Reads an action. Those of a proposal cannot propose or approve. Throws `MalformedField`. */
export function readOwnedAction(fields: FieldReader): OwnedAction {
  const kind = fields.oneOf(...OWNED_KINDS)
  return readRow({ kind }, OWNED_ACTIONS[kind].fields, fields) as OwnedAction
}

export function readPlainAction(fields: FieldReader): PlainAction {
  const kind = fields.oneOf(...PLAIN_KINDS)
  return readRow({ kind }, PLAIN_ACTIONS[kind].fields, fields) as PlainAction
}

/** Appends the fields to `items`. */
function encodeRow(items: unknown[], row: readonly ActionField[], values: object): readonly unknown[] {
  let length = items.length
  for (const field of row) {
    const value = fieldValue(values, field)
    const { encode } = CODECS[field.type]
    const item = value === undefined || encode === undefined ? (value ?? null) : encode(value as never)
    // Writers are two items of the action, and not a list of their own.
    if (field.type === 'writers') items.push(...(item as readonly unknown[]))
    else items.push(item)
    if (value !== undefined || field.absent !== 'left-out') length = items.length
  }
  items.length = length
  return items
}

/** Adds the fields to `values`. Accepts only what `encodeRow` writes: a field that could be left out is null only before another one. */
function readRow(values: Record<string, unknown>, row: readonly ActionField[], fields: FieldReader): object {
  let mayEnd = true
  for (const field of row) {
    const { name, type, absent } = field
    if (absent === 'left-out' && mayEnd && !fields.hasMore()) break
    const { read } = CODECS[type]
    const mayBeNull = absent === 'null' || (absent === 'left-out' && field !== row.at(-1))
    const value = mayBeNull ? fields.nullable(() => read(fields)) : read(fields)
    if (value !== null) values[name] = value
    mayEnd = value !== null || absent !== 'left-out'
  }
  return values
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

export function encodeAssetTerms(terms: AssetTerms): readonly unknown[] {
  return encodeRow([], ASSET_TERMS, terms)
}

export function readAssetTerms(fields: FieldReader): AssetTerms {
  return readRow({}, ASSET_TERMS, fields)
}

function readCallName(fields: FieldReader): string {
  const name = fields.text(LIMITS.recordKeyCharacters)
  if (!CALL_NAME.test(name))
    throw new MalformedField('a name of a call has a-z first, then up to 63 letters, digits or -')
  return name
}

/** Pairs of name and value, sorted by name. */
function readArguments(fields: FieldReader): Arguments {
  const pairs = fields.list(LIMITS.callArguments, (item) =>
    item.array((pair) => {
      const name = readCallName(pair)
      return [
        name,
        pair.isList() ? pair.list(LIMITS.transactionActions, (one) => one.scalar()) : pair.scalar(),
      ] as const
    }),
  )
  if (pairs.some(([name], at) => at > 0 && name <= pairs[at - 1]![0])) {
    throw new MalformedField('the arguments are not sorted by name')
  }
  return Object.fromEntries(pairs)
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
