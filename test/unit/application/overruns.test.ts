import { Overrun } from '@baton/shared/core/chain/execution/module-bound'
import { CALL_MS, Overruns } from '@baton/shared/core/chain/execution/overruns'
import { expect, test } from 'vitest'
import { comingLines, refusePostponing } from '../../../node-runtime/src/cli/owner/module-plan.ts'
import { undonePage } from '../../../node-runtime/src/daemon/chain/snapshots/last-block.ts'

const call = (sender: string, entry = 'plan', id = `of ${sender}`) => ({ id, sender, entries: ['accept', entry] })

test.each([false, true])(
  '[LE54] endless calls of ever new senders take about a fifth of the time (known before: %s)',
  (areKnown) => {
    const overruns = new Overruns()
    for (let key = 0; areKnown && key < 9_000; key++) overruns.ended(call(`k${key}`), 'propose', 0)
    let [now, wastedMs] = [0, 0]
    for (let key = 0; now < 60_000; key++, now += 10) {
      const ms = overruns.allow(call(`k${key}`), 'propose', now)
      if (ms instanceof Overrun) continue
      ;[now, wastedMs] = [now + ms, wastedMs + ms]
      overruns.timedOut(call(`k${key}`), 'propose', ms, { entry: 'plan', workedMs: ms }, now)
      expect(overruns.allow(call('ann', 'put'), 'propose', now)).toBe(CALL_MS.full)
    }
    expect(wastedMs / now).toBeLessThan(0.25)
    expect(overruns.allow(call('new'), 'propose', now + 61_000)).toBe(CALL_MS.full)
  },
)

test('[LE54] a known sender keeps its limit, and a voter gives a refused transaction its own', () => {
  const overruns = new Overruns()
  overruns.ended(call('ann'), 'propose', 0)
  const overrun = overruns.timedOut(call('eve'), 'propose', 400, { entry: 'plan', workedMs: 400 }, 0)
  const allowed = ['ann', 'bob', 'eve'].map((sender) => overruns.allow(call(sender), 'admit', 1))
  expect([...allowed, overruns.allow(call('eve'), 'vote', 1)]).toEqual([CALL_MS.full, 21, overrun, CALL_MS.vote])
})

test('[LE54] a flood of endless queries leaves time for the other kinds, also for one that is new', () => {
  const overruns = new Overruns()
  for (let now = 0; now < 20_000; now += 10) {
    const endless = call('loop', 'query', `loop/${now}`)
    const ms = overruns.allow(endless, 'query', now)
    if (!(ms instanceof Overrun)) overruns.timedOut(endless, 'query', ms, { entry: 'query', workedMs: ms }, now)
    expect(overruns.allow(call('record', 'query'), 'query', now)).not.toBeInstanceOf(Overrun)
  }
  expect(overruns.allow(call('new', 'query'), 'query', 30_000), 'nothing is owed').toBe(CALL_MS.full)
  expect(overruns.isCalm(20_000), 'transactions still share their timers').toBe(true)
})

test('[LE54] a call that only the short time stops must wait for its full time, and makes no other action suspect', () => {
  const overruns = new Overruns()
  overruns.timedOut(call('eve'), 'propose', 400, { entry: 'plan', workedMs: 400 }, 0)
  const overrun = overruns.timedOut(call('bob'), 'admit', 21, { entry: 'accept', workedMs: 21 }, 1)
  expect(overrun.code).toBe('MODULE_BUSY')
  expect([2, 3_000].map((now) => overruns.allow(call('bob'), 'admit', now))).toEqual([overrun, CALL_MS.full])
  expect(overruns.allow(call('ann', 'put'), 'admit', 2)).toBe(CALL_MS.full)
})

test('[LE54] correct slow calls do not keep their action suspect', () => {
  const overruns = new Overruns()
  overruns.timedOut(call('eve'), 'propose', 400, { entry: 'plan', workedMs: 400 }, 0)
  overruns.wasSlow(call('ann'), 'admit', { entry: 'plan', workedMs: 150 }, 59_000)
  overruns.timedOut(call('bob'), 'admit', 21, { entry: 'plan', workedMs: 21 }, 59_001)
  expect([overruns.isCalm(60_000), overruns.allow(call('bob'), 'admit', 60_000)]).toEqual([true, CALL_MS.full])
})

test('[LE54] a pause of the process refuses no call for good, and makes no action suspect', () => {
  const overruns = new Overruns()
  expect(overruns.timedOut(call('ann'), 'admit', 400, { entry: 'accept', workedMs: 1 }, 0).code).toBe('MODULE_BUSY')
  expect([overruns.allow(call('ann'), 'admit', 1), overruns.isCalm(1)]).toEqual([CALL_MS.full, true])
})

test('[LE54] an admission just below the limit counts as lost time, and its transaction keeps the limit in a proposal', () => {
  const overruns = new Overruns()
  overruns.wasSlow(call('bob'), 'admit', { entry: 'plan', workedMs: 390 }, 0)
  expect([overruns.allow(call('eve'), 'admit', 1), overruns.allow(call('bob'), 'propose', 1)]).toEqual([
    21,
    CALL_MS.full,
  ])
})

test('[HO6] one end of the node bans the sender for an hour, and two ban the action', () => {
  const death = (sender: string) => ({ id: `of ${sender}`, sender, entry: 'plan', at: 0 })
  const refused = (overruns: Overruns, now: number) =>
    [call('eve'), call('eve', 'put', 'next'), call('ann'), call('ann', 'put')].map(
      (one) => overruns.allow(one, 'admit', now) instanceof Overrun,
    )
  expect(refused(new Overruns([death('eve')]), 1)).toEqual([true, true, false, false])
  const twice = new Overruns([death('eve'), death('joe')])
  expect([refused(twice, 1), refused(twice, 3_600_000)]).toEqual([
    [true, true, true, false],
    [true, false, false, false],
  ])
})

test('[HO6] an end in an ordinary call bans only its transaction, unless it is the fifth within an hour', () => {
  const refused = (length: number, now: number) => {
    const deaths = Array.from({ length }, (_, at) => ({
      id: 'of eve',
      sender: 'eve',
      entry: 'plan',
      at,
      wasOrdinary: true,
    }))
    return [call('eve'), call('eve', 'put', 'next'), call('ann')].map(
      (one) => new Overruns(deaths).allow(one, 'admit', now) instanceof Overrun,
    )
  }
  expect([refused(4, 9), refused(5, 9), refused(5, 3_600_000)]).toEqual([
    [true, false, false],
    [true, true, true],
    [true, false, false],
  ])
  expect([refused(1, 59_999)[0], refused(1, 60_000)[0], refused(2, 3_600_000)[0]]).toEqual([true, false, true])
})

test.each([1, 2, 9])('[LE55] pages of %i rows give the rows from before the last block', async (size) => {
  const [old, now] = [Uint8Array.of(0), Uint8Array.of(1)]
  const rows = [2, 3, 4, 6].map((key) => [key, now] as const)
  const changes = [
    [1, old],
    [2, null],
    [3, null],
    [6, old],
    [8, old],
  ] as const
  const read = async (after: number) => rows.filter(([key]) => key > after).slice(0, size)
  const all: (readonly [number, unknown])[] = []
  for (let more = true; more;) {
    const page = (await undonePage<number>(changes, all.at(-1)?.[0] ?? -1, read))!
    more = page.length > 0
    all.push(...page)
  }
  expect(all).toEqual([
    [1, old],
    [4, now],
    [6, old],
    [8, old],
  ])
})

test('[LE38] a vote that would not postpone a module is refused, and the steps that it names are not', () => {
  const of = (module: string, from: number) => ({ module, from }) as never
  const agreed = [of('old', 5), of('new', 100)]
  expect(() => refusePostponing(agreed, 50, of('new', 900))).toThrow('begins at height 100')
  expect(() => refusePostponing(agreed, 50, of('old', 100))).not.toThrow()
  expect(() => refusePostponing([of('old', 5), of('old', 100)], 50, of('new', 900))).not.toThrow()
})

test('[LE38] a coming module is told with the time until its height, on an idle chain and under load', () => {
  const agreed = [
    { module: 'old', from: 5 },
    { module: 'old', from: 900 },
    { module: 'new', from: 50_000 },
  ] as never
  expect(comingLines(agreed, 100, 10_000)).toEqual([
    'old goes on at height 900, so nothing changes there.',
    'new begins at height 50000. The chain is at 100. It gets there in about 6 days while it is idle, and in as little as 8 min under load.',
  ])
})
