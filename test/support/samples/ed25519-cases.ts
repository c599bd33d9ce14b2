/** Test cases of ID6 that Node and workerd both run over the same vectors (`ed25519.json`). */
import { fromHex, toBase64Url } from '@baton/shared/base/crypto/bytes'
import { signEd25519, verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import type { SignedMessage } from '@baton/shared/base/crypto/signing'
import { pointProblem, signatureProblem } from '@baton/shared/base/crypto/strict-ed25519'
import type { PublicKey } from '@baton/shared/base/ids'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import vectors from '../../golden/ed25519.json' with { type: 'json' }
import { NODE } from './fixed-network.ts'

export const SIGNATURE_VECTORS = vectors.signatures

export function bytesOf(hex: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(fromHex(hex) ?? [])
}

/** Every verifier gets the same random signatures: whole, with one changed bit, or with a hard point as key or as R. */
export async function expectOnlyWholeSignatures(verify: (signed: SignedMessage) => Promise<boolean>): Promise<void> {
  const point = fc.constantFrom(...vectors.points.map(({ hex }) => bytesOf(hex)))
  const property = fc.property(fc.uint8Array(), fc.nat(511), point, async (message, bit, hard) => {
    const signature = await signEd25519(NODE.privateKey, message)
    const whole = { key: NODE.publicKey, message, signature }
    const flipped = signature.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte))
    const samples = [
      whole,
      { ...whole, signature: flipped },
      { ...whole, signature: Uint8Array.of(...hard, ...signature.subarray(32)) },
      { key: toBase64Url(hard) as PublicKey, message, signature: Uint8Array.of(...hard, ...new Uint8Array(32)) },
    ]
    expect(await Promise.all(samples.map(verify))).toEqual([true, false, false, false])
  })
  await fc.assert(property, { seed: seedOr(6), numRuns: 200 })
}

export function registerStrictnessCases(): void {
  test('[ID6] accepts random signatures only when they are whole', async () => {
    await expectOnlyWholeSignatures(({ key, message, signature }) => verifyEd25519(key, message, signature))
  })

  test.each(vectors.points)('[ID6] classifies the point: $name', ({ hex, problem }) => {
    expect(pointProblem(bytesOf(hex))).toBe(problem)
  })

  test.each(vectors.signatures)(
    '[ID6] classifies the signature: $name',
    async ({ key, message, signature, problem, valid }) => {
      expect(signatureProblem(bytesOf(signature))).toBe(problem)
      const publicKey = toBase64Url(bytesOf(key)) as PublicKey
      expect(await verifyEd25519(publicKey, bytesOf(message), bytesOf(signature))).toBe(valid)
    },
  )
}
