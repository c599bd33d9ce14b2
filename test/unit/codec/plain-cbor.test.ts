/** Nodes of earlier versions use `cborg` alone. If the fast path differed from it in one byte or one refusal, the chain would fork. */
import { decodeAny, decodeCanonical, encodeAny, encodeCanonical } from '@baton/shared/base/codec/cbor'
import { decodePlain, encodePlain } from '@baton/shared/base/codec/plain-cbor'
import { fromHex, toHex } from '@baton/shared/base/crypto/bytes'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'

const RUNS = times(20_000, 2_000)
const BOUNDS = [0, 23, 24, 255, 256, 65_535, 65_536, 2 ** 32 - 1, 2 ** 32, Number.MAX_SAFE_INTEGER - 1]
const HARD_TEXT = ['', '__proto__', 'constructor', '10', '9', '\ufeffa', 'a\ufeff', '\ufffd', 'a\ud800', '银行', '😀']
const text = fc.oneof(
  fc.string({ maxLength: 300, size: 'medium' }),
  fc.string({ unit: 'binary' }),
  fc.constantFrom(...HARD_TEXT),
)
const value = fc.letrec((tie) => ({
  any: fc.oneof(
    { depthSize: 'small' },
    fc.constantFrom(...BOUNDS.flatMap((bound) => [bound, bound + 1, -bound, -1 - bound])),
    fc.maxSafeInteger(),
    text,
    fc.constantFrom(null, true, false),
    fc.uint8Array({ size: 'medium' }),
    fc.array(tie('any'), { maxLength: 5 }),
    fc.dictionary(text, tie('any'), { maxKeys: 3 }),
  ),
})).any

function outcome(encode: (value: unknown) => Uint8Array, sample: unknown): string {
  try {
    return toHex(encode(sample))
  } catch (error) {
    return String(error)
  }
}

function expectSameDecoding(bytes: Uint8Array, values = 1_000): void {
  expect(decodeCanonical(bytes, values)).toEqual(decodeAny(bytes, values))
}

test('the fast path takes what messages consist of', () => {
  const message = [3, -1, 'c1', '银行', 2 ** 40, null, true, new Uint8Array(2_000), [{ version: 2, previous: 'a' }]]
  expect(encodePlain(message)).toEqual(encodeAny(message))
  expect(decodePlain(encodeAny(message), 100)).toEqual(message)
})

test('[LE35] no text or number makes an entry of the state take the slow path', () => {
  const rare = ['\ufffd', 'a\ufeff', Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER]
  expect(decodePlain(encodeAny(rare), 100)).toEqual(rare)
})

test('every value has the same encoding, or the same error, with and without the fast path', async () => {
  const strange = fc.anything({ withBigInt: true, withTypedArray: true, withSparseArray: true, key: text })
  await fc.assert(
    fc.property(fc.oneof(value, value, strange), (sample) => {
      expect(outcome(encodeCanonical, sample)).toBe(outcome(encodeAny, sample))
    }),
    { seed: seedOr(16), numRuns: RUNS },
  )
  const circular: unknown[] = []
  circular.push(circular, circular)
  for (const sample of [circular, new Map([['a', 1]]), new Date(0)]) {
    expect(outcome(encodeCanonical, sample)).toBe(outcome(encodeAny, sample))
  }
})

test('whole, changed and cut encodings give the same value or the same refusal with and without the fast path', async () => {
  await fc.assert(
    fc.property(value, fc.nat(), fc.nat(255), fc.nat(12), (sample, place, byte, values) => {
      const bytes = encodeAny(sample)
      const at = place % bytes.length
      expectSameDecoding(bytes)
      expectSameDecoding(bytes, values)
      expectSameDecoding(bytes.with(at, byte))
      expectSameDecoding(bytes.subarray(0, at))
    }),
    { seed: seedOr(16), numRuns: RUNS },
  )
})

test.each([
  ['a number that is too long', '1817'],
  ['a length that is too long', '580100'],
  ['an unsafe integer', '1b0020000000000000'],
  ['an unsafe negative integer', '3b001fffffffffffff'],
  ['keys out of order', 'a2616201616101'],
  ['a longer key first', 'a262616101616201'],
  ['a key twice', 'a260016001'],
  ['a number as key', 'a10101'],
  ['a byte order mark', '64efbbbf61'],
  ['a byte order mark in a key', 'a164efbbbf6101'],
  ['a byte order mark in a list in a map', 'a161618164efbbbf61'],
  ['a surrogate', '63eda080'],
  ['an overlong character', '62c080'],
  ['a tag', 'c100'],
  ['bytes after the end', '0000'],
])('both refuse %s', (_, hex) => {
  expect(decodeCanonical(fromHex(hex)!).ok).toBe(false)
  expectSameDecoding(fromHex(hex)!)
})
