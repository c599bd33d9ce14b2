import type { Instant, LogIndex, UnixMs } from '@baton/shared/base/ids'
import { permissionsInForce } from '@baton/shared/core/mastership/registry/eligibility/permissions'
import { viewOf } from '@baton/shared/core/mastership/registry/view'
import { describe, expect, test } from 'vitest'
import { A, B, C, D, foundedCluster, lostCluster, outcomeOf, POLICY, REQUEST } from './fixture.ts'
import { restored } from './restored.ts'

const LOST = { kind: 'lost', forMs: POLICY.recoverAfterMs } as const

describe('allow-data-loss', () => {
  test('[RG6] makes the next claim of the named node a recovering grant, once, without waiting for silence', () => {
    const cluster = foundedCluster()
    cluster.register(D)
    expect(cluster.claim(C, LOST)).toMatchObject({ code: 'NOT_ELECTABLE' })
    expect(cluster.operator({ act: 'allow-data-loss', node: C })).toEqual({ ok: true })
    expect(cluster.last?.events).toMatchObject([{ event: 'data-loss-allowed', who: 'ann', why: 'maintenance' }])
    expect(cluster.claim(D, LOST)).toMatchObject({ code: 'NOT_ELECTABLE' })
    expect(cluster.claim(C, { kind: 'silence', forMs: 0 })).toMatchObject({ code: 'NOT_ELECTABLE' })
    expect(cluster.claim(C, LOST)).toEqual({ ok: true })
    expect(cluster.last?.events).toMatchObject([{ event: 'granted', who: C, why: expect.stringContaining('ann') }])
    expect(cluster.registry).toMatchObject({ master: C, syncSet: [C], dataLoss: null })
    expect(cluster.registry.recovery).not.toBeNull()
  })

  test('[RG6, EL6] allows a node of the sync set to return with an incomplete log', () => {
    const cluster = foundedCluster()
    cluster.close(A)
    cluster.now += POLICY.masterTtlMs
    const short = { durableIndex: 3 as LogIndex }
    expect(cluster.claim(B, LOST, short)).toMatchObject({ code: 'NOT_ELECTABLE' })
    cluster.operator({ act: 'allow-data-loss', node: B })
    expect(cluster.claim(B, LOST, short)).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ master: B, syncSet: [B], lastGrant: { recovering: true } })
  })

  test('[RG6] does not affect a node that can get a clean grant, and does not lift a bar', () => {
    const cluster = foundedCluster()
    cluster.close(A)
    cluster.now += POLICY.masterTtlMs
    cluster.operator({ act: 'allow-data-loss', node: B })
    expect(cluster.claim(B, { kind: 'silence', forMs: POLICY.masterTtlMs })).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ recovery: null, dataLoss: null, lastGrant: { recovering: false } })
    cluster.order('o-1', C)
    cluster.operator({ act: 'allow-data-loss', node: C })
    expect(cluster.claim(C, LOST)).toMatchObject({ code: 'NOT_ELECTABLE', why: 'c1-c is quarantined' })
  })

  test('[RG6] is used up by any grant, because it referred to the token before it', () => {
    const cluster = foundedCluster()
    cluster.operator({ act: 'allow-data-loss', node: C })
    cluster.claim(A, { kind: 'own' })
    expect(cluster.claim(C, LOST)).toMatchObject({ code: 'NOT_ELECTABLE' })
  })
})

describe('a fence on a live registry', () => {
  test('[RG6] stands in for the reports of other clusters if it names the sync set, unless those have got votes', () => {
    const cluster = lostCluster()
    cluster.elsewhere(POLICY.recoverAfterMs, 0)
    expect(cluster.fence(A)).toEqual({ ok: true })
    expect(cluster.claim(C, LOST)).toMatchObject({ code: 'NOT_ELECTABLE' })
    cluster.fence(B)
    cluster.elsewhere(0)
    expect(cluster.claim(C, LOST)).toMatchObject({ why: expect.stringContaining('received a vote') })
    cluster.elsewhere(POLICY.recoverAfterMs, 0)
    expect(cluster.claim(C, LOST)).toEqual({ ok: true })
    expect(cluster.registry.fenced).toBeNull()
  })

  test('[RG6] where recovery needs an operator, counts only if it names every node that could lead', () => {
    for (const nodes of [[], [B]]) {
      const cluster = lostCluster({ recovery: 'operator' })
      cluster.fence(...nodes)
      expect(cluster.claim(C, LOST)).toMatchObject({ code: 'NOT_ELECTABLE', why: expect.stringContaining(A) })
    }
  })

  test.each([
    ['ends when a named node reports with its log', true, false],
    ['stays when a named node reports without its log', false, true],
  ])('[RG6] %s', (_, complete, stays) => {
    const cluster = lostCluster({ recovery: 'operator' })
    cluster.fence(A, B)
    cluster.now += 1
    cluster.register(B)
    cluster.report(B, { complete })
    const context = { now: cluster.now as Instant, wallClock: cluster.now as UnixMs }
    expect(permissionsInForce(cluster.registry, cluster.state.hearing, context).fenced !== null).toBe(stays)
  })

  test('[RG13] releases the master from waiting for the copies of a node that has promised', () => {
    const { cluster, promise } = restored()
    promise()
    cluster.fence(A)
    expect(viewOf(cluster.registry, {} as never).promised).toEqual([B, C])
  })

  test('[RG6, DG4] is in the view until the grant', () => {
    const cluster = lostCluster({ recovery: 'operator' })
    const fencedAt = () => viewOf(cluster.registry, {} as never).fencedAt
    expect(fencedAt()).toBeUndefined()
    cluster.fence(A, B)
    expect(fencedAt()).toBe(cluster.registry.fenced!.at)
    expect(cluster.claim(C, LOST)).toEqual({ ok: true })
    expect(fencedAt()).toBeUndefined()
  })

  test('[RG6] applies only to the recorded token', () => {
    const cluster = lostCluster({ recovery: 'operator' })
    cluster.fence(A, B)
    cluster.claim(A, { kind: 'own' })
    cluster.now += POLICY.recoverAfterMs
    cluster.elsewhere(POLICY.recoverAfterMs)
    expect(cluster.claim(C, LOST)).toMatchObject({ code: 'NOT_ELECTABLE', why: expect.stringContaining('baton fence') })
  })

  test('[RG6] is refused for a node that has never registered', () => {
    expect(lostCluster().fence(A, D)).toMatchObject({ ok: false, code: 'BAD_REQUEST' })
  })
})

test('[RC4] an operator can end a recovery that cannot end by itself, and the operation is logged', () => {
  const cluster = lostCluster()
  cluster.claim(C, LOST)
  expect(cluster.operator({ act: 'end-recovery' })).toEqual({ ok: true })
  expect(cluster.last?.events).toMatchObject([{ event: 'recovery-ended', who: 'ann', why: 'maintenance' }])
  expect(cluster.registry).toMatchObject({ epoch: 2, master: C, recovery: null })
  expect(cluster.operator({ act: 'end-recovery' })).toEqual({ ok: true })
  expect(cluster.last?.events).toMatchObject([{ event: 'operator-repeated', who: 'ann' }])
})

test('[RG11] name and reason of an operator are limited in length, because they are sent to nodes', () => {
  const cluster = foundedCluster()
  for (const text of [{ by: 'x'.repeat(257) }, { why: 'x'.repeat(257) }]) {
    const asked = {
      kind: 'operator',
      from: REQUEST,
      by: 'ann',
      why: 'a test',
      action: { act: 'freeze' },
      ...text,
    } as const
    expect(outcomeOf(cluster.send(asked))).toMatchObject({ ok: false, code: 'BAD_REQUEST' })
  }
})

test('[RG11] every operation is an event with author and reason, and a refused one with the reason of the refusal', () => {
  const cluster = foundedCluster()
  cluster.operator({ act: 'allow-data-loss', node: D })
  const action = { act: 'allow-data-loss', node: D }
  expect(cluster.last?.events).toMatchObject([
    { event: 'operator-refused', who: 'ann', code: 'UNKNOWN_NODE', evidence: { kind: 'operator', action } },
  ])
})
