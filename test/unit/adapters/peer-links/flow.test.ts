import { Flow } from '@baton/shared/wire/flow'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openWire } from '../../../support/connections/wire.ts'
import { untilTrue } from '../../../support/until-true.ts'
import { peerAt, peersOf, startNode } from './mesh.ts'

const LARGE = Uint8Array.from({ length: 300_000 }, (_, at) => at % 251)
const SMALL = Uint8Array.of(1)

/** `a` dials `b` over a wire with a delay. */
async function linked(lateMs = 0) {
  const a = await startNode('c1-a')
  const b = await startNode('c1-b', { lateMs: () => lateMs })
  const wire = await openWire(b.links.port())
  wire.delay(20)
  b.links.setPeers(peersOf([a]))
  a.links.setPeers(peerAt(b.id, wire.address))
  await untilTrue('linked', () => a.links.isOpen(b.id) && b.links.isOpen(a.id))
  const received = async (count: number) => {
    await untilTrue('the frames', () => b.frames.length === count)
    return b.frames.map(({ frame }) => [LARGE, SMALL].findIndex((sent) => Buffer.compare(sent, frame) === 0))
  }
  return { a, b, received }
}

test('[FL1 FL3] an urgent frame passes a large one, whose progress is reported', async () => {
  const { a, b, received } = await linked()
  let reports = 0
  a.links.send(b.id, LARGE, { lane: 'chain', onProgress: () => reports++ })
  a.links.send(b.id, SMALL)
  expect(a.links.hasRoom(b.id)).toBe(false)
  expect(await received(2)).toEqual([1, 0])
  expect(reports).toBeGreaterThan(0)
  expect(a.links.hasRoom(b.id)).toBe(true)
})

test('[FL1] a link that is closed in order first sends what waits for the window', async () => {
  const { a, b, received } = await linked()
  a.links.send(b.id, LARGE, { lane: 'chain' })
  await a.links.stop()
  expect(await received(1)).toEqual([0])
})

test('[FL1] a host that is 100 ms late says so in its receipts', async () => {
  const { a, b, received } = await linked(100)
  const packets = vi.spyOn(Flow.prototype, 'receive')
  onTestFinished(() => packets.mockRestore())
  a.links.send(b.id, LARGE, { lane: 'chain' })
  expect(await received(1)).toEqual([0])
  expect([...packets.mock.calls.find(([packet]) => packet[0] === 16)![0]]).toEqual([16, 25])
})
