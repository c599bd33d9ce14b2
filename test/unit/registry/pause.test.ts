import type { UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, test } from 'vitest'
import { A, B, C, foundedCluster } from './fixture.ts'

const REFUSED = { kind: 'refused' } as const

function paused(forMs = 60_000) {
  const cluster = foundedCluster()
  expect(cluster.operator({ act: 'pause', until: (cluster.now + forMs) as UnixMs })).toEqual({ ok: true })
  return cluster
}

test('[RG10] has an author, a reason and an end, and all nodes are told', () => {
  const cluster = paused()
  expect(cluster.registry.pause).toEqual({ by: 'ann', why: 'maintenance', until: cluster.now + 60_000 })
  expect(cluster.last?.send.map(({ kind }) => kind)).toEqual(['reply', 'broadcast'])
  expect(cluster.last?.events).toMatchObject([{ event: 'paused', who: 'ann', why: 'maintenance' }])
})

test('[RG10] prevents grants to other nodes, and logs what would have happened', () => {
  const cluster = paused()
  cluster.close(A)
  cluster.now += 20_000
  expect(cluster.claim(B, REFUSED)).toMatchObject({ ok: false, code: 'PAUSED', retryAfterMs: 40_000 })
  const [event] = cluster.last?.events ?? []
  expect(event).toMatchObject({ event: 'claim-refused', who: B, code: 'PAUSED' })
  expect(event?.why).toContain(
    'the claim would be granted: the session of c1-a has closed, and its host refuses connections',
  )
})

test('[RG10] a claim that is refused for another reason keeps that reason, and the master may claim again', () => {
  const cluster = paused()
  expect(cluster.claim(C, REFUSED)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
  expect(cluster.claim(B, REFUSED)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
  expect(cluster.claim(A, { kind: 'own' })).toEqual({ ok: true })
  expect(cluster.registry.pause).not.toBeNull()
})

test('[RG10, RG9] also delays resignations and orders', () => {
  const cluster = paused()
  expect(cluster.handOver(B)).toMatchObject({ code: 'PAUSED' })
  cluster.order('o-1', A)
  expect(cluster.claim(B, { kind: 'ordered', order: 'o-1' })).toMatchObject({ code: 'PAUSED' })
  cluster.operator({ act: 'resume' })
  expect(cluster.claim(B, { kind: 'ordered', order: 'o-1' })).toEqual({ ok: true })
})

test('[RG10] ends by itself at its end time: the next grant or tick removes it', () => {
  const cluster = paused()
  cluster.close(A)
  cluster.now += 59_999
  expect(cluster.claim(B, REFUSED)).toMatchObject({ code: 'PAUSED', retryAfterMs: 1 })
  cluster.now += 1
  expect(cluster.claim(B, REFUSED)).toEqual({ ok: true })
  expect(cluster.registry.pause).toBeNull()

  const idle = paused()
  idle.now += 59_999
  idle.send({ kind: 'tick' })
  expect(idle.registry.pause).not.toBeNull()
  idle.now += 1
  expect(idle.send({ kind: 'tick' }).events).toMatchObject([{ event: 'pause-expired', who: 'ann' }])
  expect(idle.registry.pause).toBeNull()
})

test('[RG10] can be ended by an operator, and ending a missing one succeeds', () => {
  const cluster = paused()
  expect(cluster.operator({ act: 'resume' })).toEqual({ ok: true })
  expect(cluster.last?.events).toMatchObject([{ event: 'resumed' }])
  const before = cluster.registry
  expect(cluster.operator({ act: 'resume' })).toEqual({ ok: true })
  expect(cluster.registry).toBe(before)
})

test('[RG10] an end time in the past or too far away is refused', () => {
  const cluster = foundedCluster()
  for (const until of [cluster.now, cluster.now + LIMITS.pauseMs + 1]) {
    expect(cluster.operator({ act: 'pause', until: until as UnixMs })).toMatchObject({ code: 'BAD_REQUEST' })
  }
  expect(cluster.operator({ act: 'pause', until: (cluster.now + LIMITS.pauseMs) as UnixMs })).toEqual({ ok: true })
})
