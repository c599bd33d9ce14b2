/** Thieves, rivals and dishonest guardians act at random: what must hold whatever they do. */

import type { Height, PublicKey } from '@baton/shared/base/ids'
import type { Party, PlainAction } from '@baton/shared/core/chain/transactions/actions'
import { balanceKey, readBalance } from '@baton/shared/core/ledger/owned/assets'
import { readGuarded } from '@baton/shared/core/ledger/owned/guardians'
import { readOwnedRecord } from '@baton/shared/core/ledger/owned/owned-records'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../../checks/seed.ts'
import { stateInvariants } from '../../../support/ledger-invariants.ts'
import { ALICE, BOB, C1, C2, CAROL, MEMBERS, OWNER1, OWNER2, OWNER3, OWNERS, Scene } from './scene.ts'

const CLIENTS = [ALICE, BOB, CAROL]
const KEYS = [...OWNERS, ...CLIENTS]
/** The first names c3 for recovery, and so does record `a`. The second names nobody. */
const ASSETS = ['c1/eur', 'c2/usd']
const NOTARY = { parties: ['member:c3' as Party], threshold: 1 }

const [client, member, asset] = [fc.constantFrom(...CLIENTS), fc.constantFrom(...MEMBERS), fc.constantFrom(...ASSETS)]
const of = <Kind extends string>(kind: Kind) => fc.constant(kind)
const action: fc.Arbitrary<PlainAction> = fc.oneof(
  fc.record({ kind: of('freeze'), key: client, successor: client }),
  fc.record({ kind: of('freeze'), key: client }),
  fc.record({ kind: of('unfreeze'), key: client }),
  fc.record({ kind: of('entrust'), key: client, member }, { requiredKeys: ['kind', 'key'] }),
  fc.record({ kind: of('admit'), key: client, member, agent: fc.constant(false) }),
  fc.record({ kind: of('expel'), key: client, member }),
  fc.record({ kind: of('pay'), from: client, to: client, asset, amount: fc.integer({ min: 1, max: 60 }) }),
  { weight: 3, arbitrary: fc.record({ kind: of('move-balance'), from: client, to: client, asset }) },
  fc.record({ kind: of('move-record'), key: fc.constant('a'), from: client, to: client }),
)
/** Few random steps fit together, so some are those of a recovery. */
const ofRecovery = fc
  .constantFrom([ALICE, BOB] as const, [BOB, ALICE] as const)
  .chain(([from, to]) =>
    fc.constantFrom<{ sender: PublicKey; does: PlainAction }>(
      { sender: OWNER1, does: { kind: 'freeze', key: from, successor: to } },
      { sender: OWNER1, does: { kind: 'unfreeze', key: from } },
      { sender: OWNER3, does: { kind: 'move-balance', from, to, asset: 'c1/eur' } },
      { sender: OWNER3, does: { kind: 'move-record', key: 'a', from, to } },
    ),
  )
/** A step proposes an action, or approves one of the open proposals. */
const step = fc.record({
  sender: fc.constantFrom(...KEYS),
  does: fc.oneof(action, fc.nat({ max: 2 })),
})

function start(): Scene {
  const scene = new Scene({}, 3)
  const admit = (key: PublicKey, to = C1): PlainAction => ({ kind: 'admit', member: to, key, agent: false })
  const issue = (name: string) => CLIENTS.map((to): PlainAction => ({ kind: 'issue', asset: name, to, amount: 100 }))
  const receipts = [
    scene.send(OWNER2, admit(CAROL, C2)),
    scene.send(
      OWNER1,
      admit(ALICE),
      admit(BOB),
      { kind: 'asset', asset: 'c1/eur', limit: 300, recovery: NOTARY },
      ...issue('c1/eur'),
    ),
    scene.send(OWNER2, { kind: 'asset', asset: 'c2/usd', limit: 300 }, ...issue('c2/usd')),
    scene.send(
      ALICE,
      { kind: 'put', key: 'a', value: '' },
      { kind: 'give', key: 'a', writers: { parties: [ALICE], threshold: 1 }, recovery: NOTARY },
    ),
  ]
  expect(receipts.filter(({ ok }) => !ok)).toEqual([])
  return scene
}

function standing({ view }: Scene, key: PublicKey) {
  const writes = readOwnedRecord(view, 'a')!.writers.parties.includes(key)
  return { ...readGuarded(view, key)!, balances: ASSETS.map((name) => readBalance(view, key, name)), writes }
}

function checkChange(key: PublicKey, was: ReturnType<typeof standing>, is: typeof was, signed: ReadonlySet<PublicKey>) {
  const byGuardian = was.guardian !== null && signed.has(OWNERS[MEMBERS.indexOf(was.guardian)]!)
  const byMost = OWNERS.every((owner) => signed.has(owner))
  if (is.frozen !== was.frozen || is.successor !== was.successor) expect(byGuardian || byMost).toBe(true)
  if (is.guardian !== was.guardian) expect(byMost || (!was.frozen && signed.has(key))).toBe(true)
  const [lostEuros, lostDollars] = is.balances.map((balance, i) => balance < was.balances[i]!)
  if (!was.frozen)
    return expect(!(lostEuros || lostDollars || (was.writes && !is.writes)) || signed.has(key)).toBe(true)
  expect(lostDollars).toBe(false)
  if (lostEuros || (was.writes && !is.writes)) expect(was.successor !== null && signed.has(OWNER3)).toBe(true)
}

test('[LE16, LE25, LE26, LE27] totals stay, only the guardian freezes, and a frozen key loses only what those named have moved', async () => {
  let moves = 0
  await fc.assert(
    fc.property(fc.array(fc.oneof(step, step, ofRecovery), { minLength: 30, maxLength: 60 }), (steps) => {
      const scene = start()
      const open: { id: ReturnType<Scene['send']>['id']; signed: Set<PublicKey> }[] = []
      for (const { sender, does } of steps) {
        const approved = typeof does === 'number' ? open[does] : undefined
        const before = CLIENTS.map((key) => standing(scene, key))
        if (typeof does === 'number' && approved === undefined) continue
        const receipt =
          typeof does === 'number'
            ? scene.send(sender, { kind: 'approve', proposal: approved!.id })
            : scene.send(sender, { kind: 'propose', actions: [does], until: 100 as Height })
        if (before[CLIENTS.indexOf(sender)]?.frozen) expect(receipt).toMatchObject({ code: 'KEY_FROZEN' })
        const signed = approved?.signed ?? new Set<PublicKey>()
        if (receipt.ok) signed.add(sender)
        if (receipt.ok && approved === undefined) open.unshift({ id: receipt.id, signed })
        const after = CLIENTS.map((key) => standing(scene, key))
        for (const [i, key] of CLIENTS.entries()) checkChange(key, before[i]!, after[i]!, signed)
        moves += before.filter(({ frozen, balances }, i) => frozen && after[i]!.balances[0]! < balances[0]!).length
        expect(stateInvariants(scene.view, scene.state.keys())).toEqual([])
      }
    }),
    { numRuns: 60, seed: seedOr(27) },
  )
  expect(moves).toBeGreaterThan(0)
})

test('[LE16] the invariant sees a balance that nobody has issued', () => {
  const { state, view } = start()
  state.set(balanceKey(OWNER1, 'c1/eur'), state.get(balanceKey(ALICE, 'c1/eur'))!)
  expect(stateInvariants(view, state.keys())).toEqual(['balances-sum-to-issued'])
})
