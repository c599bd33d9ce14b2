/** A is the master and B its standby. */

import type { Instant, Ms, NodeId, UnixMs } from '@baton/shared/base/ids'
import { cutOf } from '@baton/shared/core/mastership/registry/nodes/cut'
import { expect, test } from 'vitest'
import { A, B, C, foundedCluster, type RegistryUnderTest, token } from './fixture.ts'

const WITHIN_MS = 3_000 as Ms

function cutCluster(): RegistryUnderTest {
  const cluster = foundedCluster()
  cluster.report(A, { links: [C], stranded: true })
  cluster.report(B, { links: [] })
  return cluster
}

function move(cluster: RegistryUnderTest, to: NodeId = B, under = cluster.token) {
  return cluster.send({ kind: 'move', token: under, to, withinMs: WITHIN_MS, why: 'the network is split' })
}

test('[SP2] a move lets the standby take over from the living master, by a clean grant', () => {
  const cluster = cutCluster()
  expect(move(cluster).events).toMatchObject([{ event: 'side-chosen', why: 'the network is split' }])
  expect(move(cluster).write).toEqual([])
  expect(cluster.claim(B, { kind: 'planned', switchover: cluster.registry.switchover!.id })).toEqual({ ok: true })
  expect(cluster.registry).toMatchObject({ master: B, recovery: null, bars: [], switchover: null })
})

test('[SP2] a move that was not carried out in time is dropped', () => {
  const cluster = cutCluster()
  move(cluster)
  cluster.now += WITHIN_MS
  expect(cluster.send({ kind: 'tick' }).events).toMatchObject([{ event: 'switchover-dropped' }])
})

test('[SP2, EL8] a move takes the place of a switchover that is planned for later, and says so', () => {
  const cluster = cutCluster()
  cluster.operator({ act: 'switchover', id: 'tonight', to: B, at: (cluster.now + 3_600_000) as UnixMs })
  expect(move(cluster).events.map(({ event }) => event)).toEqual(['side-chosen', 'switchover-dropped'])
})

test.each<[string, (cluster: RegistryUnderTest) => unknown]>([
  ['the master reports that it has all its links', (cluster) => cluster.report(A)],
  ['the master reaches a quorum', (cluster) => cluster.report(A, { links: [C] })],
  ['the standby has lost its log', (cluster) => cluster.report(B, { links: [], complete: false })],
  ['the standby has restarted', (cluster) => cluster.report(B, { links: [], restarted: true })],
  ['the session of the standby has closed', (cluster) => cluster.close(B)],
  ['the reports are old', (cluster) => Object.assign(cluster, { now: cluster.now + 2_000 })],
  ['the standby was removed', (cluster) => cluster.reshape([A])],
  ['switches are paused', (cluster) => cluster.operator({ act: 'pause', until: (cluster.now + 9_000) as UnixMs })],
  ['the registry is frozen', (cluster) => cluster.operator({ act: 'freeze' })],
])('[SP2, SP3] a move is refused when %s', (_when, change) => {
  const cluster = cutCluster()
  change(cluster)
  expect(move(cluster)).toMatchObject({ write: [], rejected: { code: 'NOT_ELECTABLE' } })
})

test('[SP3] a move under another token, or to a node that the master cannot add to its sync set, is refused', () => {
  const cluster = cutCluster()
  cluster.report(A, { links: [B], stranded: true })
  cluster.report(C, { links: [] })
  expect([move(cluster, B, token(0)).write, move(cluster, C).write]).toEqual([[], []])
})

test.each([
  ['begins with a switch to the standby, if only that has a link with it', [B], [B], B],
  ['waits, if the master has a link with it', [B, C], [A, B], undefined],
])('[SP2] a move to a restarted node %s', (_, ofMaster, ofRestarted, first) => {
  const cluster = foundedCluster()
  cluster.report(A, { links: ofMaster, stranded: true })
  cluster.report(B, { links: [A, C] })
  cluster.report(C, { links: ofRestarted, restarted: true })
  move(cluster, C)
  expect(cluster.registry.switchover?.to).toBe(first)
})

test('[SP3] a standby alone cannot report a cut', () => {
  const cluster = foundedCluster()
  cluster.report(A)
  cluster.report(B, { links: [] })
  expect(cutOf(cluster.state, { now: cluster.now as Instant, wallClock: cluster.now as UnixMs })).toBe(null)
})
