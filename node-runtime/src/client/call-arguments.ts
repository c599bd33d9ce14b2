/**
 * API17: what the calls of the library take, beside actions (`action-fields.ts`). A call must use the checked value: it lacks the program's own
 * fields (`own-fields.ts`), and values of another type that released versions took are converted in it.
 */
import { HASH_PATTERN, NAME_PATTERN, PUBLIC_KEY_PATTERN } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import * as z from 'zod'
import type { Search } from '../api/node-service.ts'
import { APPLICATION_INTERFACE, type ApplicationModule } from '../setup/application-module.ts'
import { clusterAccess } from '../setup/config/context.ts'
import { count, positive, publicKey, recordKey, reference, text, transactionId } from './action-fields.ts'
import type { CallOptions } from './call-time.ts'
import { checkedFields } from './own-fields.ts'
import type { Subject } from './proof-file.ts'
import { transport } from './transport.ts'

/** Node runs a longer timer at once. */
const TIMER_MAX_MS = 2 ** 31 - 1

const orNull = (schema: z.ZodType) => z.preprocess((given) => given ?? undefined, schema.optional())
const orDigits = <Value>(schema: z.ZodType<Value>) =>
  z.preprocess(
    (given) => (/^(?:string|bigint)$/.test(typeof given) && /^\d+$/.test(`${given}`) ? Number(given) : given),
    schema,
  )

export const height = orDigits(positive)
const address = z.preprocess((given) => (given instanceof URL ? given.href : given), z.string())
/** Also `Infinity`. */
const duration = z.custom<number>((ms) => typeof ms === 'number' && ms >= 0, 'must be a number of milliseconds from 0')
const network = z.string().regex(NAME_PATTERN, 'must be the name of a network')
const signal = z.custom<AbortSignal>(
  (given) => typeof (given as Partial<AbortSignal> | null)?.throwIfAborted === 'function',
  'must be an AbortSignal',
)
/** `instanceof` fails across the realms of a test runner. */
const isOfClass = (given: unknown, name: string) => Object.prototype.toString.call(given) === `[object ${name}]`
const isUint8Array = (given: unknown) => isOfClass(given, 'Uint8Array')
const isArrayBuffer = (given: unknown): given is ArrayBuffer => isOfClass(given, 'ArrayBuffer')
const isPem = (given: unknown) => typeof given === 'string' || isUint8Array(given)
const pem = z
  .custom((given) => [given].flat().every(isPem), 'must be PEM text')
  .refine(
    () => transport.takesCertificates,
    'cannot be used in a Worker or a browser, where fetch chooses the certificates',
  )
const genesis = z.custom((given) => {
  const { network: name, clusters } = (given ?? {}) as { network?: unknown; clusters?: unknown }
  return typeof name === 'string' && Array.isArray(clusters) && clusters.every((cluster) => cluster?.policy)
}, 'must be what readGenesis returns')

const application = z.custom((given) => {
  const module = (given ?? {}) as Partial<ApplicationModule>
  return module.interface === APPLICATION_INTERFACE && typeof module.create === 'function'
}, `must be the default export of an application: { interface: ${APPLICATION_INTERFACE}, create }`)

const notices = z.array(z.string()).optional()
export const TRUSTED = z.strictObject({ genesis, application: application.optional(), notices })
export const fileText = z.string()

export const CLIENT_OPTIONS = z.strictObject({
  urls: z.array(address),
  token: orNull(z.string().regex(/^[\x20-\x7e]*$/, 'must be printable ASCII, without a line break')),
  tls: z.strictObject({ ca: orNull(pem), certificate: orNull(pem), key: orNull(pem) }).optional(),
  clusters: z.array(z.looseObject(clusterAccess.shape)).optional(),
  route: z.enum(['first', 'turn', 'masters']).optional(),
  genesis: genesis.nullish(),
  notices,
  application: application.optional(),
  authorityUrl: address.optional(),
  network: orNull(network),
  refreshMs: duration.optional(),
  connections: orNull(count),
  attemptMs: count.max(TIMER_MAX_MS).optional(),
  retryForMs: orNull(duration),
  allowStale: z.boolean('must be true or false').optional(),
  onStale: z.custom((value) => typeof value === 'function', 'must be a function').optional(),
})

export const nonce = text.max(LIMITS.nonceCharacters)

/** A program may pass the options of `sign` to the calls that follow it. */
const CALL_OPTIONS = z.strictObject({
  retryForMs: orNull(duration),
  allowStale: z.boolean('must be true or false').optional(),
  signal: orNull(signal),
  nonce: nonce.optional(),
  until: height.optional(),
})
const PAGE = {
  before: z.preprocess((given) => (Number.isSafeInteger(given) ? `${given}` : given), text).optional(),
  limit: orDigits(positive.max(LIMITS.transactionsPerPage)).optional(),
}
export const SIGN_OPTIONS = CALL_OPTIONS.extend({ reference: reference.optional() })
export const PAGE_OPTIONS = CALL_OPTIONS.extend({ ...PAGE, minHeight: count.optional() })
export const STATE_OPTIONS = CALL_OPTIONS.extend({ minHeight: count.optional(), maxAgeMs: duration.optional() })
export const LIST_OPTIONS = STATE_OPTIONS.extend({
  after: orNull(text),
  limit: orDigits(positive.max(LIMITS.listedEntries)).optional(),
})
export const HISTORY_OPTIONS = STATE_OPTIONS.extend({ from: orNull(transactionId) })

/** These promise a condition, a single execution or a fresh answer, so a call that cannot keep the promise refuses them. */
const GUARANTEES = ['ifVersion', 'reference', 'minHeight', 'maxAgeMs']

/** @throws BatonError BAD_REQUEST for an option that is wrong, misspelt or misplaced */
export function options<Options extends CallOptions>(given: Options | undefined, known = CALL_OPTIONS): Options {
  return (given === undefined ? {} : checkedFields(known, given, 'options', GUARANTEES)) as Options
}

/** The options that a call passes on to the calls that it makes. */
export function callOptionsIn({ retryForMs, signal, allowStale }: CallOptions): CallOptions {
  return {
    ...(retryForMs === undefined ? {} : { retryForMs }),
    ...(signal === undefined ? {} : { signal }),
    ...(allowStale === undefined ? {} : { allowStale }),
  }
}

export const signedBytes = z.preprocess(
  (given) => (isArrayBuffer(given) ? new Uint8Array(given) : given),
  z.custom<Uint8Array>(isUint8Array, 'must be the `bytes` of a signed transaction'),
)
export const signedBatch = z.array(signedBytes).max(LIMITS.batchTransactions)
export const heightOrLatest = z.union([height, z.literal('latest')], 'must be a whole number from 1, or "latest"')
export const blockRange = z.strictObject({ from: height, to: height.optional() })
const firstHeight = blockRange.pick({ from: true })
export const subject = z
  .strictObject({
    query: text.optional(),
    history: recordKey.optional(),
    transaction: transactionId.optional(),
    block: positive.optional(),
  })
  .transform((terms) => Object.entries(terms).filter(([, term]) => term !== undefined))
  .refine((terms) => terms.length === 1, 'must have one of query, history, transaction, block')
  .transform((terms) => Object.fromEntries(terms) as Subject)
export const firstEvent = firstHeight.extend({ topic: text })
export const search = z
  .strictObject({
    key: text.optional(),
    sender: publicKey.optional(),
    account: publicKey.optional(),
    writers: text.optional(),
    event: text.optional(),
    ...PAGE,
  })
  .transform((terms) => Object.entries(terms).filter(([, term]) => term !== undefined))
  .refine(
    (terms) => terms.filter(([name]) => !(name in PAGE)).length === 1,
    'must have one of key, sender, account, writers, event',
  )
  .transform((terms) => Object.fromEntries(terms) as Search)
export const subscribed = firstHeight.extend({
  filter: search.refine((terms) => Object.keys(terms).length === 1, 'takes no option of a page').optional(),
})

/** Pairs and signers have no optional field that could be misspelt, so they may have more fields. */
const keyPair = z.object({
  publicKey: z.string().regex(PUBLIC_KEY_PATTERN, 'must be a public key in base64url').pipe(publicKey),
  privateKey: z.custom((key) => {
    const { type, algorithm } = (key ?? {}) as { type?: unknown; algorithm?: { name?: unknown } }
    return type === 'private' && algorithm?.name === 'Ed25519'
  }, 'must be a private Ed25519 key, from loadKey or generateKeyPair'),
})
const externalKey = keyPair.pick({ publicKey: true }).extend({
  sign: z.custom((sign) => typeof sign === 'function', 'must be a function that resolves with the signature'),
})
/** The schema for what the caller has meant, so that the error names the wrong field. */
export function signingKey(key: unknown): z.ZodType {
  return typeof key === 'object' && key !== null && 'sign' in key && !('privateKey' in key) ? externalKey : keyPair
}
export const signer = z.object({ network, pair: keyPair })
export const signerWithGenesis = signer.extend({
  genesis: z.string().regex(HASH_PATTERN, 'must be the hash of genesis, as in /v1/status'),
})
