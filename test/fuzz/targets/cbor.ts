/** Canonical CBOR: the fast path and the reader of heads against `cborg`. */
import assert from 'node:assert/strict'
import { decodeAny, decodeCanonical, encodeAny, encodeCanonical } from '@baton/shared/base/codec/cbor'
import { byteStrings, firstValues } from '@baton/shared/base/codec/cbor-head'
import { LIMITS } from '@baton/shared/base/limits'
import { goldenBytes, plainBytes } from '../target.ts'

export const WORDS = ['__proto__', 'constructor', 'toString', '\ufeff', '\ufffd']

export function seeds() {
  const values = [{ a: -1, bb: [true, null], é: 'ü' }, [Uint8Array.of(1), new Uint8Array(70)], 2 ** 53 - 1, 'text']
  return [...values.map(encodeCanonical), ...goldenBytes('log-entries')]
}

export function check(input: Buffer): void {
  const bytes = plainBytes(input)
  for (const values of [3, LIMITS.cborValues]) {
    const [fast, slow] = [decodeCanonical(bytes, values), decodeAny(bytes, values)]
    assert.equal(fast.ok, slow.ok)
    if (!fast.ok || !slow.ok) continue
    assert.deepEqual(encodeCanonical(fast.value), bytes)
    assert.deepEqual(encodeAny(fast.value), bytes)
    assert.ok(firstValues(bytes, values + 1).length <= values)
  }
  const strings = byteStrings(bytes, 100)
  if (strings !== null && strings.count <= 100) assert.deepEqual(encodeCanonical(strings.members), bytes)
}
