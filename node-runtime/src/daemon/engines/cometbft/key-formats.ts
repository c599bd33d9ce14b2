/** Reads a validator's whole key from the key file of another signer: CometBFT, Horcrux or tmkms. */
import { BatonError } from '@baton/shared/base/errors'
import { readAs } from './home.ts'
import { publicKeyOf, SEED_BYTES, validatorKeyOf } from './key.ts'

/** The lengths of an expanded key of tmkms: the hash of a seed, alone or with the public key. */
const EXPANDED_BYTES = [64, 96]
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
  // Called for its checks.
  validatorKeyOf(text, file)
  return text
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
