import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { PEER_PROTOCOL } from '@baton/shared/formats/peer-messages'
import { expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { HANDSHAKE_MS } from '../../../node-runtime/src/daemon/links/transport/constants.ts'
import { openWire } from '../../support/connections/wire.ts'
import { untilTrue } from '../../support/until-true.ts'
import type { TestNode } from '../adapters/peer-links/mesh.ts'
import { knock, UPGRADE } from '../adapters/peer-links/wrong-sides.ts'
import { lyingRelay } from './lying-relay.ts'
import {
  certifyNode,
  knows,
  NOWHERE,
  openNode,
  openRelay,
  type RelayedOptions,
  untilSessions,
  wayOf,
} from './relayed.ts'

/** Two nodes that need a relay. `b` dials. */
async function closedPair(ofA: RelayedOptions, ofB = ofA) {
  const [a, b] = [
    await openNode('c1-a', { dialOnly: true, ...ofA }),
    await openNode('c2-a', { dialOnly: true, ...ofB }),
  ]
  knows(a, b, NOWHERE, { dialOnly: true })
  knows(b, a, NOWHERE, { dialOnly: true })
  return { a, b }
}

function twinsAt(...nodes: readonly TestNode[]): readonly unknown[] {
  return nodes.flatMap(({ events, refused }) => [
    ...events.filter((event) => event.startsWith('twin')),
    ...refused.filter(({ reason }) => reason === 'identity-in-use'),
  ])
}

test('[RL2] two nodes that only dial are joined by a relay, which passes large frames whole and in order', async () => {
  const { address } = await openRelay()
  const { a, b } = await closedPair({ relays: [address] })
  await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual([address, address])
  const frames = [1, 300_000, 20, 1_000_000].map((bytes) => randomBytes(bytes))
  for (const frame of frames)
    for (const [from, to] of [[a, b] as const, [b, a] as const]) from.links.send(to.id, frame, { lane: 'chain' })
  await untilTrue('all frames', () => a.frames.length + b.frames.length === 2 * frames.length)
  for (const node of [a, b])
    expect(node.frames.map(({ frame }, at) => frames[at]!.equals(frame))).toEqual(frames.map(() => true))
  await b.links.stop('STORAGE_FAILED')
  await expect.poll(() => a.events.at(-1)).toBe('-c2-a closed: STORAGE_FAILED')
  await expect.poll(() => a.links.whyMissing(b.id)?.why).toContain('no relay has both')
})

test('[RL2] a node uses the relay that only its peer names, and finds out by itself that the peer only dials', async () => {
  const { address } = await openRelay()
  const [a, b] = [
    await openNode('c1-a', { dialOnly: true }),
    await openNode('c2-a', { dialOnly: true, relays: [address] }),
  ]
  knows(a, b, b.address(), { relays: [address] })
  knows(b, a, a.address())
  await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual([address, address])
  expect([a.refused, b.refused]).toEqual([[], []])
  expect(a.relays.states()).toEqual([{ address, own: false, problem: null }])
})

test('[RL5] a link moves to the other relay when its relay dies', async () => {
  const relays = [await openRelay(), await openRelay()]
  const { a, b } = await closedPair({ relays: relays.map(({ address }) => address) })
  await expect.poll(() => wayOf(a)).not.toBeNull()
  const [used, other] = wayOf(a) === relays[0]!.address ? relays : relays.toReversed()
  await used!.relay.stop()
  await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual([other!.address, other!.address])
  expect(twinsAt(a, b)).toEqual([])
})

test.each(['swallows', 'trickles'] as const)(
  '[RL5] a link leaves a relay that keeps its sessions but %s the bytes',
  async (fault) => {
    const [liar, honest] = [await lyingRelay(), await openRelay()]
    const wire = await openWire(honest.relay.port())
    wire.cut('there')
    const { a, b } = await closedPair({ relays: [liar.address, wire.address], silentMs: 1_200 })
    await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual([liar.address, liar.address])
    wire.mend()
    wire.reset()
    await untilSessions(a, b)
    const chatter = setInterval(() => a.links.send(b.id, Uint8Array.of(1)), 5)
    onTestFinished(() => clearInterval(chatter))
    liar.fault = fault
    await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual([wire.address, wire.address])
    expect(twinsAt(a, b)).toEqual([])
  },
)

test('[RL2, ID5] a relay that joins a call with the wrong node opens no link', async () => {
  const liar = await lyingRelay()
  liar.answerer = 'c1-b'
  const other = await openNode('c1-b', { relays: [liar.address] })
  const { a, b } = await closedPair({ relays: [liar.address] })
  await expect.poll(() => b.refused[0]).toMatchObject({ reason: 'other-node', by: 'us', address: liar.address })
  expect([a.events, b.events, other.events]).toEqual([[], [], []])
})

test('[RL7] a node says why it has no session', async () => {
  const web = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void web.close())
  await once(web, 'listening')
  const peer = await openNode('c1-b')
  const node = await openNode('c1-a', {
    relays: [NOWHERE, `127.0.0.1:${(web.address() as AddressInfo).port}`, peer.address()],
  })
  const problems = [/ECONNREFUSED/, /^what answers there is no relay, or/, /^what answers there is no relay$/]
  await expect
    .poll(() => node.relays.states().map(({ problem }) => problem))
    .toEqual(problems.map((one) => expect.stringMatching(one)))
})

test('[RL2] a node ends its session with a relay that floods it, and opens the next one', async () => {
  const liar = await lyingRelay()
  await untilSessions(await openNode('c1-a', { relays: [liar.address], silentMs: 600_000 }))
  const session = liar.sessions.get('c1-a')!
  const calls = Array.from({ length: 1_000 }, () => JSON.stringify({ t: 'call', ticket: 'invented' }))
  for (const text of [...calls, ...Array(10).fill('x'.repeat(100_000))]) session.send(text)
  await expect.poll(() => liar.sessions.get('c1-a') !== session).toBe(true)
})

/** Two nodes of one cluster with a wire between them, and a relay beside it. */
async function wiredPair() {
  const relay = await openRelay()
  const options = { relays: [relay.address], silentMs: 1_200 }
  const [a, b] = [await openNode('c1-a', options), await openNode('c1-b', options)]
  const wire = await openWire(b.links.port())
  knows(b, a, NOWHERE)
  knows(a, b, wire.address)
  await untilSessions(a, b)
  await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual(['direct', 'direct'])
  return { a, b, wire, relay }
}

test('[RL5, ID9] a link goes around a cut, and returns to the direct way when that is mended', async () => {
  const { a, b, wire, relay } = await wiredPair()
  wire.cut('there', 'back')
  await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual([relay.address, relay.address])
  wire.mend()
  wire.reset()
  await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual(['direct', 'direct'])
  // The link through the relay still answered when it was replaced.
  expect(b.events.slice(-2)).toEqual(['-c1-a replaced', '+c1-a'])
  expect(twinsAt(a, b)).toEqual([])
})

test('[RL6, EL1] beyond a cut, a probe finds a process that has ended, and takes a lost relay for no crash', async () => {
  const [first, second] = await Promise.all([wiredPair(), wiredPair()])
  for (const { a, b, wire, relay } of [first, second]) {
    wire.cut('there', 'back')
    await expect.poll(() => wayOf(a)).toBe(relay.address)
    // No answer comes from this address: a name that is no address stands for packets that vanish.
    knows(a, b, 'nowhere')
    expect(await a.links.probe(b.id, 50)).toBe('timeout')
  }
  await first.b.links.stop()
  await expect.poll(() => first.a.links.probe(first.b.id)).toBe('refused')
  await second.relay.relay.stop()
  await expect.poll(() => wayOf(second.a)).toBeNull()
  expect(await second.a.links.probe(second.b.id)).toBe('timeout')
})

test('[RL5, ID9] a request that was held back behind a later one is dropped; one that was not announced is a twin', async () => {
  const { tls } = await certifyNode('c1-a')
  const b = await openNode('c1-b', { answerMs: HANDSHAKE_MS })
  const said = { 'x-baton-instance': 'one here', 'x-baton-attempt': 'series 5' }
  const headers = { ...said, 'x-baton-protocol': `${PEER_PROTOCOL.min}-${PEER_PROTOCOL.max}` }
  const link = new WebSocket(`wss://${b.address()}/peer`, { ...tls, rejectUnauthorized: false, headers })
  onTestFinished(() => link.terminate())
  await once(link, 'open')
  const request = (number: number) => UPGRADE.replace('\r\n', `\r\nx-baton-attempt: series ${number}\r\n`)
  expect(await knock(b.links.port(), tls, request(4))).toBe('')
  expect(b.refused).toEqual([])
  expect(await knock(b.links.port(), tls, request(6))).toContain('identity-in-use')
  expect(b.events).toEqual(['+c1-a'])
})

test('[RL2, ID9] a twin learns through the relay that it is one, and the first process keeps its session and its link', async () => {
  const { address } = await openRelay()
  const identity = await certifyNode('c1-a')
  const { a, b } = await closedPair({ relays: [address], identity }, { relays: [address], answerMs: HANDSHAKE_MS })
  await expect.poll(() => wayOf(b)).toBe(address)
  const twin = await openNode('c1-a', { dialOnly: true, identity, instance: 'twin' })
  // Like a process that has not started its links, it has no session.
  twin.relays.stop()
  knows(twin, b, NOWHERE, { dialOnly: true, relays: [address] })
  expect(await twin.links.askForTwins()).toMatchObject([{ twin: true }])
  expect([wayOf(a), b.events]).toEqual([address, ['+c1-a']])
})

test('[RL2] an attempt that a relay swallows ends in time, and the next one opens the link', async () => {
  const liar = await lyingRelay()
  liar.fault = 'swallows'
  const { a, b } = await closedPair({ relays: [liar.address] })
  await sleep(HANDSHAKE_MS / 2)
  liar.fault = null
  await expect.poll(() => [wayOf(a), wayOf(b)], { timeout: 2 * HANDSHAKE_MS }).toEqual([liar.address, liar.address])
}, 30_000)
