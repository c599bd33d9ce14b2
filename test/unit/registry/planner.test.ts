/** PL2 to PL4: errors that standbys report, and the moves that follow. */
import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import type { MasterError } from '@baton/shared/core/mastership/registry/messages'
import { errorLines } from '@baton/shared/core/mastership/registry/operators/explain-errors'
import { memoryOf } from '@baton/shared/core/mastership/registry/planner/memory'
import { expect, test } from 'vitest'
import { A, B, C, foundedCluster, outcomeOf, REQUEST, type RegistryUnderTest, token } from './fixture.ts'

type Said = Partial<MasterError> & { readonly node?: NodeId }

/** Three seconds later, the standby reports an error. */
function report(cluster: RegistryUnderTest, said: Said = {}, afterMs = 3_000) {
  cluster.now += afterMs
  for (const node of [A, B]) cluster.report(node)
  const node = cluster.registry.master === A ? B : A
  const error = { error: 'missed-votes', why: 'it is late', forMs: 0, couldDoBetter: true } as const
  return cluster.send({ kind: 'masterError', from: REQUEST, node, token: cluster.token, ...error, ...said })
}

function takeOver(cluster: RegistryUnderTest): void {
  const { id, to } = cluster.registry.switchover!
  const old = cluster.registry.master
  expect(cluster.claim(to!, { kind: 'planned', switchover: id }, { coming: old })).toEqual({ ok: true })
  if (!cluster.registry.syncSet.includes(old)) expect(cluster.reshape([to!, old])).toEqual({ ok: true })
}

/** Reports a lasting fault until the master is replaced, and returns how long that took. */
function replace(cluster: RegistryUnderTest, said: Said = {}): number {
  const began = cluster.now
  while (cluster.registry.switchover === null && cluster.now - began < 4_000_000)
    report(cluster, { forMs: cluster.now - began, ...said })
  takeOver(cluster)
  return cluster.now - began
}

const lines = (cluster: RegistryUnderTest) => errorLines(memoryOf(cluster.registry), cluster.now)

test('[PL2, PL3] errors are counted by kind, and the third moves the master without barring it', () => {
  const cluster = foundedCluster()
  report(cluster, { error: 'late-votes' })
  expect(report(cluster).events).toMatchObject([{ event: 'error-counted', who: A }])
  expect(lines(cluster)).toEqual([
    `Errors of ${A} in epoch 1, seen by its standby: 1 × late-votes, 1 × missed-votes (2 of 3): it is late.`,
  ])
  expect(cluster.registry.switchover).toBeNull()
  const why = `${A} has failed: 1 × late-votes, 2 × missed-votes (3 of 3): it is late`
  expect(report(cluster).events).toMatchObject([{ event: 'master-failed', why }])
  takeOver(cluster)
  expect(cluster.registry).toMatchObject({ master: B, bars: [] })
})

test('[PL2] only a standby of the present token is heard, and one error is counted once', () => {
  const cluster = foundedCluster()
  for (const said of [{ node: A }, { node: C }, { token: token(0) }])
    expect(outcomeOf(report(cluster, said))).toMatchObject({ code: 'NOT_ELECTABLE' })
  report(cluster)
  expect(report(cluster, {}, 1_000).write).toEqual([])
  expect(memoryOf(cluster.registry).errors).toMatchObject([{ score: 1 }])
})

test('[PL2] errors survive a restart of the arbiter, and lapse a minute after the last', () => {
  const cluster = foundedCluster()
  report(cluster)
  cluster.restart()
  for (const node of [A, B]) cluster.register(node)
  report(cluster, {}, 59_000)
  expect(memoryOf(cluster.registry).errors).toMatchObject([{ score: 2 }])
  report(cluster, {}, 60_000)
  expect(memoryOf(cluster.registry).errors).toMatchObject([{ score: 1 }])
})

test('[PL3] a master stays while its standby could do no better, at two writes a minute', () => {
  const cluster = foundedCluster()
  const writes = Array.from({ length: 43 }, () => report(cluster, { couldDoBetter: false }).write).slice(3)
  expect([cluster.registry.switchover, writes.flat().length]).toEqual([null, 4])
  report(cluster)
  expect(cluster.registry.switchover).toMatchObject({ to: B, due: true })
})

test('[PL3, RG10] a pause holds the move up, and the limits on switches do not', () => {
  const cluster = foundedCluster({ switchesPerHour: 1, settleTimeMs: 600_000 })
  cluster.operator({ act: 'pause', until: (cluster.now + 60_000) as UnixMs })
  for (let error = 0; error < 5; error++) report(cluster)
  expect(cluster.registry.switchover).toBeNull()
  cluster.operator({ act: 'resume' })
  expect(replace(cluster, { error: 'late-votes' })).toBe(3_000)
  expect(replace(cluster)).toBe(3_000)
})

test('[PL4] a move that has made things worse is undone at the first error', () => {
  const cluster = foundedCluster()
  expect(replace(cluster, { error: 'late-votes' })).toBe(9_000)
  expect(replace(cluster, { error: 'result-mismatch' })).toBe(3_000)
  expect(cluster.registry.master).toBe(A)
})

test('[PL4] a fault that every master has causes fewer and fewer switches', () => {
  const cluster = foundedCluster()
  const seconds = Array.from({ length: 9 }, () => replace(cluster) / 1_000)
  expect(seconds).toEqual([9, 30, 30, 60, 60, 120, 120, 240, 240])
})

test('[PL4] so does a short fault that comes again after each trial', () => {
  const cluster = foundedCluster()
  for (let burst = 0; burst < 52; burst++) {
    cluster.now += 61_000
    for (let error = 0; error < 3; error++) report(cluster, { forMs: 3_000 * error })
    if (cluster.registry.switchover !== null) takeOver(cluster)
  }
  expect(cluster.registry.epoch).toBeLessThan(16)
})

test('[PL4] a new fault that lasts moves the master within 30 s, however long its standby must still wait', () => {
  const cluster = foundedCluster()
  for (let move = 0; move < 11; move++) replace(cluster)
  cluster.now += 100_000
  expect(replace(cluster)).toBe(24_000)
})

test('[PL4, EL9] a node that has failed is not home again before its wait is over, or an operator clears it', () => {
  const cluster = foundedCluster({ settleTimeMs: 1_000 })
  replace(cluster)
  const goHome = () => {
    for (const node of [A, B]) cluster.report(node)
    const asked = { node: B, token: cluster.token, id: 'h-1', to: A, why: 'it goes home' }
    return outcomeOf(cluster.send({ kind: 'switchover', from: REQUEST, ...asked }))
  }
  cluster.now += 10_000
  expect(goHome()).toMatchObject({ code: 'SETTLING', retryAfterMs: 20_000 })
  expect(lines(cluster)).toEqual([expect.stringContaining(`baton clear ${A}`)])
  expect(cluster.operator({ act: 'clear', node: A })).toEqual({ ok: true })
  expect([lines(cluster), goHome()]).toEqual([[], { ok: true }])
})

test('[PL4] a trial at home ends with its first error, and one without an error clears the node', () => {
  const cluster = foundedCluster({ settleTimeMs: 1_000 })
  const goHome = (id: string) => {
    cluster.now += 61_000
    for (const node of [A, B]) cluster.report(node)
    cluster.send({ kind: 'switchover', from: REQUEST, node: B, token: cluster.token, id, to: A, why: 'it goes home' })
    takeOver(cluster)
  }
  replace(cluster)
  goHome('h-1')
  expect(replace(cluster, { error: 'late-votes' })).toBe(3_000)
  goHome('h-2')
  cluster.now += 60_000
  expect(lines(cluster)).toEqual([])
})

test('[PL4] a node that an operator makes master again is no longer shown as failed after a minute', () => {
  const cluster = foundedCluster({ settleTimeMs: 1_000 })
  replace(cluster)
  cluster.now += 5_000
  expect(cluster.handOver(A)).toEqual({ ok: true })
  cluster.now += 60_000
  expect(lines(cluster)).toEqual([])
})

test('[PL2, NW5] `clear` hides no error that the directory goes on counting', () => {
  const cluster = foundedCluster()
  const tally = { counts: { 'result-mismatch': 2 }, score: 2, threshold: 3, forMs: 60_000 }
  cluster.send({ kind: 'tally', node: A, token: cluster.token, ...tally })
  cluster.operator({ act: 'clear', node: A })
  expect(lines(cluster)).toEqual([expect.stringContaining('seen by the other members: 2 × result-mismatch (2 of 3)')])
})

test('[PL4] a fault of 24 s that returns on every master causes at most twenty switches in three hours', () => {
  const cluster = foundedCluster()
  for (const end = cluster.now + 3 * 3_600_000; cluster.now < end; cluster.now += 61_000) {
    for (let forMs = 0; forMs < 24_000 && cluster.registry.switchover === null; forMs += 3_000)
      report(cluster, { forMs })
    if (cluster.registry.switchover !== null) takeOver(cluster)
  }
  expect(cluster.registry.epoch - 1).toBeLessThanOrEqual(20)
})

test('[PL4] a new lasting fault ends the wait of a standby, also if it is milder than the failure of that standby', () => {
  const cluster = foundedCluster()
  for (let moves = 0; moves < 6; moves++) replace(cluster)
  cluster.now += 61_000
  expect(replace(cluster, { error: 'late-votes' })).toBe(24_000)
})

test('[PL4, NW5] an order for missed votes does not return the mastership to a node that still waits; one with a bar does', () => {
  const order = { kind: 'order', id: 'o-1', node: B, cause: 'threshold', why: '3 × missed-votes' } as const
  const [waiting, barred] = [foundedCluster(), foundedCluster()]
  for (const cluster of [waiting, barred]) {
    replace(cluster)
    expect(cluster.send({ ...order, bars: false })).toMatchObject({ write: [], rejected: { code: 'SETTLING' } })
  }
  barred.send({ ...order, bars: true })
  expect(barred.registry).toMatchObject({ orders: [{ node: B }], bars: [B] })
  waiting.now += 30_000
  waiting.send({ ...order, bars: false })
  expect(waiting.registry).toMatchObject({ orders: [{ node: B }], bars: [] })
})
