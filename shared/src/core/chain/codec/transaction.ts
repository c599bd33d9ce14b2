/**
 * Encodes and decodes transactions of both formats: the signed part, a canonical CBOR array that names its domain and network, followed by the 64 bytes of
 * the signature. The id is the hash of the signed part alone, so signing a transaction again does not make a new one.
 */
import { assert, unreachable } from '../../../base/assert.ts'
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { decodeFields } from '../../../base/codec/decode-fields.ts'
import { type FieldReader, SIGNATURE_BYTES } from '../../../base/codec/field-reader.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import type { Hash } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import { type Action, type AnyTransaction, isBundle, type SignedTransaction, type Transaction } from '../types.ts'
import { decodeBundle, encodeBundle } from './bundle.ts'
import { readRecordKey, readRecordValue } from './record-fields.ts'

const DOMAIN = 'baton-tx/1'
const SAFE = Number.MAX_SAFE_INTEGER
/** A CBOR array of seven fields, with which format 2 begins. Format 1 has five. */
const FORMAT_2 = 0x87

/**
 * `["baton-tx/1", network, sender, nonce, action]`: the bytes that are signed and hashed. Throws a `TypeError` on text
 * with a lone surrogate, which would arrive as different text. The decoder checks the limits.
 */
export function encodeTransaction(transaction: AnyTransaction): Uint8Array {
  if (isBundle(transaction)) return encodeBundle(transaction)
  const { network, sender, nonce, action } = transaction
  const text = action.kind === 'put' ? nonce + action.key + action.value : nonce
  if (!text.isWellFormed()) throw new TypeError('the transaction contains text that is not valid Unicode')
  return encodeCanonical([DOMAIN, network, publicKeyBytes(sender), nonce, encodeAction(action)])
}

/** `encodeSigned` for a signer that already has the encoded transaction. */
export function joinSignature(signed: Uint8Array, signature: Uint8Array): Uint8Array {
  assert(signature.length === SIGNATURE_BYTES, `a signature has ${SIGNATURE_BYTES} bytes, not ${signature.length}`)
  const bytes = new Uint8Array(signed.length + SIGNATURE_BYTES)
  bytes.set(signed)
  bytes.set(signature, signed.length)
  return bytes
}

/** The signed part of a transaction's bytes, as a view. */
export function transactionSignBytes(transaction: Pick<SignedTransaction, 'bytes'>): Uint8Array {
  return transaction.bytes.subarray(0, -SIGNATURE_BYTES)
}

/** The id of encoded transaction bytes, whether or not they can be decoded. */
export function transactionId(hash: HashFunction, bytes: Uint8Array): Hash {
  return hash(transactionSignBytes({ bytes }))
}

/**
 * Decodes bytes from any source and never throws. Keeps `bytes` and returns views into it. Does not verify the signature.
 * Fails with `TRANSACTION_MALFORMED`.
 * @param id if the caller has already computed it
 */
export function decodeSigned(
  hash: HashFunction,
  bytes: Uint8Array,
  id: Hash = transactionId(hash, bytes),
): Result<SignedTransaction> {
  if (bytes.length > LIMITS.transactionBytes) return malformed(`more than ${LIMITS.transactionBytes} bytes`)
  if (bytes.length <= SIGNATURE_BYTES) return malformed('too short for a signature')
  const signed = transactionSignBytes({ bytes })
  const isBundle = signed[0] === FORMAT_2
  const decoded = isBundle ? decodeBundle(signed) : decodeFields(signed, readTransaction, LIMITS.transactionValues)
  if (!decoded.ok) return malformed(decoded.why)
  return success({ id, transaction: decoded.value, signature: bytes.subarray(-SIGNATURE_BYTES), bytes })
}

function malformed(why: string) {
  return failure('TRANSACTION_MALFORMED', why)
}

function encodeAction(action: Action): readonly unknown[] {
  switch (action.kind) {
    case 'put':
      return ['put', action.key, action.value, action.ifVersion ?? null]
    case 'transfer':
      return ['transfer', publicKeyBytes(action.to), action.amount, action.sequence]
    case 'mint':
      return ['mint', publicKeyBytes(action.to), action.amount]
    case 'replace-minter':
      return ['replace-minter', publicKeyBytes(action.to)]
    default:
      return unreachable(action)
  }
}

function readTransaction(fields: FieldReader): Transaction {
  fields.oneOf(DOMAIN)
  return {
    network: fields.name(),
    sender: fields.publicKey(),
    nonce: fields.text(LIMITS.nonceCharacters),
    action: fields.array(readAction),
  }
}

function readAction(fields: FieldReader): Action {
  const kind = fields.oneOf('put', 'transfer', 'mint', 'replace-minter')
  switch (kind) {
    case 'put': {
      const put = { kind, key: readRecordKey(fields), value: readRecordValue(fields) }
      const ifVersion = fields.nullable(() => fields.count())
      return ifVersion === null ? put : { ...put, ifVersion }
    }
    case 'transfer':
      return { kind, to: fields.publicKey(), amount: fields.integer(1, SAFE), sequence: fields.count() }
    case 'mint':
      return { kind, to: fields.publicKey(), amount: fields.integer(1, SAFE) }
    case 'replace-minter':
      return { kind, to: fields.publicKey() }
    default:
      return unreachable(kind)
  }
}
