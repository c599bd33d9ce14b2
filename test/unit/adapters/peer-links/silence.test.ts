import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { RoundTrip } from '../../../../node-runtime/src/platform/round-trip.ts'
import { openWire } from '../../../support/connections/wire.ts'
import { peerAt, peersOf, startNode, type TestNodeOptions } from './mesh.ts'

const SILENT_MS = 1_200
const NEVER_MS = 600_000

/** `a` dials `b` over a wire. */
async function linked(ofA: TestNodeOptions = {}, ofB: TestNodeOptions = {}, bytesPerSecond?: number, delayMs = 0) {
  const a = await startNode('c1-a', { silentMs: SILENT_MS, instance: 'a', ...ofA })
  const b = await startNode('c1-b', { silentMs: SILENT_MS, instance: 'b', ...ofB })
  const wire = await openWire(b.links.port(), bytesPerSecond)
  wire.delay(delayMs)
  b.links.setPeers(peersOf([a]))
  a.links.setPeers(peerAt(b.id, wire.address))
  await expect.poll(() => [a.events, b.events]).toEqual([['+c1-b'], ['+c1-a']])
  return { a, b, wire }
}

test('[EL1] an idle link stays open, also with a program that never pings', async () => {
  const pairs = await Promise.all([linked(), linked({ silentMs: NEVER_MS }), linked({}, { silentMs: NEVER_MS })])
  await sleep(2 * SILENT_MS)
  for (const { a, b } of pairs) expect([a.events, b.events]).toEqual([['+c1-b'], ['+c1-a']])
})

test('[EL1] both sides give up a link that is cut, and link again when it is mended', async () => {
  const { a, b, wire } = await linked()
  wire.cut('there', 'back')
  await expect.poll(() => [a.events.at(-1), b.events.at(-1)]).toEqual(['-c1-b silent', '-c1-a silent'])
  expect([a.links.open(), b.links.open()]).toEqual([[], []])
  wire.mend()
  await expect.poll(() => [a.events.at(-1), b.events.at(-1)]).toEqual(['+c1-b', '+c1-a'])
})

test('[EL1] an idle link ends when its path begins to lose large packets, and no other does', async () => {
  const [broken, well] = await Promise.all([linked(), linked()])
  broken.wire.loseAbove(1_420)
  await expect.poll(() => [broken.a.links.open(), broken.b.links.open()], { timeout: 20_000 }).toEqual([[], []])
  expect([well.a.events, well.b.events]).toEqual([['+c1-b'], ['+c1-a']])
}, 30_000)

test.each(['there', 'back'] as const)(
  '[EL1] a link that is cut in one direction ends on both sides: %s',
  async (way) => {
    const { a, b, wire } = await linked()
    wire.cut(way)
    await expect.poll(() => [a.links.open(), b.links.open()]).toEqual([[], []])
    expect((way === 'there' ? b : a).events.at(-1)).toMatch(/ silent$/)
  },
)

test('[EL1, ID9] a new link replaces one that a firewall has forgotten, and is not taken for a twin', async () => {
  const { a, b, wire } = await linked({}, { silentMs: NEVER_MS })
  wire.forget()
  await expect.poll(() => b.events).toEqual(['+c1-a', '-c1-a replaced', '+c1-a'])
  await expect.poll(() => a.events).toEqual(['+c1-b', '-c1-b silent', '+c1-b'])
  a.links.send(b.id, Uint8Array.of(7))
  await expect.poll(() => b.frames.map(({ frame }) => [...frame])).toEqual([[7]])
  expect([a.refused, b.refused]).toEqual([[], []])
})

test('[EL1] a frame that takes longer than the limit on a narrow link is no silence, for neither side', async () => {
  const bytesPerSecond = 400_000
  const { a, b } = await linked({}, {}, bytesPerSecond)
  a.links.send(b.id, new Uint8Array((2.5 * SILENT_MS * bytesPerSecond) / 1_000))
  await expect.poll(() => b.frames.length).toBe(1)
  expect([a.events, b.events]).toEqual([['+c1-b'], ['+c1-a']])
})

test('[EL1] a process does not take its own stall for the silence of a peer', async () => {
  const { a, b } = await linked()
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1.5 * SILENT_MS)
  await sleep(SILENT_MS)
  expect([a.events, b.events]).toEqual([['+c1-b'], ['+c1-a']])
})

test('[EL1] both sides of a busy link know its round trip, and follow when it changes', async () => {
  const { a, b, wire } = await linked({}, {}, undefined, 100)
  const traffic = setInterval(() => [a.links.send(b.id, Uint8Array.of(1)), b.links.send(a.id, Uint8Array.of(1))], 10)
  onTestFinished(() => clearInterval(traffic))
  const roundTrips = () => [a.links.roundTripMs(b.id) ?? Number.NaN, b.links.roundTripMs(a.id) ?? Number.NaN]
  await expect.poll(() => Math.min(...roundTrips())).toBeGreaterThan(190)
  wire.delay(0)
  await expect.poll(() => Math.max(...roundTrips())).toBeLessThan(190)
  wire.cut('there', 'back')
  await expect.poll(() => a.links.roundTripMs(b.id)).toBeNull()
})

test('[EL1] a late answer is not taken for the round trip, but a longer path is', () => {
  const roundTrip = new RoundTrip()
  const after = (...answersMs: number[]) => {
    for (const ms of answersMs) roundTrip.answered(ms)
    return roundTrip.ms
  }
  expect([after(900), after(31, 30), after(900), after(...Array(16).fill(80))]).toEqual([null, 30, 30, 80])
})

test('[EL1] a silent peer counts as unheard before its link is closed, and an idle one never does', async () => {
  const { a, b, wire } = await linked({ silentMs: 2 * SILENT_MS }, { silentMs: NEVER_MS })
  const seen = new Set<string>()
  const look = setInterval(() => seen.add(`open ${a.links.isOpen(b.id)}, heard ${a.links.isHeard(b.id)}`), 10)
  onTestFinished(() => clearInterval(look))
  await sleep(1.5 * SILENT_MS)
  expect([...seen]).toEqual(['open true, heard true'])
  wire.cut('there', 'back')
  await expect.poll(() => [...seen].slice(1)).toEqual(['open true, heard false', 'open false, heard false'])
})

test.each([
  ['a new link', [600, 600, 600], 0],
  ['a single stall', [10, 10, 10, 10, 10, 1_500], 10],
  ['a queue that is gone', [10, 600, 600, 600, 600, 10], 10],
  ['a line that loses most packets', [210, 410, 10, 210, 410, 210], 210],
])('[PL1] only a delay that lasts counts against a master: %s', (_, answersMs, lastingMs) => {
  const trip = new RoundTrip()
  for (const ms of answersMs) trip.answered(ms)
  expect(trip.usual.lastingMs).toBe(lastingMs)
})
