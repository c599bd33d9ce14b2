import { decodeCanonical, encodeCanonical } from '@baton/shared/base/codec/cbor'
import { byteStrings, hasMoreValues } from '@baton/shared/base/codec/cbor-head'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { mutateBytes, mutations } from '../../support/spoiling/mutations.ts'

const leaf = fc.oneof(
  fc.maxSafeInteger(),
  fc.string({ maxLength: 300 }),
  fc.uint8Array(),
  fc.boolean(),
  fc.constant(null),
)
const plain = fc.letrec((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    leaf,
    fc.array(tie('value'), { maxLength: 30 }),
    fc.dictionary(fc.string(), tie('value')),
  ),
})).value

function valuesIn(value: unknown): number {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return 1
  const members = Array.isArray(value) ? value : Object.entries(value).flat()
  return members.reduce((sum: number, member) => sum + valuesIn(member), 1)
}

test('[LE1] values are counted while an encoding is decoded, and one too many is refused', async () => {
  const property = fc.property(plain, (value) => {
    const bytes = encodeCanonical(value)
    const values = valuesIn(value)
    expect(hasMoreValues(bytes, values)).toBe(false)
    expect(hasMoreValues(bytes, values - 1)).toBe(bytes.length >= values)
    expect(decodeCanonical(bytes, values)).toEqual({ ok: true, value })
    expect(decodeCanonical(bytes, values - 1)).toEqual({ ok: false, why: `more than ${values - 1} values` })
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: 200 })
})

test('[LE1] decoding stops reading at the allowed number of values', () => {
  const bytes = new Uint8Array(LIMITS.transactionBytes)
  // The encoding consists of small numbers, each of which is one value.
  const heads = new Proxy(bytes, {
    get: (target, key) => {
      if (typeof key === 'string' && Number(key) > LIMITS.transactionValues) throw new Error(`byte ${key} was read`)
      return Reflect.get(target, key, target)
    },
  })
  expect(hasMoreValues(heads, LIMITS.transactionValues)).toBe(true)
  const decoded = decodeSigned(sha256, bytes)
  expect(decoded).toMatchObject({ ok: false, why: `more than ${LIMITS.transactionValues} values` })
})

test('[API4] byte strings are read from an array exactly when the whole encoding is canonical', async () => {
  const property = fc.property(
    fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 40 }),
    mutations,
    (list, changes) => {
      const bytes = encodeCanonical(list)
      expect(byteStrings(bytes, 40)).toEqual({ count: list.length, members: list })
      if (list.length > 0) expect(byteStrings(bytes, list.length - 1)).toEqual({ count: list.length, members: [] })
      const spoilt = mutateBytes(bytes, changes)
      const decoded = decodeCanonical(spoilt)
      const isList =
        decoded.ok && Array.isArray(decoded.value) && decoded.value.every((each) => each instanceof Uint8Array)
      const members = byteStrings(spoilt, Number.MAX_SAFE_INTEGER)?.members ?? null
      expect(members).toEqual(isList ? (decoded as { value: unknown }).value : null)
    },
  )
  await fc.assert(property, { seed: seedOr(1), numRuns: 500 })
})
