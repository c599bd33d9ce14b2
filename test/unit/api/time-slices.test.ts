import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'
import { withoutYield } from '@baton/shared/base/long-work'
import { expect, test } from 'vitest'
import { TimeSlices } from '../../../node-runtime/src/api/time-slices.ts'

/** Takes steps until `isOver` returns true. */
function* endless(isOver: () => boolean): LongWork<void> {
  while (!isOver()) yield
}

/** Occupies the slices, so that new work has to wait. */
function occupied(slices: TimeSlices): { end: () => Promise<void> } {
  let over = false
  const done = slices.run(
    'busy',
    endless(() => over),
  )
  return {
    end: () => {
      over = true
      return done
    },
  }
}

test('[API10] work is done at once when no other work is waiting', () => {
  const slices = new TimeSlices()
  let done = false
  void slices.run(
    'a',
    withoutYield(() => (done = true)),
  )
  expect(done).toBe(true)
})

test('[API10] long work of clients lets other tasks of the node run in between', async () => {
  const slices = new TimeSlices()
  let others = 0
  const count = () => {
    others++
    if (others < 5) setImmediate(count)
  }
  setImmediate(count)
  await slices.run(
    'a',
    endless(() => others === 5),
  )
  expect(others).toBe(5)
})

test('[API10] clients with few and with many requests are served in turn', async () => {
  const slices = new TimeSlices()
  const busy = occupied(slices)
  const order: string[] = []
  const ask = (source: string) =>
    slices.run(
      source,
      withoutYield(() => void order.push(source)),
    )
  const all = ['much', 'much', 'much', 'much', 'little', 'other', 'little'].map(ask)
  await busy.end()
  await Promise.all(all)
  expect(order).toEqual(['much', 'little', 'other', 'much', 'little', 'much', 'much'])
})

test('[API10] when there are too many requests, the newest of the client with the most is refused with BUSY before any of it is done', async () => {
  const slices = new TimeSlices()
  const busy = occupied(slices)
  const outcomes: Record<string, number> = {}
  const ask = (source: string) =>
    slices
      .run(
        source,
        withoutYield(() => `${source} done`),
      )
      .catch(({ code }) => `${source} ${code}`)
      .then((outcome) => {
        outcomes[outcome] = (outcomes[outcome] ?? 0) + 1
      })
  const all = Array.from({ length: LIMITS.clientRequests + 7 }, () => ask('flood'))
  all.push(ask('little'), ask('little'))
  expect(slices.waiting).toBe(LIMITS.clientRequests)
  await busy.end()
  await Promise.all(all)
  expect(outcomes).toEqual({ 'flood done': LIMITS.clientRequests - 2, 'flood BUSY': 9, 'little done': 2 })
  expect(slices.waiting).toBe(0)
})

test('[API10] when every waiting job has a source of its own, a new source is refused and the others are served', async () => {
  const slices = new TimeSlices()
  const busy = occupied(slices)
  const ask = (source: number) =>
    slices
      .run(
        `${source}`,
        withoutYield(() => 'done'),
      )
      .catch(({ code }) => code)
  const all = Array.from({ length: LIMITS.clientRequests + 1 }, (_, source) => ask(source))
  await busy.end()
  expect(await Promise.all(all)).toEqual([...Array(LIMITS.clientRequests).fill('done'), 'BUSY'])
})

test('[API10] work in progress continues before new requests, and its failure affects no other work', async () => {
  const slices = new TimeSlices()
  const busy = occupied(slices)
  const order: string[] = []
  function* answers(): LongWork<void> {
    for (let n = 0; n < 3; n++) {
      order.push(`answer ${n}`)
      yield
    }
    throw new Error('the last one')
  }
  const request = slices.run(
    'a',
    withoutYield(() => void order.push('request')),
  )
  const answered = slices.goOn(answers())
  await busy.end()
  await expect(answered).rejects.toThrow('the last one')
  await request
  expect(order).toEqual(['answer 0', 'answer 1', 'answer 2', 'request'])
})

test('[API8, API10] after the end, nothing waits and nothing new is accepted', async () => {
  const slices = new TimeSlices()
  const busy = occupied(slices)
  const waiting = slices.run(
    'a',
    withoutYield(() => 'done'),
  )
  slices.stop()
  await expect(waiting).rejects.toMatchObject({ code: 'BUSY' })
  await expect(
    slices.run(
      'a',
      withoutYield(() => 'done'),
    ),
  ).rejects.toMatchObject({ code: 'BUSY' })
  await busy.end()
})
