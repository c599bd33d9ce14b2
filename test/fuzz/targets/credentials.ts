/** What a verifier reads before it has checked a signature: a credential, a DID, and the values of its records. */
import assert from 'node:assert/strict'
import { BatonError } from '@baton/shared/base/errors'
import { payloadOf, readCredential, statusIn } from '../../../node-runtime/src/client/did/credential-jwt.ts'
import { didValueIn, documentOf, jwkOf } from '../../../node-runtime/src/client/did/document.ts'
import { identifierIn, readIdentifier } from '../../../node-runtime/src/client/did/identifier.ts'
import { emptyList, listIn, withSet, writeList } from '../../../node-runtime/src/client/did/status-list.ts'
import { OWNER_C1 } from '../../support/samples/fixed-network.ts'

const DID = 'did:baton:trade:c1:acme'
const HEADER = Buffer.from(JSON.stringify({ alg: 'EdDSA', typ: 'vc+jwt', kid: '#key' })).toString('base64url')
const asJwt = (payload: Buffer) => `${HEADER}.${payload.toString('base64url')}.AAAA`

export function seeds() {
  const claims = { type: 'Letter', credentialSubject: { id: DID }, validUntil: '2030-01-01T00:00:00Z' }
  const payload = JSON.stringify(payloadOf(readIdentifier(DID), 7, claims, 0))
  const keys = JSON.stringify({ keys: [OWNER_C1.publicKey] })
  const texts = [payload, asJwt(Buffer.from(payload)), DID, keys, writeList(withSet(emptyList(), 7))]
  return texts.map((text) => Buffer.from(text))
}

export function check(input: Buffer): void {
  const text = input.toString()
  for (const jwt of [text, asJwt(input)]) {
    try {
      statusIn(readCredential(jwt))
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'CREDENTIAL_REFUSED') throw error
    }
  }
  const id = identifierIn(text)
  if (id !== null) assert.equal(`did:baton:${id.network}:${id.record.replace('.did/', ':')}`, text)
  const value = didValueIn(text)
  if (value !== null && 'keys' in value) {
    assert.deepEqual(
      documentOf(DID, value).verificationMethod.map((one) => jwkOf(one).x),
      [...new Set(value.keys)],
    )
  }
  const bits = listIn(text)
  if (bits !== null) assert.deepEqual(listIn(writeList(bits)), bits)
}
