/** Random actions by random keys: what must hold whatever they are. */

import type { Hash, Height } from '@baton/shared/base/ids'
import type { OwnedAction, Party, PlainAction, ProposalAction } from '@baton/shared/core/chain/transactions/actions'
import { readAsset, readBalance } from '@baton/shared/core/ledger/owned/assets'
import { readOwnedRecord } from '@baton/shared/core/ledger/owned/owned-records'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../../checks/seed.ts'
import { ALICE, BOB, C1, CAROL, MEMBERS, OWNERS, Scene } from './scene.ts'

const KEYS = [...OWNERS, ALICE, BOB, CAROL]
const [keys, member] = [fc.constantFrom(...KEYS), fc.constantFrom(...MEMBERS)]
const amount = fc.integer({ min: 1, max: 40 })
const asset = fc.constantFrom('c1/eur', 'c2/eur')
const record = fc.constantFrom('a', 'c1/a', 'b/b')
const version = fc.integer({ min: 0, max: 3 })
const party: fc.Arbitrary<Party> = fc.oneof(
  keys,
  member.map((name): Party => `member:${name}`),
)
const writers = fc
  .uniqueArray(party, { minLength: 1, maxLength: 3 })
  .chain((parties) =>
    fc.record({ parties: fc.constant(parties), threshold: fc.integer({ min: 1, max: parties.length }) }),
  )
const optional = { requiredKeys: ['kind', 'to', 'amount'] as ['kind', 'to', 'amount'] }
const plain: fc.Arbitrary<PlainAction> = fc.oneof(
  fc.record({ kind: fc.constant('put' as const), key: record, value: fc.constantFrom('1', '2') }),
  fc.record({ kind: fc.constant('give' as const), key: record, writers }),
  fc.record({ kind: fc.constant('countersign' as const), key: record, version: fc.integer({ min: 1, max: 3 }) }),
  fc.record({ kind: fc.constant('require' as const), key: record, version }),
  fc.record({ kind: fc.constant('pay' as const), to: keys, amount, asset, from: keys }, optional),
  fc.record({ kind: fc.constant('asset' as const), asset, limit: fc.integer({ min: 0, max: 100 }) }),
  fc.record({ kind: fc.constant('issue' as const), asset, to: keys, amount }),
  fc.record({ kind: fc.constant('redeem' as const), asset, amount }),
  fc.record({ kind: fc.constant('admit' as const), member, key: keys, agent: fc.boolean() }),
  fc.record({ kind: fc.constant('expel' as const), member, key: keys }),
  fc.record({ kind: fc.constant('reserve' as const), namespace: fc.constantFrom('c1', 'b'), member: fc.constant(C1) }),
)
const actions = fc.array(plain, { minLength: 1, maxLength: 4 })
type Step = { readonly sender: (typeof KEYS)[number]; readonly act: readonly PlainAction[] | 'propose' | number }
const steps: fc.Arbitrary<readonly [Step, readonly PlainAction[]][]> = fc.array(
  fc.tuple(
    fc.record({ sender: keys, act: fc.oneof(actions, fc.constant('propose' as const), fc.nat({ max: 5 })) }),
    actions,
  ),
  { maxLength: 40 },
)

function sent([{ act }, proposed]: readonly [Step, readonly PlainAction[]], ids: readonly string[]): OwnedAction[] {
  if (typeof act === 'object') return [...act]
  const proposal: ProposalAction =
    act === 'propose' || ids.length === 0
      ? { kind: 'propose', actions: proposed, until: 100 as Height }
      : { kind: 'approve', proposal: ids[act % ids.length] as Hash }
  return [proposal]
}

test('[LE14, LE16, LE17] balances sum to what is issued, accounts only fall when their key has signed, records change only by their writers', async () => {
  await fc.assert(
    fc.property(steps, fc.nat({ max: 8 }), (run, version3From) => {
      const scene = new Scene()
      const ids: string[] = []
      const signed = new Map<string, Set<string>>()
      for (const step of run) {
        if (scene.height > version3From) scene.rules = 3
        const { sender } = step[0]
        const all = sent(step, ids)
        const balances = () => KEYS.map((key) => ['c1/eur', 'c2/eur'].map((one) => readBalance(scene.view, key, one)))
        const [before, wrote] = [balances(), readOwnedRecord(scene.view, 'a')]
        const outcome = scene.send(sender, ...all)
        const [first] = all
        if (first!.kind === 'propose') ids.push(outcome.id)
        const about = first!.kind === 'approve' ? first!.proposal : outcome.id
        const by = signed.get(about) ?? new Set()
        if (outcome.ok) signed.set(about, by.add(sender))
        const after = balances()
        for (const [i, key] of KEYS.entries()) {
          if (after[i]!.some((balance, k) => balance < before[i]![k]!)) expect(by).toContain(key)
        }
        for (const name of ['c1/eur', 'c2/eur']) {
          const { issued, limit } = readAsset(scene.view, name) ?? { issued: 0, limit: 0 }
          expect(KEYS.reduce((sum, key) => sum + readBalance(scene.view, key, name), 0)).toBe(issued)
          expect(issued).toBeLessThanOrEqual(limit)
        }
        const now = readOwnedRecord(scene.view, 'a')
        const named = wrote?.writers.parties.filter((one) => !one.startsWith('member:')) ?? []
        if (
          wrote !== null &&
          now!.version > wrote.version &&
          wrote.writers.threshold === 1 &&
          named.length === wrote.writers.parties.length
        ) {
          expect(named.some((one) => by.has(one))).toBe(true)
        }
      }
    }),
    { numRuns: 300, seed: seedOr(14) },
  )
})
