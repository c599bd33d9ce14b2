/** Version 4 of the ledger rules: what is written can be read, and work has a price. The trial of blocks protects version 3 too. */

import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish } from '@baton/shared/base/long-work'
import type { Application, ExecutionOutcome, StateView } from '@baton/shared/core/chain/application'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { objectionTo, Selection, Trial } from '@baton/shared/core/chain/blocks/trial'
import { validateBlock } from '@baton/shared/core/chain/blocks/validate-block'
import { buildBlock } from '@baton/shared/core/chain/codec/block'
import { readOpenChanges } from '@baton/shared/core/chain/state/stored-members'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { actionsOf } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { decodeQuota } from '@baton/shared/core/ledger/owned/quotas'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { nextChange } from '@baton/shared/formats/members/member-list'
import { expect, test, vi } from 'vitest'
import { withEachCall, withMethods } from '../../../node-runtime/src/daemon/chain/application/with-methods.ts'
import { ageing, HEAVY, keyOf, type Stage } from '../../support/heavy-transactions.ts'
import { ownerKeyOf, Rival } from '../../support/rival.ts'
import { Random } from '../../support/world/random.ts'
import { ADMIT, C4, C5, CARRIER, Consortium, codeOf, ejection, O1, O2, O3, O5, signing } from '../members/consortium.ts'
import { ALICE, BOB, bundle, CLUSTERS, FOUNDING, Ledger } from './ledger-network.ts'

const put = (key: string, value = '') => ({ kind: 'put', key, value }) as const
const trialOf = (ledger: Ledger) => Trial.of(ledger.chain, 1_000, ledger.context)!
const admission = (ledger: Ledger, signed: SignedTransaction) =>
  admitTransaction(sha256, ledger.chain, signed, ledger.store, ledger.application)
const used = (ledger: Ledger, quota: string) => decodeQuota(ledger.store.stateValue(`q/${quota}`))?.[1] ?? 0

function network(rules: 3 | 4, settings: Genesis['settings'] = {}, replaced: Partial<Application> = {}) {
  const { application, age } = ageing(new RecordsAndTransfers({ ...FOUNDING, rules, settings }))
  return Object.assign(new Ledger(withMethods(application, replaced), undefined, rules), { age })
}

function heavy(ledger: ReturnType<typeof network>, kind: string) {
  const { sender, actions } = HEAVY[kind]!({
    owner: O1,
    age: ledger.age,
    turns: 1,
    send(key, sent) {
      const [receipt] = ledger.run(bundle(key, sent, { until: ledger.chain.tip.height + 10 })).receipts
      expect(receipt).toMatchObject({ ok: true })
      return receipt!.id
    },
  })
  return (count: number, key: PublicKey = sender) => bundle(key, actions(count, 0), { until: 5_000 })
}
const EXPIRING = 'payments to new accounts, with references that each remove two expired ones'
const LONG = 'approvals of a long proposal'

test('[LE34] a network of version 3 goes on with more open changes than its writer should have stored, also under version 4', () => {
  const ledger = new Consortium(3)
  ledger.change(ADMIT)
  const waiting: SignedTransaction[] = []
  const rival = new Rival(new Random(1), [C4, C5], {
    chain: () => ledger.chain,
    send: (sender, actions) => waiting[waiting.push(bundle(sender, actions)) - 1]!.id,
  })
  for (let block = 0; block < 66; block++) {
    rival.openChanges()
    ledger.run(...waiting.splice(0))
  }
  expect(readOpenChanges(ledger.store).length).toBe(264)

  const change = { ...nextChange(ledger.chain.members, ejection(CLUSTERS[0]!)), expiresAt: 4e12 as UnixMs }
  const more = bundle(CARRIER, [signing(change, [ownerKeyOf(ledger.chain, C4), O5])])
  const leaves = { ...change, what: { kind: 'remove', cluster: C5, reason: 'leaves' } } as const
  const another = bundle(CARRIER, [signing(leaves, [ownerKeyOf(ledger.chain, C4), O5])])
  expect(admission(ledger, another)).toMatchObject({ why: expect.stringMatching(/^TOO_MANY/) })
  expect(finish(objectionTo(trialOf(ledger), [another]))).toMatchObject({ fault: 'work' })
  expect(admission(ledger, more).ok).toBe(true)

  const from = `${ledger.chain.tip.height + 2}`
  ledger.run(...[O1, O2, O3].map((owner, at) => bundle(owner, [put(`rules/4/${CLUSTERS[at]}`, from)])))
  expect(ledger.run(another).receipts.map(codeOf)).toEqual(['TOO_MANY'])
  for (const owner of [O1, O2]) expect(ledger.sign(ejection(C4), owner)).toMatchObject({ data: { executed: false } })
  expect(ledger.sign(ejection(C4), O3)).toMatchObject({ data: { executed: true } })
})

const storing = (key: string) => ({
  execute: (): ExecutionOutcome => ({ ok: true, writes: [{ key, value: Uint8Array.of(1) }] }),
})
const SPOILS = {
  execute: (): ExecutionOutcome => ({ ok: true, writes: [{ key: 'r/a', value: encodeCanonical([1]) }] }),
}

const nested = (levels: number): Partial<Application> => ({
  execute: () => ({ ok: true, writes: [], data: JSON.parse('['.repeat(levels) + ']'.repeat(levels)) }),
})

test.each<readonly [string, Partial<Application>]>([
  ['an entry', SPOILS],
  ...[LIMITS.receiptLevels + 1, 20_000].map((levels) => [`a receipt of ${levels} levels`, nested(levels)] as const),
  ...['', '\ufeffa', '\u{10ffff}\u{10ffff}'].map(
    (key) => [`the key ${encodeURIComponent(key)}`, storing(key)] as const,
  ),
  [
    'a receipt',
    { execute: (): ExecutionOutcome => ({ ok: true, writes: [], data: Array(LIMITS.cborValues).fill(0) }) },
  ],
])('[LE34] a transaction fails if it would store %s that cannot be read', (_, replaced) => {
  const ledger = network(4, {}, replaced)
  expect(ledger.run(bundle(ALICE, [put('a')])).receipts.map(codeOf)).toEqual(['UNREADABLE'])
  expect(ledger.store.stateValue('r/a')).toBeNull()
  expect(used(ledger, '')).toBeGreaterThan(0)
})

test('[LE36] under version 3, a transaction that would end every node is not admitted, proposed or prevoted', () => {
  const ledger = network(3)
  ledger.store.apply([{ kind: 'state', key: 'r/a', value: encodeCanonical([1]) }])
  const [reads, other] = [bundle(ALICE, [put('a')]), bundle(BOB, [put('b')])]
  expect(admission(ledger, reads)).toMatchObject({
    code: 'TRANSACTION_REJECTED',
    why: expect.stringMatching(/^UNREADABLE/),
  })
  expect([reads, other].filter(new Selection(trialOf(ledger)).takes)).toEqual([other])
  expect(finish(objectionTo(trialOf(ledger), [other, reads]))).toMatchObject({ fault: 'work' })
  expect(() => ledger.run(reads)).toThrow('damaged')
})

test('[LE34, LE36] under version 3, a receipt that no client could read is not admitted, and the deepest one is', () => {
  const admitted = (levels: number) => admission(network(3, {}, nested(levels)), bundle(ALICE, [put('a')]))
  expect(admitted(LIMITS.receiptLevels)).toMatchObject({ ok: true })
  expect(admitted(LIMITS.receiptLevels + 1)).toMatchObject({ why: expect.stringMatching(/^UNREADABLE/) })
})

test('[LE36] a failure of the own disk in a trial is thrown, and is no fault of the transaction', () => {
  const ledger = network(4)
  const reader = {
    stateValue(): never {
      throw new BatonError('STORAGE_FAILED', 'the disk')
    },
  }
  const trial = Trial.of(ledger.chain, 0, { ...ledger.context, reader })!
  expect(() => trial.take(bundle(ALICE, [put('a')]))).toThrow('the disk')
})

test('[LE35] the work of these transactions never changes, because it decides results', () => {
  const kinds = Object.keys(HEAVY).filter((kind) => !/largest|64 writers/.test(kind))
  const works = kinds.map((kind) => {
    const ledger = network(4)
    const [signed, trial] = [heavy(ledger, kind)(3), trialOf(ledger)]
    trial.take(signed)
    return [kind, trial.work]
  })
  expect(Object.fromEntries(works)).toMatchInlineSnapshot(`
    {
      "admissions of new keys": 3986,
      "approvals of a full proposal": 183030,
      "approvals of a long proposal": 1006222,
      "approvals of a long proposal that waits at once": 1427425,
      "approvals of a long proposal with rare values": 1428938,
      "approvals that countersign full records": 1289268,
      "entries with the longest names": 2944,
      "new records": 2707,
      "payments to new accounts": 4317,
      "payments to new accounts, with references": 6359,
      "payments to new accounts, with references that each remove two expired ones": 8960,
    }
  `)
})

test.each(['new records', EXPIRING, 'admissions of new keys'])(
  '[LE35] a transaction has enough work for the most actions: %s',
  (kind) => {
    const ledger = network(4)
    expect(ledger.run(heavy(ledger, kind)(LIMITS.transactionActions)).receipts.map(codeOf)).toEqual(['ok'])
  },
)

test('[LE36] under version 3, the largest transaction of `baton submit` is admitted also when references expire', () => {
  const ledger = network(3)
  expect(admission(ledger, heavy(ledger, EXPIRING)(LIMITS.transactionActions)).ok).toBe(true)
})

test('[LE36] a proposer fills a block only as far as the voters take it', () => {
  const ledger = network(4)
  const { actions } = HEAVY['new records']!({ owner: O1 } as Stage)
  const all = Array.from({ length: 40 }, (_, turn) => bundle(keyOf(turn), actions(500, turn)))
  const taken = all.filter(new Selection(trialOf(ledger)).takes)
  expect(finish(objectionTo(trialOf(ledger), taken))).toBeNull()
  expect(finish(objectionTo(trialOf(ledger), all.slice(0, taken.length + 1)))).toMatchObject({ fault: 'work' })
})

test('[LE35] a transaction with too much work fails, changes nothing, and pays for the work', () => {
  const ledger = network(4)
  const approvals = heavy(ledger, LONG)
  const { transaction } = approvals(40)
  const before = used(ledger, 'c1')
  const signed = bundle(O1, [put('first'), ...(actionsOf(transaction) as OwnedAction[])])
  expect(ledger.run(signed).receipts.map(codeOf)).toEqual(['TOO_MUCH_WORK'])
  expect(ledger.store.stateValue('r/first')).toBeNull()
  expect(used(ledger, 'c1') - before).toBe(Math.floor(LIMITS.transactionWork / LIMITS.workPerByte))
})

test('[LE35] an ordinary transaction pays only for its bytes', () => {
  const ledger = network(4)
  const signed = bundle(O1, [put('a', 'b')])
  ledger.run(signed)
  expect(used(ledger, 'c1')).toBe(signed.bytes.length)
})

/** Reads until its work ends, and catches that. */
function greedy(_: unknown, __: unknown, view: StateView): ExecutionOutcome {
  try {
    for (let at = 0; at < 1e6; at++) view.get(`k${at}`)
  } catch {}
  return { ok: true, writes: [] }
}

test('[LE35, LE30] an application cannot catch the end of its work, and the work leaves the last eighth of a quota', () => {
  const ledger = network(4, { 'unknown-bytes': 16_000 }, { execute: greedy })
  expect(ledger.run(bundle(ALICE, [put('a')])).receipts.map(codeOf)).toEqual(['TOO_MUCH_WORK'])
  expect(used(ledger, '')).toBe(14_000)
  expect(admission(ledger, bundle(BOB, [put('a')])).ok).toBe(true)
})

test('[LE36] under version 3, a transaction with too much work keeps its result, but gets into no block', () => {
  const ledger = network(3)
  const signed = heavy(ledger, LONG)(10)
  expect(admission(ledger, signed)).toMatchObject({ why: expect.stringMatching(/^TOO_MUCH_WORK/) })
  expect(new Selection(trialOf(ledger)).takes(signed)).toBe(false)
  expect(finish(objectionTo(trialOf(ledger), [signed]))).toMatchObject({ fault: 'work' })
  expect(ledger.run(signed).receipts.map(codeOf)).toEqual(['ok'])
})

test('[LE36] a proposer takes light transactions past heavy ones, and nobody prevotes a block of too much work', () => {
  const ledger = network(4)
  const approvals = heavy(ledger, LONG)
  const heavies = [1, 2, 3, 4, 5].map((number) => approvals(40, keyOf(number)))
  const [behind, light] = [bundle(keyOf(5), [put('a')]), bundle(ALICE, [put('b')])]
  const change = bundle(CARRIER, [signing(nextChange(ledger.chain.members, ADMIT), [O1])])
  const selection = new Selection(trialOf(ledger))
  const taken = [...heavies, behind, light, change].filter(selection.takes)
  expect([taken, selection.leftOut]).toEqual([[heavies[0], light, change], []])
  expect(finish(objectionTo(trialOf(ledger), taken))).toBeNull()
  expect(finish(objectionTo(trialOf(ledger), heavies))).toMatchObject({
    why: expect.stringContaining('more work than a block'),
  })
})

test.each([3, 4] as const)('[LE36] under version %i, a proposer leaves out what no quota pays for', (rules) => {
  const ledger = network(rules, { 'unknown-bytes': 100_000 })
  const all = [1, 2, 3, 4, 5].map((number) => bundle(ALICE, [put(`${number}`, 'x'.repeat(30_000))]))
  expect(all.map((signed) => admission(ledger, signed).ok)).not.toContain(false)
  const selection = new Selection(trialOf(ledger))
  expect(all.filter(selection.takes)).toEqual(all.slice(0, 2))
  expect(selection.leftOut.map(({ objection }) => objection.code)).toEqual(Array(3).fill('QUOTA_EXCEEDED'))
  // Programs that know only version 3 propose such blocks.
  expect(finish(objectionTo(trialOf(ledger), all))?.fault).toBe(rules === 4 ? 'work' : undefined)
})

const [FIRST, SECOND, THIRD] = [1, 2, 3].map((value) => bundle(ALICE, [put('a', `${value}`)])) as [
  SignedTransaction,
  SignedTransaction,
  SignedTransaction,
]
const EARLIER = bundle(BOB, [put('b')])

test.each([
  { what: 'the block that was tried', tried: [FIRST, SECOND, THIRD], again: 0 },
  { what: 'a block whose trial was cut short', tried: [FIRST], again: 2 },
  { what: 'a block that differs from its second transaction on', tried: [FIRST, EARLIER, THIRD], again: 2 },
  { what: 'a block with a repeat', tried: [FIRST, EARLIER, THIRD], block: [FIRST, EARLIER, THIRD], again: 1 },
  { what: 'a block of another date', tried: [FIRST, SECOND, THIRD], time: 999, again: 3 },
  { what: 'a later block', tried: [FIRST, SECOND, THIRD], isLater: true, again: 3 },
  { what: 'a block under version 3', tried: [FIRST, SECOND, THIRD], rules: 3 as const, again: 3 },
])('[LE36] $what has the writes that it has without a trial, and $again transactions run again', (sample) => {
  const { tried, block = [FIRST, SECOND, THIRD], time = 1_000, isLater = false, rules = 4, again } = sample
  const plain = network(rules)
  const executes = vi.fn<Application['execute']>((...given) => plain.application.execute(...given))
  const ledger = network(rules, {}, { execute: executes })
  for (const each of [plain, ledger]) each.run(EARLIER)
  const trial = Trial.of(ledger.chain, time, ledger.context)!
  expect(finish(objectionTo(trial, tried))).toBeNull()
  const between = bundle(ALICE, [put('a')])
  if (isLater) for (const each of [plain, ledger]) each.run(between)
  executes.mockClear()
  const decided = {
    ...ledger.blockOf(block),
    tried: trial.runsOf(ledger.chain.tip, 1_000, block),
    triedReads: trial.reads(),
  }
  expect(ledger.execute(decided).writes).toEqual(plain.execute(plain.blockOf(block)).writes)
  expect(executes).toHaveBeenCalledTimes(again)
})

test('[LE36] a transaction whose surcharge finds no work left waits for a later block', () => {
  const reads = (view: StateView) => Array.from({ length: 100 }, (_, at) => view.get(`k${at}${view.get('n')}`))
  const accept: Application['accept'] = (_, __, view) => {
    reads(view)
    return { ok: true, writes: [], surcharge: () => reads(view).map(() => ({ key: 'paid', value: Uint8Array.of(1) })) }
  }
  const ledger = network(4, {}, { accept })
  const whole = trialOf(ledger)
  expect(whole.take(FIRST)).toBeNull()
  expect(trialOf(ledger).take(FIRST, whole.work - 1)).toMatchObject({ kind: 'later' })
})

test.each(['what it has read', 'an array of its own'])(
  '[LE36] a module that changes %s changes no kept outcome',
  (what) => {
    const own = Uint8Array.of(0)
    const execute: Application['execute'] = (_, __, view) => {
      const value = (what === 'what it has read' ? view.get('count') : own) ?? Uint8Array.of(0)
      value[0]!++
      return { ok: true, writes: [{ key: 'count', value }] }
    }
    const ledger = network(4, {}, { execute })
    const trial = trialOf(ledger)
    expect(trial.take(FIRST)).toBeNull()
    expect(trial.take(SECOND)).toBeNull()
    const [run] = trial.runsOf(ledger.chain.tip, 1_000, [FIRST])
    expect(run!.writes).toContainEqual({ key: 'count', value: Uint8Array.of(1) })
  },
)

test('[LE39] a surcharge runs under the same guard as the methods of its module', () => {
  const around = vi.fn(<Result>(run: () => Result) => run())
  const { application } = network(4, {}, { accept: () => ({ ok: true, writes: [], surcharge: () => [] }) })
  const accepted = withEachCall(application, around as never).accept!(null as never, null as never, null as never)
  expect([accepted.surcharge!(1), around.mock.calls.length]).toEqual([[], 2])
})

test.each([3, 4] as const)('[NW6] a date before the last one is valid only from version 4 on: %i', (rules) => {
  const ledger = network(rules)
  ledger.execute(ledger.propose([], 9e15))
  const next = ledger.propose([])
  const block = buildBlock(sha256, { ...next.block, header: { ...next.block.header, time: 500 } })
  expect(validateBlock(ledger.chain, { ...next, block }, ledger.context).ok).toBe(rules === 4)
})
