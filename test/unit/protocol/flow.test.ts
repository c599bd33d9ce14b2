import { LIMITS } from '@baton/shared/base/limits'
import type { Lane, Traffic } from '@baton/shared/formats/peer-messages'
import { Flow } from '@baton/shared/wire/flow'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { Schedule } from '../../support/world/schedule.ts'

const URGENT: Traffic = { lane: 'urgent' }
const CHAIN: Traffic = { lane: 'chain' }
const BACKGROUND: Traffic = { lane: 'background', yields: true }
const filled = (length: number, byte: number) => new Uint8Array(length).fill(byte)

/** A host reads packets `readsMs` after they have arrived, and says that it is `saysMs` late. */
const quickHost = () => ({ readsMs: 0, saysMs: 0 })

/** Two ends over a wire whose queue has no limit, like the buffer of a socket. */
function linked(bytesPerMs: number, delayMs = 15) {
  const hosts = { sender: quickHost(), receiver: quickHost() }
  const schedule = new Schedule()
  const wire = { bytesPerMs, written: 0 }
  const arrived: { readonly frame: Uint8Array; readonly at: number }[] = []
  const arriving: Lane[] = []
  const endOf = (own: keyof typeof hosts, other: () => Flow) => {
    let freeAt = 0
    return new Flow({
      now: () => schedule.now,
      progressMs: 50,
      lateMs: () => hosts[own].saysMs,
      write(packet) {
        wire.written += packet.length
        freeAt = Math.max(freeAt, schedule.now) + packet.length / wire.bytesPerMs
        const { readsMs } = hosts[own === 'sender' ? 'receiver' : 'sender']
        schedule.after(freeAt + delayMs + readsMs - schedule.now, () => expect(other().receive(packet)).toBe(true))
      },
      onFrame: (frame) => arrived.push({ frame, at: schedule.now }),
      onArriving: (lane) => arriving.push(lane),
    })
  }
  const sender: Flow = endOf('sender', () => receiver)
  const receiver: Flow = endOf('receiver', () => sender)
  const run = (ms: number) => schedule.run(ms, () => false)
  /** How long this frame takes. */
  function timeOf(frame: Uint8Array, traffic: Traffic): number {
    const [since, before] = [schedule.now, arrived.length]
    sender.send(frame, traffic)
    const isThere = () => arrived.slice(before).some((one) => one.frame.length === frame.length)
    expect(schedule.run(600_000, isThere)).toBe(true)
    return schedule.now - since
  }
  return { sender, receiver, hosts, wire, arrived, arriving, run, timeOf }
}

test('[FL1] every frame arrives whole and once, and those of a lane in order', async () => {
  const traffic = fc.constantFrom(URGENT, CHAIN, { ...CHAIN, yields: true }, BACKGROUND)
  const sends = fc.array(fc.record({ traffic, length: fc.nat(40_000), pauseMs: fc.nat(60) }), { maxLength: 20 })
  await fc.assert(
    fc.property(sends, fc.constantFrom(50, 250, 100_000), (all, rate) => {
      const { sender, arrived, run } = linked(rate)
      const frames = all.map(({ length }, n) => Buffer.concat([Buffer.of(n), Buffer.alloc(length, `${n} of a frame`)]))
      for (const [n, { traffic, pauseMs }] of all.entries()) {
        sender.send(frames[n]!, traffic)
        run(pauseMs)
      }
      run(600_000)
      const order = arrived.map(({ frame }) => frame[0]!)
      for (const lane of ['urgent', 'chain', 'background']) {
        const isOfLane = (n: number) => all[n]!.traffic.lane === lane
        expect(order.filter(isOfLane)).toEqual([...all.keys()].filter(isOfLane))
      }
      expect(arrived.every(({ frame }) => frames[frame[0]!]!.equals(frame))).toBe(true)
      expect([sender.waitingBytes, sender.awaitedBytes]).toEqual([0, 0])
    }),
    { seed: seedOr(1), numRuns: 40 },
  )
})

test.each([62, 250, 1_250])('[FL1] at %i kB/s a large frame fills the link, and an urgent one passes it', (rate) => {
  const { sender, arrived, run, timeOf } = linked(rate)
  sender.send(filled(rate * 4_000, 1), CHAIN)
  run(2_000)
  expect(timeOf(filled(50, 2), URGENT)).toBeLessThan(150)
  run(2_400)
  expect(arrived).toHaveLength(2)
})

test('[FL1] a frame of the chain passes one in the background, which takes only a share of the link', () => {
  const { sender, run, timeOf } = linked(250)
  expect(timeOf(filled(1_000_000, 1), BACKGROUND)).toBeGreaterThan(1.5 * 4_000)
  sender.send(filled(1_000_000, 2), BACKGROUND)
  run(500)
  expect(timeOf(filled(10_000, 3), CHAIN)).toBeLessThan(150)
})

test('[FL1] the window grows on a wide link, shrinks when the link narrows, and is forgotten when it is not used', () => {
  const { sender, wire, run, timeOf } = linked(100_000, 40)
  const first = sender.width.windowBytes
  timeOf(filled(4_000_000, 1), CHAIN)
  run(100)
  expect(timeOf(filled(1_000_000, 2), CHAIN)).toBeLessThan(60)
  run(20_000)
  expect(sender.width.windowBytes).toBe(first)
  timeOf(filled(1_000_000, 3), CHAIN)
  wire.bytesPerMs = 250
  timeOf(filled(8_000_000, 4), CHAIN)
  expect(sender.width.windowBytes / wire.bytesPerMs).toBeLessThan(250)
})

test.each(['sender', 'receiver'] as const)('[FL1] a wide link keeps a large window when its %s is slow', (host) => {
  const windowIf = (saysMs: number) => {
    const { sender, hosts, timeOf } = linked(100_000, 1)
    timeOf(filled(4_000, 1), CHAIN)
    timeOf(filled(10_000, 2), CHAIN)
    hosts[host] = { readsMs: 150, saysMs }
    timeOf(filled(200_000, 3), CHAIN)
    return sender.width.windowBytes
  }
  expect(windowIf(150)).toBeGreaterThan(50_000)
  expect(windowIf(0), 'without its lateness').toBeLessThan(25_000)
})

test('[FL1] a peer that pretends to be slow lengthens the queue by four heartbeats at most, and only while it pretends', () => {
  const { sender, hosts, run, timeOf } = linked(250)
  hosts.receiver.saysMs = 1e9
  sender.send(filled(8_000_000, 1), CHAIN)
  run(15_000)
  expect(timeOf(filled(50, 2), URGENT)).toBeLessThan(150 + 4 * 50)
  hosts.receiver.saysMs = 0
  run(2_000)
  expect(timeOf(filled(51, 3), URGENT)).toBeLessThan(150)
})

test('[FL4] a link remembers the window of its last use beside small frames, until it has narrowed', () => {
  const { sender, wire, run, timeOf } = linked(100_000, 40)
  timeOf(filled(1_000_000, 1), CHAIN)
  for (let second = 0; second < 60; second++) {
    run(1_000)
    sender.send(filled(500, 2), URGENT)
  }
  expect(sender.width.windowBytes).toBeLessThan(10_000)
  expect(sender.width.lastUsedBytes).toBeGreaterThan(500_000)
  wire.bytesPerMs = 60
  timeOf(filled(50_000, 3), CHAIN)
  expect(sender.width.lastUsedBytes).toBeLessThan(10_000)
})

test('[FL2] a frame that is still on its way is not sent again, and one that has arrived is', () => {
  const { sender, arrived, run } = linked(250)
  for (let sent = 0; sent < 4; sent++) {
    sender.send(filled(100_000, 1), CHAIN)
    run(100)
  }
  run(1_000)
  expect(arrived).toHaveLength(1)
  sender.send(filled(100_000, 1), CHAIN)
  run(1_000)
  expect(arrived).toHaveLength(2)
})

test('[FL2] a frame that is repeated anyway is left out while the link is congested', () => {
  const { sender, arrived, run } = linked(1)
  sender.send(filled(3_000, 1), URGENT)
  run(1_000)
  sender.send(filled(10, 2), { ...URGENT, repeated: true })
  run(5_000)
  sender.send(filled(10, 3), { ...URGENT, repeated: true })
  run(1_000)
  expect(arrived.map(({ frame }) => frame[0])).toEqual([1, 3])
})

test('[FL3] both ends report the progress of a slow frame, also of one behind others, and none of a quick one', () => {
  const { sender, arriving, run } = linked(250)
  const reports: string[] = []
  const told = (name: string): Traffic => ({ ...CHAIN, onProgress: () => reports.push(name) })
  sender.send(filled(3_000, 1), told('quick'))
  run(1_000)
  expect([reports, arriving]).toEqual([[], []])
  sender.send(filled(250_000, 2), CHAIN)
  sender.send(filled(10, 3), told('first'))
  sender.send(filled(10, 4), told('second'))
  run(800)
  expect(new Set(reports)).toEqual(new Set(['first']))
  expect(reports.length).toBeGreaterThan(8)
  expect(arriving.length).toBeGreaterThan(8)
})

test.each([
  ['an empty packet', []],
  ['a receipt for nothing', [0b1_0000]],
  ['unknown flags', [0b10_0000, 1]],
  ['an unknown lane', [0b11, 1]],
  ['a tiny piece, which would pretend progress', [0b101, 1]],
  ['a piece of an urgent frame', [0b100, ...filled(4_096, 1)]],
])('[FL1] %s breaks the protocol', (_, bytes) => {
  expect(linked(250).receiver.receive(Uint8Array.from(bytes))).toBe(false)
})

test('[FL1] pieces of more than the largest frame break the protocol', () => {
  const { receiver } = linked(250)
  expect(receiver.receive(filled(LIMITS.peerFrameBytes + 1, 0b101))).toBe(true)
  expect(receiver.receive(Uint8Array.of(0b001, 1))).toBe(false)
})
