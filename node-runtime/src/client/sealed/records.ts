/** Opens a sealed record, and seals it again for other readers. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import * as z from 'zod'
import { checked, wrongField } from '../../platform/text/check-input.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import { readerName, readerNames, recordKey } from '../action-fields.ts'
import type { BatonClient } from '../baton-client.ts'
import * as takes from '../call-arguments.ts'
import type { CallOptions } from '../call-time.ts'
import { executed, freshOptions } from '../proven-change.ts'
import type { Freshness } from '../proven-reads.ts'
import { type Envelope, envelopeAt, open, type Recipient, seal, whyTooLarge } from './envelope.ts'
import { genesisOf, proveReader } from './readers.ts'
import { type ReadingKey, readingKeys } from './reading-key.ts'

/** A reader's present key, and those that it has replaced. */
export type ReadingKeys = ReadingKey | readonly ReadingKey[]

export interface OpenedValue {
  readonly text: string
  /** As the writer has named them. */
  readonly readers: readonly string[]
}

export interface OpenedRecord extends OpenedValue {
  readonly version: number
  /** It is the present version at this height. */
  readonly height: Height
}

export interface Resealed {
  readonly readers: readonly string[]
  readonly version: number
  /** Null: the record was sealed for exactly these keys already, and is unchanged. */
  readonly transaction: Hash | null
  /** Several writers must sign: `transaction` is a proposal, and `version` exists once they have approved it, up to this height. */
  readonly proposedUntil?: Height
}

const PROPOSAL_HEIGHTS = 1_000_000

const changeSchema = z.strictObject({
  add: z.array(readerName).default([]),
  remove: z.array(readerName).default([]),
})

/**
 * Opens a value from a block, a history or a query. Needs no node, and proves nothing.
 * @throws SealError
 */
export async function openValue(
  genesis: Genesis,
  record: { readonly key: string; readonly value: string },
  keys: ReadingKeys,
): Promise<OpenedValue> {
  checked(takes.TRUSTED, { genesis }, '')
  const { key, value } = checked(z.object({ key: recordKey, value: z.string() }), record, 'record')
  const place = { genesis: genesisHash(sha256, genesis), key }
  const { text, readers } = await open(place, value, checked(readingKeys, keys, 'keys'))
  return { text, readers }
}

/**
 * Proves the present version of a record, and opens it. Null: there is no such record.
 * @param client with `genesis`
 * @throws SealError; as `provenQuery`
 */
export async function openRecord(
  client: BatonClient,
  key: string,
  keys: ReadingKeys,
  options: CallOptions & Freshness = {},
): Promise<OpenedRecord | null> {
  const found = await opened(client, key, keys, options)
  return found && { text: found.text, readers: found.readers, version: found.record.version, height: found.height }
}

/**
 * SE5: writes the same text as a new version, for the present keys of its readers. The digest stays, so everybody sees that the text has not changed.
 * @param pair a writer of the record
 * @param keys of a reader
 * @throws BatonError NOT_FOUND; as `openRecord`, `proveReader` and `submit`; TRANSACTION_REJECTED
 */
export async function resealRecord(
  client: BatonClient,
  pair: SigningKey,
  key: string,
  keys: ReadingKeys,
  change: { readonly add?: readonly string[] | undefined; readonly remove?: readonly string[] | undefined } = {},
): Promise<Resealed> {
  checked(takes.signingKey(pair), pair, 'pair')
  const wanted = checkedChange(change)
  const found = await opened(client, key, keys, freshOptions({}))
  if (found === null) throw noRecord(key)
  const stranger = wanted.remove.find((reader) => !found.readers.includes(reader))
  if (stranger !== undefined) {
    throw wrongField('remove', `${stranger} is no reader of ${key}. Its readers are ${found.readers.join(', ')}`)
  }
  const prove = (readers: readonly string[]) => Promise.all(readers.map((reader) => proveReader(client, reader)))
  const { readers, put } = await nextVersion(found, wanted, prove)
  const { version } = found.record
  if (put === null) return { readers, version, transaction: null }
  return { readers, version: version + 1, ...(await writeResealed(client, pair, found, [put])) }
}

type Found = NonNullable<Awaited<ReturnType<typeof opened>>>
/** @internal */
export type ReaderChange = z.output<typeof changeSchema>
/** @internal */
export type ResealedPut = NonNullable<Awaited<ReturnType<typeof nextVersion>>['put']>

/** @internal @throws BatonError BAD_REQUEST */
export function checkedChange(change: unknown): ReaderChange {
  const { add, remove } = checked(changeSchema, change, 'change')
  const both = add.find((reader) => remove.includes(reader))
  if (both !== undefined) throw wrongField('change', `must not both add and remove ${both}`)
  return { add, remove }
}

/** `put` is null if the record is sealed for exactly these keys. @internal @throws BatonError BAD_REQUEST; what `prove` throws */
export async function nextVersion(
  found: Found,
  { add, remove }: ReaderChange,
  prove: (readers: readonly string[]) => Promise<readonly Recipient[]>,
) {
  const { place, record, text } = found
  const wanted = [...new Set([...found.readers, ...add])].filter((reader) => !remove.includes(reader))
  const readers = checked(readerNames, wanted, 'readers')
  const tooLarge = whyTooLarge(place.key, text, readers)
  if (tooLarge !== null) throw wrongField('text', tooLarge)
  const recipients = await prove(readers)
  const audience = `${readers} ${recipients.map((one) => one.readingKey)}`
  if (audience === audienceOf(envelopeAt(place, record.value))) return { readers, put: null }
  const value = await seal(place, found, recipients)
  return { readers, put: { kind: 'put', key: place.key, value, ifVersion: record.version } as const }
}

/** The same for two values with the same readers and keys. @internal */
export function audienceOf({ readers, jwe }: Envelope): string {
  return `${readers} ${jwe.recipients.map(({ header }) => header.kid)}`
}

/** In one transaction, which is a proposal if several writers must sign. @internal @param like has the writers of all these records @throws as `executed` */
export async function writeResealed(
  client: BatonClient,
  pair: SigningKey,
  like: Pick<Found, 'record' | 'height'>,
  puts: readonly ResealedPut[],
): Promise<{ readonly transaction: Hash; readonly proposedUntil?: Height }> {
  const until = (like.height + PROPOSAL_HEIGHTS) as Height
  const isShared = (like.record.writers?.threshold ?? 1) > 1
  const actions = isShared ? [{ kind: 'propose', until, actions: puts } as const] : puts
  const { transaction } = await executed(client, pair, { record: puts[0]!.key }, actions, {
    NOT_AUTHORIZED: 'sign with a key of a writer: `baton query record` shows them',
    VERSION_CONFLICT: 'the record has been written meanwhile: read it, and repeat the change if it is still needed',
  })
  return { transaction, ...(isShared && { proposedUntil: until }) }
}

export function noRecord(key: string, version?: number): BatonError {
  const what = version === undefined ? `there is no record ${key}` : `the record ${key} has no version ${version}`
  return new BatonError('NOT_FOUND', what, { why: 'the ledger has no entry under that name' })
}

/** @internal */
export async function opened(client: BatonClient, key: string, keys: ReadingKeys, options: CallOptions & Freshness) {
  const given = checked(readingKeys, keys, 'keys')
  const { value, height } = await client.provenQuery(`record/${checked(recordKey, key, 'key')}`, options)
  const record = value as RecordEntry | null
  if (record === null) return null
  const place = { genesis: await genesisOf(client, options), key }
  return { ...(await open(place, record.value, given)), place, record, height }
}
