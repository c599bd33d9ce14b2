/** Parses a validator's key in the format of CometBFT's `priv_validator_key.json`, and signs with it. */
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, sign, verify } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import { parseJson } from '@baton/shared/base/json-text'
import * as z from 'zod'
import type { KeyFile } from './key-file.ts'
import type { CometbftConfig } from './kind.ts'

export interface Validator {
  readonly publicKey: Uint8Array
  /** The validator's address in upper-case hex, as it appears in commits. */
  readonly address: string
}

export interface ValidatorKey extends Validator {
  sign(bytes: Uint8Array): Uint8Array
  verify(bytes: Uint8Array, signature: Uint8Array): boolean
}

export const SEED_BYTES = 32
/** The bytes that precede the seed in the PKCS #8 encoding of an Ed25519 key. */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex')
const ADDRESS_BYTES = 20

export const keySchema = z.object({
  pub_key: z.object({ type: z.string(), value: z.base64() }),
  priv_key: z.object({ type: z.string(), value: z.base64() }),
})

/** @throws BatonError CONFIG_INVALID */
export function readValidatorKey(file: KeyFile): ValidatorKey {
  if (!file.exists()) {
    const remedy =
      'start another node of the cluster that has it, or run baton cometbft adopt. In a cluster with shares, copy it there from your backup'
    throw new BatonError('CONFIG_INVALID', `there is no key of the validator at ${file.path}`, { remedy })
  }
  return validatorKeyOf(file.read(), file.path)
}

/** @throws BatonError CONFIG_INVALID */
export function validatorKeyOf(text: string, file: string): ValidatorKey {
  const refuse = (why: string) => new BatonError('CONFIG_INVALID', `${file} is no key of a CometBFT validator: ${why}`)
  const read = parseJson(keySchema, text, 'CONFIG_INVALID', file)
  if (!read.ok) throw refuse('it needs pub_key and priv_key, each with type and value')
  const { pub_key, priv_key } = read.value
  if (priv_key.type !== 'tendermint/PrivKeyEd25519') throw unsupportedKey(file, priv_key.type)
  const bytes = Buffer.from(priv_key.value, 'base64')
  const publicKey = Buffer.from(pub_key.value, 'base64')
  if (bytes.length !== 2 * SEED_BYTES || !bytes.subarray(SEED_BYTES).equals(publicKey)) {
    throw refuse('the private key does not fit the public one')
  }
  const seed = bytes.subarray(0, SEED_BYTES)
  // Node does not compare the two halves, and would make signatures that nobody accepts.
  if (!publicKeyOf(seed).equals(publicKey)) {
    throw new BatonError('CONFIG_INVALID', `${file} is damaged: its private key does not fit the public one`, {
      remedy: 'use another copy of the key',
    })
  }
  return {
    ...validatorOf(publicKey),
    sign: signerOf(seed),
    verify: (message, signature) => isSignedBy(signature, message, publicKey),
  }
}

/** @throws BatonError CONFIG_INVALID if `engine.publicKey` is set, and the key file has another key */
export function checkConfiguredKey({ publicKey, keyFile }: CometbftConfig, key: Validator | null): void {
  if (publicKey === undefined || key === null || Buffer.compare(publicKey, key.publicKey) === 0) return
  throw new BatonError(
    'CONFIG_INVALID',
    `${keyFile} is the key of ${key.address}, and engine.publicKey that of ${addressOf(publicKey)}`,
    {
      remedy: 'remove the file, or correct the setting',
    },
  )
}

export function validatorOf(publicKey: Uint8Array): Validator {
  return { publicKey, address: addressOf(publicKey) }
}

export function signerOf(seed: Buffer): (message: Uint8Array) => Uint8Array {
  const key = privateKeyOf(seed)
  return (message) => sign(null, message, key)
}

export function isSignedBy(signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): boolean {
  const x = Buffer.from(publicKey).toString('base64url')
  return verify(null, message, createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' }), signature)
}

export function unsupportedKey(source: string, type: string): BatonError {
  return new BatonError('CONFIG_INVALID', `${source} has a key of type ${type}: such keys are not supported`, {
    why: 'Baton signs only with keys of type Ed25519',
    remedy: 'keep this validator with its present signer',
  })
}

/** The text of a key file with a new random key, for places where CometBFT needs a key that is not the validator's. */
export function standInKey(): string {
  const { x, d } = generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' })
  const [publicKey, seed] = [Buffer.from(x!, 'base64url'), Buffer.from(d!, 'base64url')]
  const file = {
    address: addressOf(publicKey),
    pub_key: { type: 'tendermint/PubKeyEd25519', value: publicKey.toString('base64') },
    priv_key: { type: 'tendermint/PrivKeyEd25519', value: Buffer.concat([seed, publicKey]).toString('base64') },
  }
  return `${JSON.stringify(file, null, 2)}\n`
}

export function publicKeyOf(seed: Buffer): Buffer {
  return Buffer.from(privateKeyOf(seed).export({ format: 'jwk' }).x!, 'base64url')
}

function privateKeyOf(seed: Buffer) {
  return createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, seed]), format: 'der', type: 'pkcs8' })
}

export function addressOf(publicKey: Uint8Array): string {
  return createHash('sha256').update(publicKey).digest().subarray(0, ADDRESS_BYTES).toString('hex').toUpperCase()
}
