import { ZERO_HASH } from '@baton/shared/base/codec/hash-bytes'
import type { NodeId } from '@baton/shared/base/ids'
import type { Append } from '@baton/shared/formats/log/types'
import { PEER_PROTOCOL, type PeerMessage } from '@baton/shared/formats/peer-messages'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { PeerWire } from '../../../node-runtime/src/daemon/links/peer-wire.ts'
import { A, B, C, GuardBench, led } from '../guard/bench.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** A leads, and B and C follow. */
function master(syncSet = [A, B]) {
  const bench = led(new GuardBench([A, B, C]), syncSet, [B, C])
  const sent: (readonly [NodeId, PeerMessage])[] = []
  function send(to: NodeId, frame: Uint8Array): boolean {
    const decoded = decodePeer(frame, PEER_PROTOCOL.max)
    if (!decoded.ok) throw new Error(decoded.why)
    sent.push([to, decoded.message])
    return true
  }
  const wire = new PeerWire(
    () => ({ send, protocolOf: () => PEER_PROTOCOL.max }),
    { add() {} },
    () => bench.state(A),
    () => {},
  )
  function write(count: number, bytes = 1): void {
    for (let written = 0; written < count; written++) {
      const { stream = [] } = bench.step(A, { kind: 'append', entryKind: 'body', body: new Uint8Array(bytes) })
      for (const one of stream) if (one.kind === 'peer') wire.send(one.to, one.message)
    }
  }
  const got = (node: NodeId) => sent.filter(([to]) => to === node).map(([, message]) => message)
  return { bench, wire, write, got }
}

test('[GU1] a standby gets each entry at once, and an ordinary node the same log in few messages', () => {
  const { bench, write, got } = master()
  write(30)
  expect(got(B)).toHaveLength(30)
  vi.advanceTimersByTime(100)
  expect(got(C).length).toBeLessThanOrEqual(5)
  for (const message of got(C)) bench.step(C, { kind: 'message', from: A, message: message as Append })
  expect(bench.log(C)).toEqual(bench.log(A))
})

test('nothing waits while the master lacks a standby, and a large block never does', () => {
  const alone = master([A])
  alone.write(3)
  expect(alone.got(C)).toHaveLength(3)
  const { write, got } = master()
  write(1, 100_000)
  expect(got(C)).toHaveLength(1)
})

test('no message overtakes the entries that wait', () => {
  const { wire, write, got } = master()
  write(3)
  wire.send(C, { t: 'wantHeight', height: 1, round: 0, has: [], relay: false })
  expect(got(C).map(({ t }) => t)).toEqual(['append', 'wantHeight'])
})

test('entries for a link that has closed do not leave on the next one', () => {
  const { wire, write, got } = master()
  write(3)
  wire.linkClosed(C)
  vi.advanceTimersByTime(1_000)
  expect(got(C)).toEqual([])
})

test('[GU4] the newest result of the master leaves with its next message, behind the entries', () => {
  const { wire, write, got } = master()
  const result = (height: number) => ({ t: 'executed', height, result: ZERO_HASH }) as PeerMessage
  write(3)
  wire.send(C, result(1))
  wire.send(C, result(2))
  expect(got(C)).toEqual([])
  wire.send(C, { t: 'wantHeight', height: 1, round: 0, has: [], relay: false })
  expect(got(C)).toMatchObject([{ t: 'append' }, result(2), { t: 'wantHeight' }])
})
