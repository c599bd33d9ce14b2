import { createHash } from 'node:crypto'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'

test('the hash of several parts is the hash of their concatenation, short or long', async () => {
  const part = fc.oneof(
    fc.uint8Array({ maxLength: 40 }),
    fc.nat(5_000).map((length) => new Uint8Array(length).fill(7)),
  )
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 4 }), (parts) => {
      expect(sha256(...parts)).toBe(createHash('sha256').update(Buffer.concat(parts)).digest('hex'))
    }),
    { seed: seedOr(1) },
  )
})

test('it is SHA-256', () => {
  expect(sha256(Buffer.from('abc'))).toBe('ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad')
})

test.each([0, 64, 4_095, 4_096])('a hash of %i bytes can be written over them, and changes nothing else', (length) => {
  const bytes = Uint8Array.from({ length: 5_000 }, (_, at) => at)
  const [prefix, content, expected] = [Uint8Array.of(1), bytes.subarray(0, length), bytes.slice()]
  expected.set(createHash('sha256').update(prefix).update(content).digest(), 32)
  sha256.into!(bytes, 32, prefix, content)
  expect(bytes).toEqual(expected)
})
