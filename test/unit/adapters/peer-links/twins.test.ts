import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer as createSecureServer } from 'node:https'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream'
import { PEER_PROTOCOL } from '@baton/shared/formats/peer-messages'
import { describe, expect, onTestFinished, test } from 'vitest'
import { WebSocketServer } from 'ws'
import { formatRange } from '../../../../node-runtime/src/daemon/links/transport/versions.ts'
import { untilTrue } from '../../../support/until-true.ts'
import { type Certified, certify, introduce, NOW, peerAt, peersOf, startNode, type TestNode } from './mesh.ts'
import type { TwinArguments } from './twin-process.ts'
import { knock, UPGRADE } from './wrong-sides.ts'

/** Generous, because the start of a process on a busy machine is not what is tested. */
const START_MS_MAX = 60_000
const STARTS = { timeout: 2 * START_MS_MAX }

interface Twin {
  readonly child: ChildProcess
  /** Its events, in order. */
  readonly said: string[]
}

/** A process of c1-a that dials these peers. It ends with the test. */
async function startTwin(instance: string, identity: Certified, peers: readonly TestNode[]): Promise<Twin> {
  const given: TwinArguments = {
    node: 'c1-a',
    instance,
    tls: identity.tls,
    now: NOW,
    peers: Object.fromEntries(peers.map((peer) => [peer.id, peer.address()])),
  }
  const program = join(import.meta.dirname, 'twin-process.ts')
  const child = spawn(process.execPath, [program, JSON.stringify(given)], { stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const said: string[] = []
  createInterface({ input: child.stdout! }).on('line', (line) => void said.push(line))
  await untilTrue(`${instance} to run`, () => said.some((line) => /^\d+$/.test(line)), START_MS_MAX)
  return { child, said }
}

describe('[ID9] of two processes with one identity', () => {
  test('the newcomer is refused while the earlier one answers; both learn of each other, and no link is replaced', async () => {
    const b = await startNode('c1-b', { instance: 'b' })
    const identity = await certify('c1-a')
    const first = await startNode('c1-a', { identity, instance: 'first' })
    first.links.setPeers(peersOf([b]))
    await untilTrue('first', () => b.links.isOpen(first.id))
    const second = await startNode('c1-a', { identity, instance: 'second' })
    second.links.setPeers(peersOf([b]))
    await untilTrue('refused more than once', () => second.refused.length > 2)
    expect(second.refused[0]).toMatchObject({
      reason: 'identity-in-use',
      by: 'them',
      node: 'c1-b',
      why: "another process with this node's key runs at 127.0.0.1 at first",
    })
    expect(b.refused[0]).toMatchObject({ reason: 'identity-in-use', by: 'us', node: 'c1-a' })
    expect(b.refused[0]!.why).toContain(
      'runs at 127.0.0.1 at first, so the later one at 127.0.0.1 at second is refused',
    )
    expect(first.events.slice(0, 2)).toEqual(['+c1-b', 'twin 127.0.0.1 at second by c1-b'])
    expect(b.events).toEqual(['+c1-a'])
    expect(second.events).toEqual([])
  })

  test('the newcomer with the higher id, which would normally wait to be dialed, asks and gets the reason', async () => {
    const a = await startNode('c1-a', { instance: 'a' })
    const identity = await certify('c1-b')
    const first = await startNode('c1-b', { identity, instance: 'first' })
    introduce(a, first)
    await untilTrue('first', () => a.links.isOpen(first.id))
    const second = await startNode('c1-b', { identity, instance: 'second' })
    second.links.setPeers(peersOf([a]))
    await untilTrue('told', () => second.refused.length > 0)
    expect(second.refused[0]).toMatchObject({ reason: 'identity-in-use', by: 'them', node: 'c1-a' })
    expect(await second.links.askForTwins()).toMatchObject([{ by: { node: 'c1-a' }, twin: true }])
    expect([a.events, first.events.slice(0, 1)]).toEqual([['+c1-b'], ['+c1-a']])
  })

  test('a copy of a running machine has the same process id, because its memory is the same, and is refused like any other', async () => {
    const b = await startNode('c1-b', { instance: 'b' })
    const identity = await certify('c1-a')
    const original = await startNode('c1-a', { identity, instance: 'same' })
    original.links.setPeers(peersOf([b]))
    await untilTrue('the original', () => b.links.isOpen(original.id))
    const copy = await startNode('c1-a', { identity, instance: 'same' })
    copy.links.setPeers(peersOf([b]))
    await untilTrue('refused', () => copy.refused.length > 0)
    expect(copy.refused[0]!.reason).toBe('identity-in-use')
    expect(b.events).toEqual(['+c1-a'])
  })

  test('a process that opens its link again replaces its old one', async () => {
    const b = await startNode('c1-b', { instance: 'b', answerMs: 60_000 })
    const a = await startNode('c1-a', { instance: 'a' })
    a.links.setPeers(peersOf([b]))
    await untilTrue('linked', () => a.links.isOpen(b.id) && b.links.isOpen(a.id))
    for (let i = 0; i < 5; i++) {
      a.links.terminate(b.id)
      await untilTrue('linked again', () => a.links.isOpen(b.id) && b.links.isOpen(a.id))
    }
    expect([a.refused, b.refused]).toEqual([[], []])
  })

  test('a question without a twin is answered accordingly, opens no link and is not a refusal', async () => {
    const [a, b, c] = await Promise.all(['c1-a', 'c1-b', 'c1-c'].map((id) => startNode(id, { instance: id })))
    b!.links.setPeers(peersOf([a!, c!]))
    const answers = await b!.links.askForTwins()
    expect(answers.map(({ by, twin }) => [by.node, twin])).toEqual([
      ['c1-a', false],
      ['c1-c', false],
    ])
    expect(a!.events).toEqual([])
    expect([a!.refused, b!.refused, c!.refused]).toEqual([[], [], []])
  })

  test('a program that does not identify its process gets no link, whichever side dials', async () => {
    const [a, b] = [await startNode('c1-a'), await startNode('c1-b')]
    const request = UPGRADE.replace(/x-baton-instance: .*\r\n/, '')
    expect(await knock(b.links.port(), (await certify('c1-a')).tls, request)).toContain('x-baton-refused: protocol')

    const server = createSecureServer({ ...(await certify('c1-b')).tls, requestCert: true, rejectUnauthorized: false })
    new WebSocketServer({ server }).on('headers', (headers) =>
      headers.push(`x-baton-protocol: ${formatRange(PEER_PROTOCOL)}`),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    a.links.setPeers(peerAt(b.id, `127.0.0.1:${(server.address() as AddressInfo).port}`))
    await untilTrue('the refusal', () => a.refused.length > 0)
    for (const { refused, events } of [a, b])
      expect([refused[0], events]).toMatchObject([{ reason: 'protocol', why: 'it does not identify its process' }, []])
  })

  test('of two newcomers at the same time, one is accepted', async () => {
    const b = await startNode('c1-b', { instance: 'b' })
    const identity = await certify('c1-a')
    const twins = await Promise.all(['x', 'y'].map((instance) => startNode('c1-a', { identity, instance })))
    for (const twin of twins) twin.links.setPeers(peersOf([b]))
    await untilTrue('one refused', () => twins.some(({ refused }) => refused.length > 0))
    expect(b.events).toEqual(['+c1-a'])
    expect(twins.filter(({ links }) => links.isOpen(b.id))).toHaveLength(1)
  })

  test('a frozen process loses its place to the newcomer, and is refused when it wakes up', STARTS, async () => {
    const b = await startNode('c1-b', { instance: 'b' })
    const identity = await certify('c1-a')
    const first = await startTwin('first', identity, [b])
    await untilTrue('first', () => b.links.isOpen('c1-a' as never))
    first.child.kill('SIGSTOP')
    const second = await startNode('c1-a', { identity, instance: 'second' })
    second.links.setPeers(peersOf([b]))
    await untilTrue('second in its place', () => second.links.isOpen(b.id))
    expect(b.events).toEqual(['+c1-a', '-c1-a replaced', '+c1-a'])
    first.child.kill('SIGCONT')
    await untilTrue('refused', () => first.said.some((line) => line.startsWith('refused identity-in-use by them')))
    expect(second.events.filter((event) => event.startsWith('-'))).toEqual([])
    expect(b.events).toHaveLength(3)
  })

  test('a process that is killed and started again does not have to wait', STARTS, async () => {
    const b = await startNode('c1-b', { instance: 'b', answerMs: 60_000 })
    const identity = await certify('c1-a')
    const first = await startTwin('first', identity, [b])
    await untilTrue('first', () => b.links.isOpen('c1-a' as never))
    const again = await startNode('c1-a', { identity, instance: 'again' })
    first.child.kill('SIGKILL')
    again.links.setPeers(peersOf([b]))
    // If it waited for the dead socket, a minute would pass.
    await untilTrue('back', () => again.links.isOpen(b.id))
    expect(b.refused.every(({ reason }) => reason === 'identity-in-use')).toBe(true)
  })
})

describe('[ID9, EL2] after a stall', () => {
  test('a process is not its own twin if a link overtakes its question from before the stall', async () => {
    const ofB = { instance: 'before' }
    const [a, b] = await Promise.all([startNode('c1-a', { instance: 'a', answerMs: 60_000 }), startNode('c1-b', ofB)])
    const slowWay = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void slowWay.close())
    await once(slowWay, 'listening')
    b.links.setPeers(peerAt(a.id, `127.0.0.1:${(slowWay.address() as AddressInfo).port}`))
    const answers = b.links.askForTwins()
    const [question] = (await once(slowWay, 'connection')) as [Socket]
    ofB.instance = 'after'
    a.links.setPeers(peersOf([b]))
    await untilTrue('linked', () => a.links.isOpen(b.id))
    pipeline(question, connect(a.links.port(), '127.0.0.1'), question, () => {})
    expect(await answers).toMatchObject([{ twin: false }])
    expect(b.events).toEqual(['+c1-a'])
  })

  test('frames leave, in order, after the other side has confirmed that the link still exists', async () => {
    const [a, b] = await Promise.all(['c1-a', 'c1-b'].map((id) => startNode(id, { instance: id })))
    introduce(a!, b!)
    await untilTrue('linked', () => a!.links.isOpen(b!.id) && b!.links.isOpen(a!.id))
    a!.links.confirm()
    for (let i = 0; i < 5; i++) a!.links.send(b!.id, Uint8Array.of(i))
    expect(a!.links.bufferedBytes(b!.id)).toBeGreaterThanOrEqual(5)
    await untilTrue('all there', () => b!.frames.length === 5)
    expect(b!.frames.map(({ frame }) => frame[0])).toEqual([0, 1, 2, 3, 4])
    expect(a!.events).toEqual(['+c1-b'])
  })

  test('nothing leaves on a link whose other side does not answer', STARTS, async () => {
    const identity = await certify('c1-a')
    const b = await startNode('c1-b', { instance: 'b' })
    const a = await startTwin('a', identity, [b])
    await untilTrue('linked', () => b.links.isOpen('c1-a' as never))
    a.child.kill('SIGSTOP')
    b.links.confirm()
    for (let i = 0; i < 3; i++) b.links.send('c1-a' as never, Uint8Array.of(i))
    expect(b.links.bufferedBytes('c1-a' as never)).toBeGreaterThanOrEqual(3)
    a.child.kill('SIGCONT')
    await untilTrue('echoed after its answer', () => b.frames.length === 3)
  })
})
