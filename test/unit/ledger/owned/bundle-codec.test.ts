import { decodeCanonical, encodeCanonical } from '@baton/shared/base/codec/cbor'
import { toHex } from '@baton/shared/base/crypto/bytes'
import type { Hash, Height, NetworkId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeBundle, encodeBundle } from '@baton/shared/core/chain/codec/bundle'
import type { Bundle, OwnedAction, PlainAction } from '@baton/shared/core/chain/transactions/actions'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../../checks/seed.ts'
import { expectGolden } from '../../../support/golden.ts'
import { ALICE, BOB, C1 } from './scene.ts'

const HASH = 'ab'.repeat(32) as Hash
const PLAIN: readonly PlainAction[] = [
  { kind: 'put', key: 'invoice/1', value: 'é' },
  { kind: 'put', key: 'invoice/1', value: '', ifVersion: 3 },
  { kind: 'give', key: 'k', writers: { parties: [ALICE, 'member:c1' as never], threshold: 2 } },
  { kind: 'countersign', key: 'k', version: 2 },
  { kind: 'require', key: 'k', version: 0 },
  { kind: 'pay', to: BOB, amount: 5 },
  { kind: 'pay', to: BOB, amount: 5, asset: 'c1/eur', from: ALICE },
  { kind: 'asset', asset: 'c1/eur', limit: 100 },
  { kind: 'issue', asset: 'c1/eur', to: BOB, amount: 7 },
  { kind: 'redeem', asset: 'c1/eur', amount: 7 },
  { kind: 'admit', member: C1, key: BOB, agent: true },
  { kind: 'expel', member: C1, key: BOB },
  { kind: 'reserve', namespace: 'c1', member: C1 },
  { kind: 'set', setting: 'unknown-keys', value: 0 },
]
const ALL: readonly OwnedAction[] = [
  ...PLAIN,
  { kind: 'propose', actions: PLAIN, until: 90 as Height },
  { kind: 'approve', proposal: HASH },
  { kind: 'withdraw', proposal: HASH },
]
const bundleOf = (actions: readonly OwnedAction[]): Bundle => ({
  network: 'receivables' as NetworkId,
  genesis: HASH,
  sender: ALICE,
  nonce: 'nonce',
  until: 100 as Height,
  actions,
})

test('[LE1] the encodings of format 2 match the golden file, and are decoded unchanged', () => {
  const vectors = [...ALL.map((action) => [action]), ALL].map((actions) => {
    const bundle = bundleOf(actions)
    const bytes = encodeBundle(bundle)
    expect(decodeBundle(bytes)).toEqual({ ok: true, value: bundle })
    return { actions, bytes: toHex(bytes) }
  })
  expectGolden('ledger-bundles', vectors)
})

test('[LE2] bytes from any source are decoded to a transaction that encodes to them, or are refused', async () => {
  const sound = encodeBundle(bundleOf(ALL))
  const flips = fc.array(fc.tuple(fc.nat({ max: sound.length - 1 }), fc.nat({ max: 255 })), { maxLength: 3 })
  await fc.assert(
    fc.property(flips, (changes) => {
      const bytes = sound.slice()
      for (const [at, value] of changes) bytes[at] = value
      const decoded = decodeBundle(bytes)
      if (decoded.ok) expect(encodeBundle(decoded.value)).toEqual(bytes)
      else expect(decoded.code).toBe('TRANSACTION_MALFORMED')
    }),
    { seed: seedOr(2), numRuns: 500 },
  )
})

/** The encoded action with one of its fields replaced. */
function refusalOf(action: OwnedAction, field: number, value: unknown): string | null {
  const decoded = decodeCanonical(encodeBundle(bundleOf([action])))
  const fields = (decoded as { value: unknown[] }).value
  const [encoded] = fields[6] as unknown[][]
  encoded![field] = value
  const result = decodeBundle(encodeCanonical(fields))
  return result.ok ? null : result.why
}

test.each<[string, OwnedAction, number, unknown, RegExp]>([
  ['an asset without a member', PLAIN[7]!, 1, 'eur', /MEMBER\/NAME/],
  ['a threshold above the number of parties', PLAIN[2]!, 3, 3, /from 1 to 2/],
  ['no parties', PLAIN[2]!, 2, [], /integer/],
  ['a party that is named twice', PLAIN[2]!, 2, ['c1', 'c1'], /named twice/],
  ['a namespace with a slash', PLAIN[12]!, 1, 'a/b', /no \//],
  ['an unknown setting', PLAIN[13]!, 1, 'constructor', /unknown-keys or/],
  ['an amount of nothing', PLAIN[5]!, 2, 0, /integer from 1/],
  ['a proposal without actions', ALL[14]!, 1, [], /no actions/],
  ['a proposal in a proposal', ALL[14]!, 1, [['approve', new Uint8Array(32)]], /put or/],
])('[LE2] %s is refused', (_, action, field, value, why) => {
  expect(refusalOf(action, field, value)).toMatch(why)
})

test('[LE2] a transaction has at most as many actions as the limit says', () => {
  const many = (count: number) => Array.from({ length: count }, () => PLAIN[4]!)
  expect(decodeBundle(encodeBundle(bundleOf(many(LIMITS.transactionActions)))).ok).toBe(true)
  expect(decodeBundle(encodeBundle(bundleOf(many(LIMITS.transactionActions + 1)))).ok).toBe(false)
  expect(decodeBundle(encodeBundle(bundleOf([]))).ok).toBe(false)
})
