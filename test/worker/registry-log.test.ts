/** RG11: refused and repeated requests of nodes do not fill the log. */

import type { Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import { expect, test } from 'vitest'
import { RegistryLog } from '../../worker/src/objects/authority/registry/registry-log.ts'
import type { IdentityEvent } from '../../worker/src/objects/authority/sessions/identity-events.ts'
import { CLUSTERS } from './network.ts'
import { eventsOf } from './operator-client.ts'
import { threeNodes } from './test-node.ts'

function opened() {
  const recorded: (RegistryEvent | IdentityEvent)[] = []
  const clock = { now: 0 }
  const append = (event: RegistryEvent | IdentityEvent) => void recorded.push(event)
  const log = new RegistryLog({ clock: { now: () => clock.now as Instant } as never, append, note: append })
  const after = { generation: 0, epoch: 1, version: 7, master: 'c1-a', syncSet: [] }
  const made = (event: string, fields: object) =>
    ({ event, who: 'c1-b', why: 'in vain', code: null, evidence: null, after, ...fields }) as unknown as RegistryEvent
  const say = (event: string, fields: object = {}) => log.record(made(event, fields))
  return { recorded, clock, log, say, made, after }
}

test('[RG11] a repeated request is logged once in each state of the registry, and not at all after the event that it repeats', () => {
  const { recorded, say, after } = opened()
  say('reshaped')
  for (let time = 0; time < 80; time += 1) say('reshape-repeated')
  for (let time = 0; time < 80; time += 1) say('confirmed')
  expect(recorded.map(({ event }) => event)).toEqual(['reshaped', 'confirmed'])
  for (let time = 0; time < 80; time += 1) say('reshape-repeated', { after: { ...after, version: 8 } })
  expect(recorded.map(({ event }) => event)).toEqual(['reshaped', 'confirmed', 'reshape-repeated'])
})

test('[RG11] a refusal that only repeats the last one is counted; another reason, node or state of the registry is news', () => {
  const { recorded, clock, log, say, made, after } = opened()
  const refused = { code: 'PAUSED' }
  for (let ms = 0; ms < 50; ms += 1) say('claim-refused', { ...refused, why: `paused for another ${ms} ms` })
  expect(recorded).toHaveLength(1)
  say('claim-refused', { ...refused, why: 'its log is short' })
  say('claim-refused', { ...refused, who: 'c1-c' })
  say('claim-refused', { ...refused, after: { ...after, version: 8 } })
  expect(recorded).toHaveLength(4)
  // A conflict raises an alert, so it is always news.
  for (let time = 0; time < 3; time += 1) say('report-conflict', { code: 'TOKEN_CONFLICT' })
  expect(recorded).toHaveLength(7)
  for (let time = 0; time < 5; time += 1) log.told(made('confirm-refused', refused), 'c1-a')
  expect(recorded).toHaveLength(8)
  clock.now = LIMITS.attemptWindowMs
  say('confirmed')
  const why = (events: number) => `${events} more events within ten minutes were not recorded`
  expect(recorded.slice(8)).toMatchObject([
    { event: 'attempts-limited', who: 'c1-b', why: why(49) },
    { event: 'attempts-limited', who: 'what c1-a tells', why: why(4) },
    { event: 'confirmed' },
  ])
})

test('[RG11] a limited number of refused requests per node is logged within ten minutes; then the rest is logged as a count', () => {
  const { recorded, clock, log, say, made } = opened()
  const reason = (time: number) => ({ code: 'STATEMENT_INVALID', why: `reason ${'x'.repeat(time % 7)}` })
  for (let time = 0; time < 10_000; time += 1) say(time % 2 === 0 ? 'confirm-refused' : 'claim-refused', reason(time))
  expect(recorded).toHaveLength(LIMITS.eventsInVain)
  // This limits neither other nodes nor events that change the registry.
  say('claim-refused', { who: 'c1-c' })
  for (let time = 0; time < 500; time += 1) say('reshaped')
  expect(recorded).toHaveLength(LIMITS.eventsInVain + 1 + 500)
  for (let time = 0; time < 500; time += 1) log.told(made('granted', {}), 'c1-b')
  expect(recorded).toHaveLength(2 * LIMITS.eventsInVain + 501)
  clock.now = LIMITS.attemptWindowMs
  say('confirm-refused')
  expect(recorded.slice(2 * LIMITS.eventsInVain + 501)).toMatchObject([
    {
      event: 'attempts-limited',
      who: 'c1-b',
      why: `${10_000 - LIMITS.eventsInVain} more events within ten minutes were not recorded`,
    },
    { event: 'attempts-limited', who: 'what c1-b tells' },
    { event: 'confirm-refused' },
  ])
})

test('[RG11] a node that repeats a refused request is always answered, and causes one row', async () => {
  const cluster = CLUSTERS.at(-1)!
  const [a, b] = await threeNodes(cluster)
  const flood = 20
  for (let time = 0; time < flood; time += 1)
    expect(await b.confirm()).toMatchObject({ ok: false, code: 'NOT_CURRENT_MASTER' })
  expect(await a.confirm()).toMatchObject({ ok: true })
  const events = await eventsOf(cluster)
  expect(events.filter(({ event }) => event === 'confirm-refused')).toHaveLength(1)
  expect(events.filter(({ event }) => event === 'confirmed')).toMatchObject([{ who: a.node }])
})
