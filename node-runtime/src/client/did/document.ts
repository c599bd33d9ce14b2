/** What the record of a DID holds, and the DID document that follows from it. */
import { fromBase64Url, toBase64Url } from '@baton/shared/base/crypto/bytes'
import { publicKey } from '@baton/shared/base/id-schemas'
import type { PublicKey } from '@baton/shared/base/ids'
import { base58 } from '@scure/base'
import * as z from 'zod'
import { wrongField } from '../../platform/text/check-input.ts'
import { jsonIn } from '../../platform/text/json-in.ts'

export const KEYS_MAX = 16
const CONTEXT = 'https://www.w3.org/ns/did/v1'
const KEY_CONTEXTS = {
  Multikey: 'https://w3id.org/security/multikey/v1',
  JsonWebKey: 'https://w3id.org/security/jwk/v1',
}
/** The multicodec of an Ed25519 public key. */
const ED25519 = [0xed, 0x01]

export type DidValue = { readonly keys: readonly PublicKey[] } | { readonly deactivated: true }

/** Types, and not interfaces with `readonly`, so that they fit those of `did-resolver`. */
export type VerificationMethod = { id: string; type: 'Multikey'; controller: string; publicKeyMultibase: string }

export type JwkMethod = { id: string; type: 'JsonWebKey'; controller: string; publicKeyJwk: Jwk }

export type Jwk = { kty: 'OKP'; crv: 'Ed25519'; x: PublicKey }

/** VC-JOSE demands `JsonWebKey`, which `did-jwt` does not know. */
export type KeyFormat = 'Multikey' | 'JsonWebKey'

export type DidDocument<Format extends KeyFormat = 'Multikey'> = {
  '@context': string[]
  id: string
  verificationMethod: (Format extends 'JsonWebKey' ? JwkMethod : VerificationMethod)[]
  authentication: string[]
  assertionMethod: string[]
}

const valueSchema = z.union([
  z.object({ deactivated: z.literal(true) }),
  z.strictObject({ keys: z.array(publicKey).min(1).max(KEYS_MAX) }),
])

/** Null for a value that the method does not define. */
export function didValueIn(text: string): DidValue | null {
  return valueSchema.safeParse(jsonIn(text)).data ?? null
}

/** Without keys for a DID that is deactivated: some verifiers do not look at the metadata. */
export function documentOf(did: string, value: DidValue): DidDocument {
  const verificationMethod = [...new Set('keys' in value ? value.keys : [])].map((key) => methodOf(did, key))
  const ids = verificationMethod.map(({ id }) => id)
  return {
    '@context': [CONTEXT, KEY_CONTEXTS.Multikey],
    id: did,
    verificationMethod,
    authentication: ids,
    assertionMethod: [...ids],
  }
}

/** The methods keep their ids, so the `kid` of a credential fits both formats. */
export function withJwks(document: DidDocument): DidDocument<'JsonWebKey'> {
  const verificationMethod = document.verificationMethod.map(
    (method): JwkMethod => ({
      id: method.id,
      type: 'JsonWebKey',
      controller: method.controller,
      publicKeyJwk: jwkOf(method),
    }),
  )
  return { ...document, '@context': [CONTEXT, KEY_CONTEXTS.JsonWebKey], verificationMethod }
}

/** A key has the same id in every version. */
export function methodOf(did: string, key: PublicKey): VerificationMethod {
  const publicKeyMultibase = `z${base58.encode(Uint8Array.from([...ED25519, ...fromBase64Url(key)!]))}`
  return { id: `${did}#${publicKeyMultibase}`, type: 'Multikey', controller: did, publicKeyMultibase }
}

/** The key of a verification method as a JWK, such as `jose` takes. `x` is its public key in Baton. @throws BatonError BAD_REQUEST */
export function jwkOf(method: { readonly publicKeyMultibase?: string }): Jwk {
  const text = method?.publicKeyMultibase ?? ''
  const bytes = /^z6Mk[1-9A-HJ-NP-Za-km-z]{44}$/.test(text) ? base58.decode(text.slice(1)) : null
  if (bytes === null || ED25519.some((byte, index) => bytes[index] !== byte)) {
    throw wrongField('method.publicKeyMultibase', 'must be an Ed25519 Multikey')
  }
  return { kty: 'OKP', crv: 'Ed25519', x: toBase64Url(bytes.subarray(ED25519.length)) as PublicKey }
}
