import { expect, test } from 'vitest'
import { A, B, C, foundedCluster, POLICY, token } from './fixture.ts'

const SETTLE = POLICY.settleTimeMs
const HOUR = 3_600_000

/** A has resigned to B, which has added A and C to the sync set. */
function handedOver(policy = {}) {
  const cluster = foundedCluster(policy)
  expect(cluster.handOver(B)).toEqual({ ok: true })
  cluster.reshape([B, A, C])
  return cluster
}

test('[EL8] switching back without an order waits for the settle time', () => {
  const cluster = handedOver()
  cluster.now += SETTLE - 1
  cluster.report(B)
  expect(cluster.handOver(A)).toMatchObject({ ok: false, code: 'SETTLING', retryAfterMs: 1 })
  cluster.now += 1
  expect(cluster.handOver(A)).toEqual({ ok: true })
})

test('[EL8, SG4] the resignation of a master whose engine has failed never waits, and does not count as a switch from a living master', () => {
  const cluster = handedOver({ switchesPerHour: 1 })
  const { living } = cluster.registry.switches
  expect(cluster.handOver(A)).toMatchObject({ ok: false, code: 'SETTLING' })
  expect(cluster.handOver(A, {}, { unable: true })).toEqual({ ok: true })
  expect(cluster.registry.switches.living).toEqual(living)
})

test('[EL8] the settle time survives a restart of the authority, and a new claim of the same master', () => {
  const cluster = handedOver()
  cluster.claim(B, { kind: 'own' })
  cluster.restart()
  for (const node of [A, B, C]) cluster.register(node)
  expect(cluster.handOver(A)).toMatchObject({ ok: false, code: 'SETTLING' })
})

test('[EL8] switching to a third node does not count as switching back', () => {
  const cluster = handedOver()
  expect(cluster.handOver(C)).toEqual({ ok: true })
})

test('[EL8] a switch from a dead or silent master never waits', () => {
  const dead = handedOver()
  dead.close(B)
  expect(dead.claim(A, { kind: 'refused' })).toEqual({ ok: true })
  const silent = handedOver({ switchesPerHour: 1 })
  silent.now += POLICY.masterTtlMs
  silent.report(A)
  expect(silent.claim(A, { kind: 'silence', forMs: 1_000 })).toEqual({ ok: true })
})

test('[EL8] a master that has resigned and left counts as dead, so the switch does not wait', () => {
  const cluster = handedOver({ switchesPerHour: 1 })
  expect(cluster.handOver(A)).toMatchObject({ ok: false, code: 'SETTLING' })
  cluster.close(B)
  expect(cluster.handOver(A)).toEqual({ ok: true })
})

test('[EL8] a master that has resigned and is no longer heard counts as dead although its session is open, because its log may be lost', () => {
  const cluster = handedOver({ switchesPerHour: 1 })
  cluster.now += 400
  cluster.report(B)
  cluster.now += 100
  const leftMs = POLICY.masterTtlMs - 100
  expect(cluster.handOver(A)).toMatchObject({ ok: false, code: 'SETTLING', retryAfterMs: leftMs })
  cluster.now += leftMs
  cluster.report(A)
  expect(cluster.handOver(A)).toEqual({ ok: true })
})

test('[EL8] the number of switches from a running master per hour is limited', () => {
  const cluster = handedOver({ switchesPerHour: 2 })
  const [first] = [cluster.now]
  cluster.now += SETTLE
  cluster.report(B)
  expect(cluster.handOver(A)).toEqual({ ok: true })
  cluster.reshape([A, B, C])
  cluster.now += SETTLE
  const leftMs = HOUR - (cluster.now - first)
  cluster.report(A)
  expect(cluster.handOver(C)).toMatchObject({ ok: false, code: 'SETTLING', retryAfterMs: POLICY.masterTtlMs })
  cluster.now += leftMs - 1
  cluster.report(A)
  expect(cluster.handOver(C)).toMatchObject({ ok: false, code: 'SETTLING', retryAfterMs: 1 })
  cluster.now += 1
  cluster.report(C)
  expect(cluster.handOver(C)).toEqual({ ok: true })
})

test('[EL8] switches from dead masters do not count towards that limit', () => {
  const cluster = foundedCluster({ switchesPerHour: 1 })
  cluster.close(A)
  cluster.claim(B, { kind: 'refused' })
  cluster.reshape([B, C])
  expect(cluster.handOver(C)).toEqual({ ok: true })
})

test('[EL8] a wall clock that is set back delays no switch', () => {
  const cluster = handedOver({ switchesPerHour: 1 })
  cluster.now -= 5_000
  expect(cluster.handOver(A)).toEqual({ ok: true })
})

/** A registry restored from a backup that is `times` switches old. The last master and its sync set have shown what they hold. */
function restoredAfter(times: 1 | 2) {
  const cluster = foundedCluster()
  const backup = cluster.registry
  expect(cluster.handOver(B)).toEqual({ ok: true })
  cluster.reshape([B, C])
  if (times === 2) {
    cluster.now += SETTLE / 2
    expect(cluster.handOver(C)).toEqual({ ok: true })
  }
  const { lastGrant, master } = cluster.registry
  const told = { version: cluster.version, syncSet: [A, B, C] }
  cluster.reshape(told.syncSet)
  cluster.restore(backup)
  cluster.offer()
  for (const node of told.syncSet) cluster.shows(node, lastGrant, told)
  expect(cluster.registry).toMatchObject({ restore: null, master })
  return cluster
}

test('[EL8, RG8] a restored registry learns of the switch from what its nodes show, and waits before switching back', () => {
  const cluster = restoredAfter(1)
  cluster.now += SETTLE - 1
  cluster.report(B, { token: token(2) })
  expect(cluster.handOver(A)).toMatchObject({ ok: false, code: 'SETTLING', retryAfterMs: 1 })
  expect(restoredAfter(1).handOver(C)).toEqual({ ok: true })
  cluster.now += 1
  expect(cluster.handOver(A)).toEqual({ ok: true })
})

test('[EL8, RG8] when it cannot know the previous master, every node has to wait', () => {
  const cluster = restoredAfter(2)
  cluster.now += SETTLE - 1
  cluster.report(C, { token: token(3) })
  for (const node of [A, B]) expect(cluster.handOver(node)).toMatchObject({ code: 'SETTLING', retryAfterMs: 1 })
  cluster.now += 1
  expect(cluster.handOver(A)).toEqual({ ok: true })
})
