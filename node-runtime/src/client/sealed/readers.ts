/** SE1: a reader publishes its reading key in a record, and a writer proves that it has the present one. */

import { formatAccount } from '@baton/shared/base/codec/account'
import { fromBase64Url, toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
import type { Guarded } from '@baton/shared/core/ledger/owned/guardians'
import * as z from 'zod'
import { checked } from '../../platform/text/check-input.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { type SigningKey, signWith } from '../../setup/identity/signing-key.ts'
import { readAccount } from '../account.ts'
import { readerLabel, readerName } from '../action-fields.ts'
import type { BatonClient } from '../baton-client.ts'
import * as takes from '../call-arguments.ts'
import type { CallOptions } from '../call-time.ts'
import { executed, freshOptions } from '../proven-change.ts'
import type { Freshness } from '../proven-reads.ts'
import type { Recipient } from './envelope.ts'
import { type ReadingKey, readingKey } from './reading-key.ts'
import { SealError } from './seal-error.ts'

/** So long a client seals for a key that it has proven, before it proves the key again. */
const KEPT_MS = 10_000

export interface ProvenReader extends Recipient {
  /** 1 for the reader's first key. */
  readonly version: number
  /** It is the present key at this height. */
  readonly height: Height
}

const published = z.strictObject({ key: z.string().regex(/^[\w-]{43}$/), signature: z.string().length(86) })
const kept = new WeakMap<BatonClient, { readonly since: number; readonly keys: Map<string, Promise<Recipient>> }>()

/**
 * Publishes a reading key for the account of `pair`, in place of the one before. Does nothing if it is the present one.
 * @param client with `genesis`
 * @param options `label`: for a further reader `ACCOUNT/LABEL` of the same account
 * @throws SealError when somebody else has taken the name; TRANSACTION_REJECTED; as `submit` and `provenQuery`
 */
export async function publishReadingKey(
  client: BatonClient,
  pair: SigningKey,
  key: ReadingKey,
  options: { readonly label?: string | undefined } = {},
): Promise<ProvenReader> {
  checked(takes.signingKey(pair), pair, 'pair')
  const { publicKey } = checked(readingKey, key, 'key')
  const { label } = checked(z.strictObject({ label: readerLabel.optional() }), options, 'options')
  const reader = `${formatAccount(pair.publicKey)}${label === undefined ? '' : `/${label}`}`
  const record = recordOf(reader)
  const before = (await client.provenQuery(`record/${record}`, freshOptions({}))).value as RecordEntry | null
  if (before !== null && !belongsTo(before, pair.publicKey)) throw taken(reader)
  const genesis = await genesisOf(client)
  if (before === null || (await readingKeyIn(genesis, reader, before)) !== publicKey) {
    const ifVersion = before?.version ?? 0
    const signature = toBase64Url(await signWith(pair, statementOf(genesis, reader, ifVersion + 1, publicKey)))
    const value = JSON.stringify({ key: publicKey, signature })
    await executed(client, pair, { record }, [{ kind: 'put', key: record, value, ifVersion }], {
      VERSION_CONFLICT: 'the record has been written meanwhile: publish the key again',
    })
  }
  kept.delete(client)
  return proveReader(client, reader)
}

/**
 * The present reading key of a reader, proven from genesis.
 * @param options `maxAgeMs` is 60,000 by default
 * @throws SealError, which is proven; as `provenQuery`
 */
export async function proveReader(
  client: BatonClient,
  name: string,
  options: CallOptions & Freshness = {},
): Promise<ProvenReader> {
  const reader = checked(readerName, name, 'reader')
  const fresh = freshOptions(takes.options(options, takes.STATE_OPTIONS))
  const { value, height } = await client.provenQuery(`record/${recordOf(reader)}`, fresh)
  const record = value as RecordEntry | null
  if (record === null) {
    throw refused('NO_KEY', reader, 'it has published no reading key')
  }
  if (!belongsTo(record, accountOf(reader))) throw taken(reader)
  const key = await readingKeyIn(await genesisOf(client, options), reader, record)
  if (key === null) {
    const why = `its account has not signed what the record ${recordOf(reader)} says`
    throw refused('INVALID_KEY', reader, why)
  }
  if (((await client.provenQuery(`guardian/${accountOf(reader)}`, fresh)).value as Guarded).frozen) {
    const why = 'its account is frozen, so a thief may have published the key'
    throw refused('FROZEN', reader, why)
  }
  return { reader, readingKey: key, version: record.version, height }
}

/** As `proveReader`, but many records share one proof. @param readers checked names */
export async function recipientsOf(
  client: BatonClient,
  readers: readonly string[],
  { retryForMs }: CallOptions,
): Promise<readonly Recipient[]> {
  const now = performance.now()
  if (now - (kept.get(client)?.since ?? -KEPT_MS) >= KEPT_MS) kept.set(client, { since: now, keys: new Map() })
  const { keys } = kept.get(client)!
  return Promise.all(
    readers.map((reader) => {
      const shared = keys.get(reader)
      if (shared !== undefined) return shared
      // Calls share the proof, so the signal of one of them must not end it.
      const proving = proveReader(client, reader, retryForMs === undefined ? {} : { retryForMs })
      keys.set(reader, proving)
      proving.catch(() => keys.delete(reader))
      return proving
    }),
  )
}

/** With `genesis`, the client computes the hash itself. @throws BatonError BAD_REQUEST */
export async function genesisOf(client: BatonClient, options: CallOptions = {}): Promise<Hash> {
  const { genesis, rules } = await client.chainFacts(takes.callOptionsIn(options))
  if (rules >= 2) return genesis
  throw new BatonError('BAD_REQUEST', 'sealed records need version 2 of the ledger rules', {
    remedy: 'see `baton rules` for how the members agree on a new version',
  })
}

/** Null: the account has not signed this key for this version, so an earlier key cannot be put back. */
export async function readingKeyIn(
  genesis: Hash,
  reader: string,
  { version, value }: Pick<RecordEntry, 'version' | 'value'>,
): Promise<string | null> {
  const { key, signature } = published.safeParse(jsonIn(value)).data ?? {}
  const bytes = signature === undefined ? null : fromBase64Url(signature)
  if (key === undefined || bytes === null || fromBase64Url(key) === null) return null
  return (await verifyEd25519(accountOf(reader), statementOf(genesis, reader, version, key), bytes)) ? key : null
}

/** Another writer could keep the reader from replacing its key. */
function belongsTo({ writers }: RecordEntry, account: PublicKey): boolean {
  return writers?.parties.length === 1 && writers.parties[0] === account
}

function statementOf(genesis: Hash, reader: string, version: number, key: string): Uint8Array {
  return toUtf8(['baton-reading-key/1', genesis, reader, version, key].join('\n'))
}

function recordOf(reader: string): string {
  return `reading-key/${reader}`
}

function accountOf(reader: string): PublicKey {
  return readAccount(reader.split('/')[0]!)
}

function taken(reader: string): SealError {
  return refused('NAME_TAKEN', reader, `the record ${recordOf(reader)} belongs to somebody else`)
}

function refused(refusal: SealError['refusal'], reader: string, why: string): SealError {
  return new SealError(refusal, `nothing can be sealed for ${reader}`, why)
}
