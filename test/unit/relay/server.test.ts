import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import type { UnixMs } from '@baton/shared/base/ids'
import { expect, onTestFinished, test } from 'vitest'
import { handIn, openSession, openStream } from '../../../node-runtime/src/daemon/links/relay/node/requests.ts'
import { type News, RELAY_PATHS, readNews } from '../../../node-runtime/src/daemon/links/relay/protocol.ts'
import { wayTo } from '../../../node-runtime/src/daemon/links/transport/way.ts'
import { NOTICES_FILE } from '../../../node-runtime/src/setup/config/stored-notices.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { C2, OUTSIDER, OWNER_C2 } from '../../support/samples/fixed-network.ts'
import { C4, C5, ejection, FIFTH, FOUR } from '../../support/samples/four-members.ts'
import { keyOf, ProvenChanges } from '../../support/samples/proven-changes.ts'
import { type Certified, certify, NOW } from '../adapters/peer-links/mesh.ts'
import { knock } from '../adapters/peer-links/wrong-sides.ts'
import { certifyNode, openNode, openRelay, revocationOf, type TestRelay, untilSessions } from './relayed.ts'

/** A bare client of a relay. */
function clientOf({ address }: TestRelay, { tls }: Certified) {
  const ended = new AbortController()
  onTestFinished(() => ended.abort())
  const target = { way: wayTo(address), tls, signal: ended.signal }
  const news: News[] = []
  const tickets = () => news.flatMap((one) => (one.t === 'call' ? [one.ticket] : []))
  return {
    news,
    tickets,
    async session() {
      const { webSocket } = await openSession(target)
      webSocket.on('message', (data) => news.push(readNews(String(data))!)).resume()
      return webSocket
    },
    call: (name: string) => openStream(target, `${RELAY_PATHS.call}${name}`),
    answer: (ticket: string) => openStream(target, `${RELAY_PATHS.answer}${ticket}`),
    handIn: (...statements: string[]) => handIn(target, statements),
  }
}

type Client = ReturnType<typeof clientOf>

async function joined(caller: Client, called: Client, name: string): Promise<[Socket, Socket]> {
  const { length } = called.tickets()
  const calling = caller.call(name)
  await expect.poll(() => called.tickets().length).toBe(length + 1)
  return Promise.all([calling, called.answer(called.tickets().at(-1)!)])
}

async function nodesAt(relay: TestRelay, ...names: string[]): Promise<Client[]> {
  return Promise.all(names.map(async (name) => clientOf(relay, await certifyNode(name))))
}

test('[RL3] a relay serves only nodes with a valid certificate of its network', async () => {
  const relay = await openRelay()
  await clientOf(relay, await certifyNode('c1-b')).session()
  const invalid = [{ owner: OUTSIDER }, { network: 'other' as never }, { expiresAt: (NOW - 1) as UnixMs }]
  for (const flaw of invalid) {
    const client = clientOf(relay, await certify('c1-a', flaw))
    await expect(client.session()).rejects.toMatchObject({ refusal: 'certificate' })
    await expect(client.call('c1/c1-b')).rejects.toMatchObject({ refusal: 'certificate' })
  }
  expect(await knock(relay.relay.port(), {})).toContain('x-baton-relay-refused: certificate')
  expect(await knock(relay.relay.port(), (await certifyNode('c1-a')).tls)).toContain('x-baton-relay-refused: request')
})

test('[RL3] only the node that was called can answer, and only once; a name belongs to its cluster', async () => {
  const relay = await openRelay()
  const [a, b] = await nodesAt(relay, 'c1-a', 'c1-b')
  const namesake = clientOf(relay, await certify('c1-b', { cluster: C2, owner: OWNER_C2 }))
  await Promise.all([b!.session(), namesake.session()])
  await expect(a!.call('c1/c1-x')).rejects.toMatchObject({ refusal: 'absent' })
  const calling = a!.call('c1/c1-b')
  await expect.poll(() => b!.tickets().length).toBe(1)
  const [ticket] = b!.tickets() as [string]
  await expect(namesake.answer(ticket)).rejects.toMatchObject({ refusal: 'absent' })
  const [near, far] = await Promise.all([calling, b!.answer(ticket)])
  await expect(b!.answer(ticket)).rejects.toMatchObject({ refusal: 'absent' })
  near.write('hello')
  expect(String((await once(far.resume(), 'data'))[0])).toBe('hello')
  expect(namesake.tickets()).toEqual([])
})

test('[RL3] a second session of a node is refused while the first answers, and replaces one that does not', async () => {
  const relay = await openRelay()
  const identity = await certifyNode('c1-a')
  const first = await clientOf(relay, identity).session()
  await expect(clientOf(relay, identity).session()).rejects.toMatchObject({ refusal: 'in-use' })
  first.pause()
  await clientOf(relay, identity).session()
  await clientOf(relay, await certify('c1-a', { issuedAt: NOW })).session()
  await expect(clientOf(relay, identity).session()).rejects.toMatchObject({ refusal: 'certificate' })
})

test('[RL6] the others hear whether a session was reset or closed in order', async () => {
  const relay = await openRelay()
  const [a, b, c] = await nodesAt(relay, 'c1-a', 'c1-b', 'c1-c')
  await a!.session()
  ;(await b!.session()).close()
  ;(await c!.session()).terminate()
  await expect
    .poll(() => a!.news)
    .toEqual(
      expect.arrayContaining([
        { t: 'gone', name: 'c1/c1-b', reset: false },
        { t: 'gone', name: 'c1/c1-c', reset: true },
      ]),
    )
})

test('[RL3, ID8] a node hands in a revocation: the revoked node loses its session and its streams, also after a restart of the relay', async () => {
  const relay = await openRelay({ graceMs: 10 })
  const identity = await certifyNode('c1-a')
  const [revoked, other] = [clientOf(relay, identity), clientOf(relay, await certifyNode('c2-a'))]
  const session = await revoked.session()
  expect(await other.handIn('nonsense', await revocationOf('c1-a', identity, OUTSIDER))).toBe(true)
  const streams = await joined(other, revoked, 'c1/c1-a')
  const ends = Promise.all([session, ...streams.map((stream) => stream.resume())].map((one) => once(one, 'close')))
  await openNode('c1-b', { relays: [relay.address], statements: [await revocationOf('c1-a', identity)] })
  await ends
  await relay.relay.stop()
  const again = await openRelay({ dataFolder: relay.dataFolder })
  await expect(clientOf(again, identity).session()).rejects.toMatchObject({ refusal: 'certificate' })
})

test('[RL3] a relay refuses the data folder of another network', async () => {
  const { dataFolder } = await openRelay()
  await expect(openRelay({ dataFolder, genesis: FOUR })).rejects.toMatchObject({ code: 'DATA_FOLDER_FOREIGN' })
})

test('[RL3, MB42, MB43] a relay serves a newcomer that hands in its admission, and ends the session of a former member', async () => {
  const relay = await openRelay({ genesis: FOUR })
  const chain = new ProvenChanges(FOUR)
  const nodeOf = async (cluster: typeof C5) =>
    clientOf(relay, await certify(`${cluster}-a`, { cluster, owner: await keyOf(`owner ${cluster}`) }))
  const [leaving, newcomer] = [await nodeOf(C4), await nodeOf(C5)]
  const ended = once(await leaving.session(), 'close')
  await expect(newcomer.session()).rejects.toMatchObject({ refusal: 'certificate' })
  await newcomer.handIn(await chain.next({ kind: 'admit', member: FIFTH }), await chain.next(ejection(C4)))
  await newcomer.session()
  await ended
  await expect(leaving.session()).rejects.toMatchObject({ refusal: 'certificate' })
})

test('[RL4] a node has four streams to another one, answered or not', async () => {
  const [a, b] = await nodesAt(await openRelay({ callMs: 600_000 }), 'c1-a', 'c1-b')
  await b!.session()
  for (let count = 0; count < 4; count++) a!.call('c1/c1-b').catch(() => undefined)
  await expect.poll(() => b!.tickets().length).toBe(4)
  await expect(a!.call('c1/c1-b')).rejects.toMatchObject({ refusal: 'full' })
})

test('[RL4] a call without an answer ends, and frees its place', async () => {
  const [a, b] = await nodesAt(await openRelay({ callMs: 10 }), 'c1-a', 'c1-b')
  await b!.session()
  for (let count = 0; count < 5; count++) await expect(a!.call('c1/c1-b')).rejects.toMatchObject({ refusal: 'absent' })
})

test('[RL4, LM3] in a full relay, the member with the most streams gives one up, and only to a member with fewer', async () => {
  const relay = await openRelay({ places: { strangers: 64, streams: 3 } })
  const [a, b, other] = await nodesAt(relay, 'c1-a', 'c1-b', 'c2-a')
  await b!.session()
  const streams: Socket[] = []
  for (let count = 0; count < 3; count++) streams.push((await joined(a!, b!, 'c1/c1-b'))[0].resume())
  await expect(a!.call('c1/c1-b')).rejects.toMatchObject({ refusal: 'full' })
  await joined(other!, b!, 'c1/c1-b')
  await expect.poll(() => streams.map(({ destroyed }) => destroyed)).toEqual([false, false, true])
})

test('[RL4, LM3] strangers that connect and say nothing keep no node out', async () => {
  const relay = await openRelay({ places: { strangers: 4, streams: 4 } })
  const strangers = Array.from({ length: 20 }, () =>
    connect(relay.relay.port(), '127.0.0.1')
      .on('error', () => undefined)
      .resume(),
  )
  await expect.poll(() => strangers.filter(({ destroyed }) => !destroyed).length).toBeLessThanOrEqual(4)
  await untilSessions(await openNode('c1-a', { relays: [relay.address] }))
  expect(relay.logged.filter(({ event }) => event === 'connection-refused').length).toBeLessThanOrEqual(10)
})

test('[RL4, RL7] a node that does not read slows its sender; the metrics count, and the health names a disk that fails', async () => {
  const [port] = (await freePorts(1)) as [number]
  const relay = await openRelay({ monitor: { host: '127.0.0.1', port } })
  const ask = (path: string) => fetch(`http://127.0.0.1:${port}${path}`)
  const identity = await certifyNode('c1-a')
  const [a, b] = [clientOf(relay, identity), clientOf(relay, await certifyNode('c2-a'))]
  await b.session()
  const [sender, reader] = await joined(a, b, 'c2/c2-a')
  const passed = async () =>
    Number(/bytes_total{cluster="c1"} (\d+)/.exec(await (await ask('/metrics')).text())?.[1] ?? 0)
  // A stream ends if one side is silent.
  const pings = setInterval(() => reader.write('.'), 100)
  onTestFinished(() => clearInterval(pings))
  const sent = 48 << 20
  sender.resume().write(Buffer.alloc(sent))
  const seen = [0]
  await expect.poll(async () => seen.unshift(await passed()) && seen[0]! > 0 && seen[0] === seen[1]).toBe(true)
  expect(seen[0]).toBeLessThan(sent / 2)
  reader.resume()
  await expect.poll(passed, { timeout: 50_000 }).toBe(sent)
  expect(await (await ask('/metrics')).text()).toContain('baton_relay_sessions{cluster="c2"} 1')
  expect(await (await ask('/health')).json()).toEqual({ healthy: true, problem: null, sessions: 1, streams: 1 })
  mkdirSync(join(relay.dataFolder, NOTICES_FILE))
  expect(await b.handIn(await revocationOf('c1-a', identity))).toBe(false)
  expect((await ask('/health')).status).toBe(503)
})
