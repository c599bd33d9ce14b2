import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import type { Action } from '@baton/shared/core/chain/types'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CASES, selectCases } from '../../../node-runtime/src/trial/demo/cases/index.ts'
import { checkEnough, paceDuring, sampleLines } from '../../../node-runtime/src/trial/demo/input-shares.ts'
import { openInput, repeatInput } from '../../../node-runtime/src/trial/local-network/load/input.ts'
import { Load } from '../../../node-runtime/src/trial/local-network/load/load.ts'
import { untilTrue } from '../../support/until-true.ts'

let folder: string
let file: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-input-'))
  file = join(folder, 'input.jsonl')
  const puts = [0, 1].map((ifVersion) => ({ put: { key: 'a', value: String(ifVersion), ifVersion } }))
  writeFileSync(file, puts.map((put) => `${JSON.stringify(put)}\n`).join(''))
})
afterAll(() => rmSync(folder, { recursive: true }))

async function all(actions: AsyncIterable<Action>): Promise<Action[]> {
  const list: Action[] = []
  for await (const action of actions) list.push(action)
  return list
}

test('the first round is the unchanged input, and each later round is about other records that start again', async () => {
  const once = await openInput(file, folder)
  const repeated = repeatInput(once, 5)
  expect([once.count, repeated.count, repeatInput(once, Number.POSITIVE_INFINITY).count]).toEqual([2, 5, Infinity])
  const actions = await all(repeated.actions())
  expect(actions.slice(0, 2)).toEqual(await all(once.actions()))
  expect(actions.map((action) => (action.kind === 'put' ? [action.key, action.ifVersion] : null))).toEqual([
    ['a', 0],
    ['a', 1],
    ['a/round-2', 0],
    ['a/round-2', 1],
    ['a/round-3', 0],
  ])
})

test('the load pauses when only the reserve is left, until the rate changes', async () => {
  const input = repeatInput(await openInput(file, folder), 4)
  const receipt = { ok: true, id: 'a', height: 1, index: 0 } as never
  const load = new Load(input, async () => receipt, { inFlightMax: 1, journalFile: join(folder, 'acknowledged.jsonl') })
  load.setPace({ perSecond: Number.POSITIVE_INFINITY, reserve: 1 })
  expect(load.held).toBe(false)
  const done = load.run()
  await untilTrue('the load to be held', () => load.held)
  expect(load.unsubmitted).toBe(1)
  load.setPace({ perSecond: Number.POSITIVE_INFINITY, reserve: 0 })
  await done
  expect(load.acknowledged).toHaveLength(4)
})

test('the lines before the reserve trickle, and a new pace ends the pause', async () => {
  const input = repeatInput(await openInput(file, folder), 1_000)
  const receipt = { ok: true, id: 'a', height: 1, index: 0 } as never
  const load = new Load(input, async () => receipt, { inFlightMax: 1, journalFile: join(folder, 'trickle.jsonl') })
  load.setPace({ perSecond: Number.POSITIVE_INFINITY, reserve: 1, trickle: 900 })
  const done = load.run()
  await untilTrue('the first line of the trickle', () => load.submitted > 99)
  expect(load.held).toBe(true)
  expect(load.submitted).toBeLessThan(200)
  load.setPace({ perSecond: Number.POSITIVE_INFINITY, reserve: 0 })
  await done
  expect(load.acknowledged).toHaveLength(1_000)
})

test('a case can wait for a request that hangs, however many later ones are answered', async () => {
  const actions = [1, 2, 3].map((at) => ({ kind: 'put', key: `k${at}`, value: '' }) as Action)
  const input = { count: actions.length, actions: () => Readable.from(actions) }
  const hanging = Promise.withResolvers<never>()
  const receipt = { ok: true, id: 'a', height: 1, index: 0 } as never
  const submit = async (action: Action) => (action === actions[0] ? hanging.promise : receipt)
  const load = new Load(input, submit, { inFlightMax: 3, journalFile: join(folder, 'hanging.jsonl') })
  const done = load.run()
  await untilTrue('the later answers', () => load.acknowledged.length === 2)
  const failuresAtEnd = load.openEnded().then(() => load.failures.length)
  setImmediate(() => hanging.reject(new Error('it took too long')))
  expect(await failuresAtEnd).toBe(1)
  await done
})

test('without a name, all default cases run in this order', () => {
  const names = [
    'master-killed',
    'site-lost',
    'edge-lost',
    'wrong-results',
    'master-and-standby-killed',
    'planned',
    'site-silent',
    'join',
  ]
  expect(selectCases([]).map(({ name }) => name)).toEqual(names)
  expect(() => selectCases(['unplanned'])).toThrow('there is no case unplanned')
  expect(selectCases([], 'cometbft').map(({ name }) => name)).not.toContain('join')
  expect(() => selectCases(['join'], 'cometbft')).toThrow('join does not run with --engine cometbft')
})

test('the sample is repeated if the cases need more lines than it has', () => {
  expect(sampleLines(selectCases([]), 6_556)).toBe(10_550)
  expect(sampleLines(selectCases(['site-lost', 'planned', 'join']), 6_556)).toBe(6_556)
  expect(sampleLines(selectCases(['control-lost-row']), 6_556)).toBe(6_556)
})

test("a user's input that is too short for the cases is refused before anything starts, with the required length", () => {
  const two = selectCases(['planned', 'join'])
  expect(() => checkEnough(two, 1_348)).toThrow(
    expect.objectContaining({ code: 'BAD_REQUEST', remedy: expect.stringContaining('at least 1350') }),
  )
  checkEnough(two, 1_350)
  const all = selectCases([])
  expect(() => checkEnough(all, 4_499)).toThrow(expect.objectContaining({ remedy: expect.stringContaining('4500') }))
  checkEnough(all, 4_500)
  checkEnough(
    CASES.filter(({ when }) => when === 'end'),
    1,
  )
})

test('the shortest inputs of version 0.2.0 are enough for the default cases, and are submitted more slowly', () => {
  checkEnough(selectCases([]), 6_600)
  checkEnough(selectCases([], 'cometbft'), 3_600)
  const perSecond = (count: number) => Math.round(paceDuring(selectCases([]), 0, count).perSecond)
  expect([6_600, 7_800, 20_000].map(perSecond)).toEqual([123, 150, 150])
})

test('each case finds its share unsubmitted, and the last one leaves the reserve for the end', () => {
  const three = selectCases(['site-lost', 'master-and-standby-killed', 'join'])
  const reserves = three.map((_, at) => paceDuring(three, at, 9_200).reserve)
  // 8,000 transactions to distribute: one share, two shares, two shares.
  expect(reserves).toEqual([7_600, 4_400, 1_200])
  expect(paceDuring(three, 2, 900).reserve).toBe(300)
})
