/**
 * Owner keys on disk (ID1): a JSON file with the PKCS#8 document, encrypted with a passphrase (scrypt, AES-256-GCM). The public key is readable, and
 * authenticated by the cipher. Plain PEM or JWK files, as `network init` writes them, are accepted too.
 */
import { exportPrivatePem, importPrivateJwk, importPrivatePem, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import * as z from 'zod'
import { envelopeSchema, seal, unseal } from './sealed-text.ts'

/** Each guess of a passphrase costs 128 MiB and about half a second. */
const COST = { N: 2 ** 17, r: 8, p: 1 } as const

export const SEALED_FORMAT = 'baton-owner-key/1'

const sealedSchema = envelopeSchema(COST).extend({
  format: z.literal(SEALED_FORMAT),
  publicKey: z.string(),
  pkcs8: z.string().max(1_024),
})
type Sealed = z.infer<typeof sealedSchema>

/** The text of an owner key file. */
export async function sealOwnerKey(pair: KeyPair, passphrase: string): Promise<string> {
  const { kdf, cipher, sealed: pkcs8 } = seal(await exportPrivatePem(pair), passphrase, COST, pair.publicKey)
  const sealed: Sealed = { format: SEALED_FORMAT, publicKey: pair.publicKey, kdf, cipher, pkcs8 }
  return `${JSON.stringify(sealed, null, 2)}\n`
}

/**
 * Reads the key from the text of a file. `passphrase` is called only when the key is encrypted. If it returns several, each is tried.
 * @throws BatonError PASSPHRASE_WRONG, IDENTITY_INVALID
 */
export async function openOwnerKey(
  file: string,
  text: string,
  passphrase: () => Promise<string | readonly string[]>,
): Promise<KeyPair> {
  const sealed = readSealed(file, text)
  if (sealed !== null) return unsealWithAny(file, sealed, [await passphrase()].flat())
  const read = text.includes('-----BEGIN') ? await importPrivatePem(text) : await importPrivateJwk(text)
  if (read.ok) return read.value
  throw unusable(file, read.why)
}

async function unsealWithAny(file: string, sealed: Sealed, passphrases: readonly string[]): Promise<KeyPair> {
  const [first, ...others] = passphrases
  try {
    return await keyIn(file, sealed, first!)
  } catch (error) {
    if (others.length === 0 || !(error instanceof BatonError) || error.code !== 'PASSPHRASE_WRONG') throw error
    return unsealWithAny(file, sealed, others)
  }
}

async function keyIn(file: string, sealed: Sealed, passphrase: string): Promise<KeyPair> {
  const { publicKey, pkcs8 } = sealed
  let pem: string
  try {
    pem = unseal(sealed, pkcs8, passphrase, publicKey)
  } catch (error) {
    throw new BatonError('PASSPHRASE_WRONG', `the passphrase does not open the owner key ${file}`, {
      why: 'the key was encrypted with another passphrase, or its file was changed',
      details: { file, publicKey },
      cause: error,
    })
  }
  const pair = await importPrivatePem(pem)
  if (!pair.ok) throw unusable(file, pair.why)
  return pair.value
}

function readSealed(file: string, text: string): Sealed | null {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    return null
  }
  if (typeof value !== 'object' || value === null || !('format' in value)) return null
  const sealed = sealedSchema.safeParse(value)
  if (!sealed.success) throw unusable(file, 'it is not an owner key file, or it is damaged')
  return sealed.data
}

function unusable(file: string, why: string): BatonError {
  return new BatonError('IDENTITY_INVALID', `the owner key ${file} cannot be used: ${why}`, {
    remedy: 'restore it from a backup, or create a new key: baton key create --passphrase --out FILE',
    details: { file },
  })
}
