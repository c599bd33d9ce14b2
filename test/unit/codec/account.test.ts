import { formatAccount, parseAccount } from '@baton/shared/base/codec/account'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import type { PublicKey } from '@baton/shared/base/ids'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { readActions } from '../../../node-runtime/src/client/action.ts'
import { seedOr } from '../../checks/seed.ts'

/** The public key of test 1 in RFC 8032. */
const KEY = '11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo' as PublicKey
const WRITTEN = 'baton16adfsqvzky9t042tlmfujeq88g8wzuhnm2nzxfd0qgdx3ac82ydq9564kl'
const keys = fc.uint8Array({ minLength: 32, maxLength: 32 }).map((bytes) => toBase64Url(bytes) as PublicKey)

test('an account is read in its written form, in capitals, in groups, and as a public key', () => {
  expect(formatAccount(KEY)).toBe(WRITTEN)
  for (const text of [WRITTEN, WRITTEN.toUpperCase(), WRITTEN.replace(/.{4}/g, '$& '), KEY]) {
    expect(parseAccount(text)).toEqual({ ok: true, value: KEY })
  }
})

test('no account survives a wrong, missing, added or swapped character, or a cut', async () => {
  const place = fc.integer({ min: 0, max: 62 })
  const character = fc.constantFrom(...'abcdefghijklmnopqrstuvwxyz0123456789')
  await fc.assert(
    fc.property(keys, place, character, (key, at, typed) => {
      const text = formatAccount(key)
      expect(parseAccount(text)).toEqual({ ok: true, value: key })
      const [before, after] = [text.slice(0, at), text.slice(at + 1)]
      const swapped = before + after[0] + text[at] + after.slice(1)
      for (const mistyped of [before + typed + after, before + after, before + typed + text.slice(at), swapped]) {
        expect(parseAccount(mistyped).ok).toBe(mistyped === text)
      }
      for (const length of [at, 43]) expect(parseAccount(text.slice(0, length)).ok).toBe(false)
    }),
    { numRuns: 300, seed: seedOr(29) },
  )
})

test.each([
  [WRITTEN.replace('16a', '16c'), 'its checksum does not match'],
  [WRITTEN.slice(0, -1), 'it has 63 characters instead of 64'],
  [WRITTEN.replace('16a', '1ba'), 'character 7 cannot be "b"'],
  [`${WRITTEN}\u200B`, 'character 65 cannot be U+200B'],
  [`${KEY.slice(0, -1)}p`, 'no public key ends with this character'],
  [KEY.slice(1), 'a public key has 43 characters, not 42'],
  [KEY.replace('_', '/'), 'character 14 cannot be "/"'],
])('%s is refused: %s', (text, cause) => {
  expect(parseAccount(text)).toMatchObject({ ok: false, why: expect.stringContaining(cause) })
})

test('actions take both forms, which are the same party', () => {
  const read = (action: object) => readActions(action, JSON.stringify(action))
  const give = (...parties: string[]) => read({ give: { key: 'a', writers: { parties, threshold: 1 } } })
  expect(read({ pay: { to: WRITTEN, amount: 1 } })).toMatchObject({ value: [{ to: KEY }] })
  expect(give(WRITTEN, 'member:c1')).toMatchObject({ value: [{ writers: { parties: [KEY, 'member:c1'] } }] })
  expect(give(WRITTEN, KEY)).toMatchObject({ why: 'give.writers.parties: must not name a party twice' })
  expect(read({ pay: { to: WRITTEN.replace('16a', '16c'), amount: 1 } })).toMatchObject({
    why: expect.stringMatching(/^pay\.to: .*checksum/),
  })
})
