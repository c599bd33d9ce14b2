import type { Instant, Ms, PublicKey } from '@baton/shared/base/ids'
import { describe, expect, test } from 'vitest'
import { nodeSigner } from '../../../node-runtime/src/daemon/chain/verifier/signer.ts'
import { ed25519Verifier } from '../../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { systemClock } from '../../../node-runtime/src/platform/clock.ts'
import { createMetrics } from '../../../node-runtime/src/platform/metrics/metrics.ts'
import { METRICS } from '../../../node-runtime/src/platform/metrics/table.ts'
import { stallDetector } from '../../../node-runtime/src/platform/stall-detector.ts'
import { namedTimers } from '../../../node-runtime/src/platform/timers.ts'
import { NODE, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { untilTrue } from '../../support/until-true.ts'

const bytes = (text: string) => new TextEncoder().encode(text)

describe('named timers', () => {
  test('fire once, in order and never early; setting one again replaces it, and null cancels it', async () => {
    const fired: [string, number][] = []
    const started = systemClock.now()
    const timers = namedTimers<string>(systemClock, (name) => void fired.push([name, systemClock.now() - started]))
    timers.set('late', 60 as Ms)
    timers.set('early', 20 as Ms)
    timers.set('replaced', 10 as Ms)
    timers.set('replaced', 40 as Ms)
    timers.set('cancelled', 5 as Ms)
    timers.set('cancelled', null)
    await untilTrue('all', () => fired.length === 3)
    expect(fired.map(([name]) => name)).toEqual(['early', 'replaced', 'late'])
    for (const [[, at], least] of fired.map((one, i) => [one, [20, 40, 60][i]!] as const)) {
      expect(at).toBeGreaterThanOrEqual(least)
    }
  })

  test('do not fire after they are stopped', async () => {
    const fired: string[] = []
    const timers = namedTimers<string>(systemClock, (name) => void fired.push(name))
    timers.set('before', 1 as Ms)
    timers.stop()
    timers.set('after', 1 as Ms)
    let later = false
    setTimeout(() => {
      later = true
    }, 10)
    await untilTrue('a later timer', () => later)
    expect(fired).toEqual([])
  })
})

describe('[EL2] the stall detector', () => {
  test('reports a stall once, to the first caller that asks', async () => {
    let now = 0
    const stalls: number[] = []
    const clock = { now: () => now as Instant, wallNow: systemClock.wallNow }
    const detector = stallDetector({ clock, thresholdMs: () => 500 as Ms, onStall: (ms) => void stalls.push(ms) })
    detector.start()
    now = 400
    expect(detector.check()).toBe(0)
    now = 901
    expect(detector.check()).toBe(501)
    expect(detector.check()).toBe(0)
    expect(stalls).toEqual([501])
    detector.stop()
  })

  test('notices a blocked event loop without being asked', async () => {
    const stalls: number[] = []
    const detector = stallDetector({
      clock: systemClock,
      thresholdMs: () => 50 as Ms,
      onStall: (ms) => void stalls.push(ms),
    })
    detector.start()
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120)
    await untilTrue('noticed', () => stalls.length > 0)
    expect(stalls[0]).toBeGreaterThanOrEqual(115)
    detector.stop()
  })
})

describe('signing and verifying', () => {
  const signer = nodeSigner(NODE)
  const signed = (text: string) => {
    const message = bytes(text)
    return { key: signer.publicKey, message, signature: signer.sign(message) }
  }

  test('accepts exactly what the signer has signed, one by one and in bulk', async () => {
    const verifier = ed25519Verifier()
    const good = signed('vote')
    const wrong = [
      { ...good, message: bytes('another vote') },
      { ...good, key: OUTSIDER.publicKey },
      { ...good, signature: good.signature.map((byte, i) => (i === 3 ? byte ^ 1 : byte)) },
      { ...good, signature: good.signature.subarray(1) },
      { ...good, key: 'short' as PublicKey },
    ]
    expect(good.signature.constructor).toBe(Uint8Array)
    expect(verifier.verify(good)).toBe(true)
    for (const one of wrong) expect(verifier.verify(one)).toBe(false)
    expect(await verifier.verifyAll([good, ...wrong, good])).toEqual([true, false, false, false, false, false, true])
    expect(await verifier.verifyAll([])).toEqual([])
  })

  test('[ID6] small-order keys and non-canonical encodings never reach the native verification', async () => {
    const verifier = ed25519Verifier()
    const identity = Buffer.from('0100000000000000000000000000000000000000000000000000000000000000', 'hex')
    const forged = {
      key: identity.toString('base64url') as PublicKey,
      message: bytes('anything'),
      signature: new Uint8Array([...identity, ...new Uint8Array(32)]),
    }
    expect(verifier.verify(forged)).toBe(false)
    expect(await verifier.verifyAll([forged])).toEqual([false])
  })

  test('[GU4] a bulk verification does not block the event loop, and several at the same time all finish', async () => {
    const verifier = ed25519Verifier()
    const all = Array.from({ length: 600 }, (_, i) => signed(`transaction ${i}`))
    let iterations = 0
    let done = false
    const count = () => {
      iterations++
      if (!done) setImmediate(count)
    }
    setImmediate(count)
    const [first, second] = await Promise.all([verifier.verifyAll(all), verifier.verifyAll(all.slice(0, 100))])
    done = true
    expect(first.every(Boolean) && second.every(Boolean)).toBe(true)
    expect([first.length, second.length]).toEqual([600, 100])
    // On this thread, everything would run in one iteration.
    expect(iterations).toBeGreaterThan(20)
  })

  test('[GU4] signatures that a vote waits for are verified before those of client transactions', async () => {
    const verifier = ed25519Verifier()
    // Without a valid key, checks end on this thread in the order in which they are taken.
    const none = { ...signed('x'), key: 'short' as PublicKey }
    const order: string[] = []
    const bulk = verifier.verifyAll(Array.from({ length: 1_000 }, () => none)).then(() => order.push('clients'))
    const block = verifier.verifyAll([none], { isUrgent: true }).then(() => order.push('block'))
    await Promise.all([bulk, block])
    expect(order).toEqual(['block', 'clients'])
  })

  test('the cache of keys is limited, and a key that was evicted still verifies', () => {
    const verifier = ed25519Verifier()
    const good = signed('vote')
    expect(verifier.verify(good)).toBe(true)
    for (let i = 0; i < 5_000; i++) {
      const key = Buffer.alloc(32, i % 256)
      key.writeUInt16BE(i, 4)
      verifier.verify({ ...good, key: key.toString('base64url') as PublicKey })
    }
    expect(verifier.verify(good)).toBe(true)
  })
})

describe('metrics', () => {
  test('exactly the documented metrics are exported, all with the prefix baton_', async () => {
    const metrics = createMetrics('1.2.3')
    const text = await metrics.render()
    const names = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => [name, type])
    expect(names.sort()).toEqual(
      Object.entries(METRICS)
        .map(([name, { type }]) => [name, type])
        .sort(),
    )
    expect(names.every(([name]) => name!.startsWith('baton_'))).toBe(true)
    expect(text).toContain('baton_build_info{version="1.2.3"} 1')
  })

  test('gauges are set and cleared, counters add up, histograms fill their buckets', async () => {
    const metrics = createMetrics('0')
    metrics.set('baton_role', 1, { role: 'master' })
    metrics.clear('baton_role')
    metrics.set('baton_role', 1, { role: 'standby' })
    metrics.set('baton_height', 7)
    metrics.add('baton_peer_links_closed_total', 1, { reason: 'lost' })
    metrics.add('baton_peer_links_closed_total', 2, { reason: 'lost' })
    metrics.observe('baton_commit_seconds', 0.0002)
    const text = await metrics.render()
    expect(text).not.toContain('role="master"')
    for (const line of [
      'baton_role{role="standby"} 1',
      'baton_height 7',
      'baton_peer_links_closed_total{reason="lost"} 3',
      'baton_commit_seconds_bucket{le="0.0001"} 0',
      'baton_commit_seconds_bucket{le="0.00025"} 1',
    ]) {
      expect(text).toContain(`${line}\n`)
    }
    expect(Number(/^baton_process_resident_bytes (\d+)/m.exec(text)?.[1])).toBeGreaterThan(1e6)
  })
})
