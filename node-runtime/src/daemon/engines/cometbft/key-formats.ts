/** Reads a validator's whole or public key from the file of another signer: CometBFT, Horcrux or tmkms. */
import { BatonError } from '@baton/shared/base/errors'
import * as z from 'zod'
import { readAs } from './home.ts'
import { publicKeyOf, SEED_BYTES, unsupportedKey, validatorKeyOf } from './key.ts'

/** The lengths of an expanded key of tmkms: the hash of a seed, alone or with the public key. */
const EXPANDED_BYTES = [64, 96]
const BASE64 = /^[A-Za-z0-9+/]+={0,2}$/
/** Matches the secret field of a Horcrux shard, under its name in Horcrux 3 and in earlier versions. */
export const HORCRUX_SHARD = /"(?:privateShard|secret_share)"/
const USE_BACKUP = 'name the backup of priv_validator_key.json from which it was made'

/**
 * Reads a `priv_validator_key.json`, which Horcrux also uses in single-signer mode, or a softsign key of tmkms.
 * @returns the key as the text of a `priv_validator_key.json`
 * @throws BatonError CONFIG_INVALID
 */
export function wholeKeyIn(file: string): string {
  const text = readAs(file, (read) => read)
  const refuse = (why: string, remedy: string) => new BatonError('CONFIG_INVALID', `${file} ${why}`, { remedy })
  if (HORCRUX_SHARD.test(text))
    throw refuse(
      'is one shard of Horcrux, and not the key of the validator',
      `${USE_BACKUP}, or move with the shards: see docs/validator/remote-signers.md`,
    )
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

const typedKey = z.union([
  z.object({ type: z.string(), value: z.base64() }),
  z.object({ '@type': z.string(), key: z.base64() }).transform((sdk) => ({ type: sdk['@type'], value: sdk.key })),
])
const publicKeySchema = z.union([typedKey, z.object({ pub_key: typedKey }).transform(({ pub_key }) => pub_key)])
/** What precedes an Ed25519 key in a shard: in protobuf, and in the Amino of old shards. */
const SHARD_KEY_PREFIXES = ['0a20', '1624de6420']

/**
 * Reads only the public key: from a key file, a shard of Horcrux, or what a daemon's `show-validator` has printed.
 * @throws BatonError CONFIG_INVALID
 */
export function publicKeyIn(file: string): Uint8Array {
  const text = readAs(file, (read) => read)
  if (HORCRUX_SHARD.test(text)) return shardPublicKey(text, file)
  if (BASE64.test(text.trim())) {
    throw new BatonError('CONFIG_INVALID', `${file} does not say whether it is a public or a private key`, {
      remedy: "name a file with the JSON that the daemon's show-validator prints",
    })
  }
  return parsePublicKey(jsonOrNull(text), file)
}

/** @throws BatonError CONFIG_INVALID */
export function parsePublicKey(json: unknown, source: string): Uint8Array {
  const { type, value = '' } = publicKeySchema.safeParse(json).data ?? {}
  if (type !== undefined && !/ed25519/i.test(type)) throw unsupportedKey(source, type)
  const bytes = Buffer.from(value, 'base64')
  if (bytes.length === SEED_BYTES && !/priv/i.test(type!)) return bytes
  throw new BatonError('CONFIG_INVALID', `${source} has no public key of a validator`, {
    remedy: "name a file with the JSON that the daemon's show-validator prints",
  })
}

/** @throws BatonError CONFIG_INVALID */
export function shardPublicKey(text: string, file: string): Uint8Array {
  const shard = z
    .object({ pubKey: z.base64().optional(), pub_key: z.base64().optional() })
    .safeParse(jsonOrNull(text)).data
  const bytes = Buffer.from(shard?.pubKey ?? shard?.pub_key ?? '', 'base64')
  if (SHARD_KEY_PREFIXES.includes(bytes.subarray(0, -SEED_BYTES).toString('hex'))) return bytes.subarray(-SEED_BYTES)
  throw new BatonError('CONFIG_INVALID', `${file} is no shard of an Ed25519 key, or is damaged`, {
    remedy: 'name CHAIN_shard.json of one cosigner',
  })
}

/** The message of a syntax error would quote the text, which may be secret. */
function jsonOrNull(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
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
