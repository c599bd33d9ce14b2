/** Encrypts the text of a key file with a passphrase (scrypt, AES-256-GCM). */
import { createCipheriv, createDecipheriv, randomBytes, scryptSync } from 'node:crypto'
import { fromBase64Url, toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import * as z from 'zod'

/** The scrypt parameters. Each guess of a passphrase costs 128 × N × r bytes of memory, and the time to fill them. */
export interface ScryptCost {
  readonly N: number
  readonly r: number
  readonly p: number
}

const MEMORY_BYTES = 256 * 1024 * 1024
const bytes = (length: number) => z.string().refine((text) => fromBase64Url(text)?.length === length)

/** @param most the highest scrypt parameters to accept, so that a crafted file cannot exhaust the host's memory */
export function envelopeSchema(most: ScryptCost) {
  return z.object({
    kdf: z.object({
      name: z.literal('scrypt'),
      n: z.int().min(2).max(most.N),
      r: z.int().min(1).max(most.r),
      p: z.int().min(1).max(most.p),
      salt: bytes(16),
    }),
    cipher: z.object({ name: z.literal('aes-256-gcm'), iv: bytes(12), tag: bytes(16) }),
  })
}

export type Envelope = z.infer<ReturnType<typeof envelopeSchema>>

/** @param associatedData text that is stored unencrypted beside the ciphertext, and is authenticated with it */
export function seal(
  text: string,
  passphrase: string,
  cost: ScryptCost,
  associatedData = '',
): Envelope & { readonly sealed: string } {
  const salt = randomBytes(16)
  const iv = randomBytes(12)
  const cipher = createCipheriv('aes-256-gcm', derive(passphrase, salt, cost), iv)
  cipher.setAAD(toUtf8(associatedData))
  const sealed = Buffer.concat([cipher.update(text, 'utf8'), cipher.final()])
  return {
    kdf: { name: 'scrypt', n: cost.N, r: cost.r, p: cost.p, salt: toBase64Url(salt) },
    cipher: { name: 'aes-256-gcm', iv: toBase64Url(iv), tag: toBase64Url(cipher.getAuthTag()) },
    sealed: toBase64Url(sealed),
  }
}

/** @throws Error if the passphrase is wrong, or the stored data was modified */
export function unseal({ kdf, cipher }: Envelope, sealed: string, passphrase: string, associatedData = ''): string {
  const key = derive(passphrase, fromBase64Url(kdf.salt)!, { N: kdf.n, r: kdf.r, p: kdf.p })
  const decipher = createDecipheriv('aes-256-gcm', key, fromBase64Url(cipher.iv)!)
  decipher.setAAD(toUtf8(associatedData))
  decipher.setAuthTag(fromBase64Url(cipher.tag)!)
  return Buffer.concat([decipher.update(fromBase64Url(sealed) ?? Buffer.alloc(0)), decipher.final()]).toString('utf8')
}

/** Normalizes the passphrase (NFKC), so that the same characters typed on another keyboard give the same key. */
function derive(passphrase: string, salt: Uint8Array, cost: ScryptCost): Buffer {
  return scryptSync(passphrase.normalize('NFKC'), salt, 32, { ...cost, maxmem: MEMORY_BYTES })
}
