import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { LIMITS } from '@baton/shared/base/limits'
import { describe, expect, test } from 'vitest'
import { DEFAULT_LIMITS } from '../../node-runtime/src/platform/memory-budget.ts'
import { untilTrue } from '../support/until-true.ts'
import { introduce, peerAt, peersOf, startNode } from '../unit/adapters/peer-links/mesh.ts'

const text = (value: string) => new TextEncoder().encode(value)
const read = (frame: Uint8Array) => new TextDecoder().decode(frame)

describe('links between nodes', () => {
  test('[ID5] every pair of nodes gets one link, opened by the node with the lower id', async () => {
    const nodes = await Promise.all(['c1-a', 'c1-b', 'c1-c', 'c1-d'].map((id) => startNode(id)))
    introduce(...nodes)
    await untilTrue('every node has three links', () => nodes.every(({ links }) => links.open().length === 3))
    for (const node of nodes) {
      expect(node.events.sort()).toEqual(nodes.filter((other) => other !== node).map(({ id }) => `+${id}`))
      expect(node.refused).toEqual([])
    }
    expect(nodes[0]!.links.open()[0]).toMatchObject({ cluster: 'c1', certificate: { network: 'receivables' } })
  })

  test('frames from one byte up to the limit arrive complete and in order, in both directions', async () => {
    const [a, b] = await Promise.all([startNode('c1-a'), startNode('c1-b')])
    introduce(a, b)
    await untilTrue('linked', () => a.links.isOpen(b.id) && b.links.isOpen(a.id))
    const sizes = [1, 125, 126, 65_535, 65_536, 1_000_000, LIMITS.peerFrameBytes]
    const sent = sizes.map((size) => randomBytes(size))
    for (const frame of sent) expect(a.links.send(b.id, frame)).toBe(true)
    for (let i = 0; i < 3_000; i++) {
      expect(a.links.send(b.id, text(`a${i}`))).toBe(true)
      expect(b.links.send(a.id, text(`b${i}`))).toBe(true)
    }
    await untilTrue('all there', () => b.frames.length === 3_000 + sent.length && a.frames.length === 3_000)
    for (const [i, frame] of sent.entries()) expect(Buffer.compare(b.frames[i]!.frame, frame)).toBe(0)
    expect(b.frames.slice(sent.length).map(({ frame }) => read(frame))).toEqual(
      Array.from({ length: 3_000 }, (_, i) => `a${i}`),
    )
    expect(a.frames.map(({ frame }) => read(frame))).toEqual(Array.from({ length: 3_000 }, (_, i) => `b${i}`))
    expect(a.links.bufferedBytes(b.id)).toBe(0)
  })

  test('a frame sent while the link opens is not lost', async () => {
    for (let round = 0; round < 5; round++) {
      const a = await startNode('c1-a')
      const b = await startNode('c1-b')
      const greet = (from: typeof a, to: typeof b) => {
        const push = from.events.push.bind(from.events)
        from.events.push = (...lines: string[]) => {
          from.links.send(to.id, text(`hello from ${from.id}`))
          return push(...lines)
        }
      }
      greet(a, b)
      greet(b, a)
      introduce(a, b)
      await untilTrue('both greeted', () => a.frames.length === 1 && b.frames.length === 1)
      await Promise.all([a.links.stop(), b.links.stop()])
    }
  })

  test('flush sends frames before a long synchronous task', async () => {
    const child = spawn(process.execPath, [join(import.meta.dirname, '../unit/adapters/peer-links/echo-process.ts')], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    try {
      const [line] = await once(child.stdout, 'data')
      const a = await startNode('c1-a')
      a.links.setPeers(peerAt('c1-b', `127.0.0.1:${String(line).trim()}`))
      await untilTrue('linked', () => a.links.isOpen('c1-b' as never))
      const answeredWithin = async (flush: boolean): Promise<number> => {
        const seen = a.frames.length
        a.links.send('c1-b' as never, text('when'))
        if (flush) a.links.flush()
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400)
        const blockedUntil = Date.now()
        await untilTrue('answered', () => a.frames.length > seen)
        return Number(read(a.frames.at(-1)!.frame)) - blockedUntil
      }
      await answeredWithin(true)
      // The receiver's wall clock shows when the frame arrived, compared with the end of the blocking task.
      expect(await answeredWithin(true)).toBeLessThan(0)
      expect(await answeredWithin(false)).toBeGreaterThanOrEqual(-1)
    } finally {
      child.kill('SIGKILL')
    }
  })

  test('[EL1] after `kill -9` the link closes, and a reconnect is refused', async () => {
    const child = spawn(process.execPath, [join(import.meta.dirname, '../unit/adapters/peer-links/echo-process.ts')], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    const [line] = await once(child.stdout, 'data')
    const a = await startNode('c1-a')
    a.links.setPeers(peerAt('c1-b', `127.0.0.1:${String(line).trim()}`))
    await untilTrue('linked', () => a.links.isOpen('c1-b' as never))
    expect(await a.links.probe('c1-b' as never)).toBe('open')
    child.kill('SIGKILL')
    await untilTrue('closed', () => a.events.includes('-c1-b lost'))
    expect(await a.links.probe('c1-b' as never)).toBe('refused')
    expect(a.links.send('c1-b' as never, text('x'))).toBe(false)
  })

  test('[EL1] a probe distinguishes a refused, an open and an unreachable peer', async () => {
    const [a, b] = await Promise.all([startNode('c1-a'), startNode('c1-b')])
    a.links.setPeers(peersOf([b]))
    expect(await a.links.probe(b.id)).toBe('open')
    expect(await a.links.probe('c1-z' as never)).toBe('timeout')
    await b.links.stop()
    expect(await a.links.probe(b.id)).toBe('refused')
    // No TCP connection leads to the broadcast address, so this is an unreachable host without network traffic.
    a.links.setPeers(peerAt('c1-b', '255.255.255.255:7001'))
    expect(await a.links.probe(b.id, 50)).toBe('timeout')
    expect(b.refused).toEqual([])
  })

  test('a peer that comes back is linked again automatically', async () => {
    const a = await startNode('c1-a')
    const b = await startNode('c1-b')
    introduce(a, b)
    await untilTrue('linked', () => a.links.isOpen(b.id))
    const port = b.links.port()
    await b.links.stop()
    await untilTrue('closed in order', () => a.events.includes('-c1-b closed'))
    const again = await startNode('c1-b', { port })
    await untilTrue('linked again', () => a.links.isOpen(b.id) && again.links.isOpen(a.id))
    expect(a.events).toEqual(['+c1-b', '-c1-b closed', '+c1-b'])
  })

  test('two nodes that dial each other at the same time end up with one link', async () => {
    for (let round = 0; round < 5; round++) {
      const [a, b] = await Promise.all([startNode('c1-a'), startNode('c1-b')])
      introduce(a, b)
      introduce(b, a)
      await untilTrue('linked', () => a.links.isOpen(b.id) && b.links.isOpen(a.id))
      expect([a.events, b.events, a.refused, b.refused]).toEqual([['+c1-b'], ['+c1-a'], [], []])
      await Promise.all([a.links.stop(), b.links.stop()])
    }
  })

  test('terminate closes the link to a silent peer, which is then dialed again', async () => {
    const [a, b] = await Promise.all([startNode('c1-a'), startNode('c1-b')])
    introduce(a, b)
    await untilTrue('linked', () => a.links.isOpen(b.id) && b.links.isOpen(a.id))
    b.links.terminate(a.id)
    expect(b.events.at(-1)).toBe('-c1-a terminated')
    await untilTrue('linked again', () => a.links.isOpen(b.id) && b.links.isOpen(a.id))
    expect(a.events).toEqual(['+c1-b', '-c1-b lost', '+c1-b'])
  })

  test('a peer that reads too slowly loses its link, and the queue never exceeds its limit', async () => {
    const child = spawn(process.execPath, [join(import.meta.dirname, '../unit/adapters/peer-links/echo-process.ts')], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    try {
      const [line] = await once(child.stdout, 'data')
      const a = await startNode('c1-a')
      a.links.setPeers(peerAt('c1-b', `127.0.0.1:${String(line).trim()}`))
      await untilTrue('linked', () => a.links.isOpen('c1-b' as never))
      child.kill('SIGSTOP')
      const frame = new Uint8Array(LIMITS.peerFrameBytes)
      let highest = 0
      let sent = 0
      while (a.links.send('c1-b' as never, frame)) {
        highest = Math.max(highest, a.links.bufferedBytes('c1-b' as never))
        if (++sent > 100) throw new Error('the queue has no limit')
        await new Promise((resolve) => setImmediate(resolve))
      }
      expect(a.events.at(-1)).toBe('-c1-b queue-full')
      expect(highest).toBeLessThanOrEqual(LIMITS.peerQueueBytes + DEFAULT_LIMITS.linkBytes)
      expect(highest).toBeGreaterThan(LIMITS.peerQueueBytes)
    } finally {
      child.kill('SIGKILL')
    }
  })

  test('unwanted peers lose their link, and new ones are dialed', async () => {
    const [a, b, c] = await Promise.all([startNode('c1-a'), startNode('c1-b'), startNode('c1-c')])
    a.links.setPeers(peersOf([b]))
    await untilTrue('b', () => a.links.isOpen(b.id))
    a.links.setPeers(peersOf([c]))
    await untilTrue('c', () => a.links.isOpen(c.id))
    expect(a.events).toEqual(['+c1-b', '-c1-b removed', '+c1-c'])
  })

  test('a port in use and a foreign address are errors that say what to do', async () => {
    const a = await startNode('c1-a')
    await expect(startNode('c1-b', { port: a.links.port() })).rejects.toMatchObject({
      code: 'PORT_TAKEN',
      details: { address: a.address() },
      remedy: expect.stringContaining(String(a.links.port())),
    })
    // TEST-NET-3 (RFC 5737): no host has this address.
    await expect(startNode('c1-b', { host: '203.0.113.1' })).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      remedy: expect.stringContaining('address of this host'),
    })
  })
})
