/** Reads a validator's whole key from the key file of another signer: CometBFT, Horcrux or tmkms. */
import { createPrivateKey } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import { readAs } from './home.ts'
import { validatorKeyOf } from './key.ts'

const SEED_BYTES = 32
/** The lengths of an expanded key of tmkms: the hash of a seed, alone or with the public key. */
const EXPANDED_BYTES = [64, 96]
/** The bytes that precede the seed in the PKCS #8 encoding of an Ed25519 key. */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex')
const BASE64 = /^[A-Za-z0-9+/]+={0,2}$/
/** Matches the secret field of a Horcrux shard, under its name in Horcrux 3 and in earlier versions. */
const HORCRUX_SHARD = /"(?:privateShard|secret_share)"/
const USE_BACKUP = 'name the backup of priv_validator_key.json from which it was made'

/**
 * Reads a `priv_validator_key.json`, which Horcrux also uses in single-signer mode, or a softsign key of tmkms.
 * @returns the key as the text of a `priv_validator_key.json`
 * @throws BatonError CONFIG_INVALID
 */
export function wholeKeyIn(file: string): string {
  const text = readAs(file, (read) => read)
  const refuse = (why: string, remedy: string) => new BatonError('CONFIG_INVALID', `${file} ${why}`, { remedy })
  if (HORCRUX_SHARD.test(text)) throw refuse('is one shard of Horcrux, and not the key of the validator', USE_BACKUP)
  if (BASE64.test(text.trim())) {
    const bytes = Buffer.from(text, 'base64')
    if (bytes.length === SEED_BYTES) return keyText(bytes)
    if (EXPANDED_BYTES.includes(bytes.length)) throw refuse('is an expanded key, which has lost its seed', USE_BACKUP)
    throw refuse(`has ${bytes.length} bytes, and a key of tmkms has ${SEED_BYTES}`, 'name the file of softsign.path')
  }
  const key = validatorKeyOf(text, file)
  const seed = Buffer.from(JSON.parse(text).priv_key.value, 'base64').subarray(0, SEED_BYTES)
  if (publicKeyOf(seed).equals(key.publicKey)) return text
  throw refuse('is damaged: its private key does not fit the public one', 'name another copy of the key')
}

function keyText(seed: Buffer): string {
  const publicKey = publicKeyOf(seed)
  const pair = {
    pub_key: { type: 'tendermint/PubKeyEd25519', value: publicKey.toString('base64') },
    priv_key: { type: 'tendermint/PrivKeyEd25519', value: Buffer.concat([seed, publicKey]).toString('base64') },
  }
  const { address } = validatorKeyOf(JSON.stringify(pair), 'a converted key')
  return `${JSON.stringify({ address, ...pair }, null, 2)}\n`
}

function publicKeyOf(seed: Buffer): Buffer {
  const key = createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, seed]), format: 'der', type: 'pkcs8' })
  return Buffer.from(key.export({ format: 'jwk' }).x!, 'base64url')
}
