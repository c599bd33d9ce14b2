/** RG6 when the claiming node itself has lost what the sync set held. */
import type { LogIndex } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { describe, expect, test } from 'vitest'
import { A, B, C, foundedCluster, POLICY, type RegistryUnderTest, token } from './fixture.ts'

const AFTER = POLICY.recoverAfterMs
const LOST = { kind: 'lost', forMs: AFTER } as const
const EMPTY = { durableIndex: 0 as LogIndex, complete: false } as const
const EMPTY_CLAIM = { durableIndex: 0 as LogIndex } as const

/** The nodes in `empty` come back with empty disks and report. The others are gone. */
function emptied(...empty: (typeof A)[]): RegistryUnderTest {
  const cluster = foundedCluster()
  for (const node of [A, B, C]) cluster.close(node)
  cluster.now += AFTER
  for (const node of empty) {
    cluster.register(node)
    cluster.report(node, { ...EMPTY, role: 'follower' })
  }
  cluster.elsewhere(AFTER)
  return cluster
}

describe('a node of the sync set that has lost its log', () => {
  test.each([A, B])('[RG6 EL6] gets a recovering grant, alone in the sync set: %s', (node) => {
    const cluster = emptied(A, B, C)
    expect(cluster.claim(node, LOST, EMPTY_CLAIM)).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ epoch: 2, master: node, syncSet: [node], lastGrant: { recovering: true } })
  })

  test('[RG6 EL6] gets no grant with any other evidence', () => {
    const cluster = emptied(A, B, C)
    expect(cluster.claim(A, { kind: 'own' }, EMPTY_CLAIM)).toMatchObject({ code: 'STALE' })
    expect(cluster.claim(B, { kind: 'silence', forMs: AFTER }, EMPTY_CLAIM)).toMatchObject({ code: 'NOT_ELECTABLE' })
  })

  test('[RG6] waits recoverAfter for a node of the sync set with a complete log, counted from its last report', () => {
    const cluster = emptied(A)
    cluster.register(B)
    cluster.report(B)
    cluster.close(B)
    cluster.now += AFTER - 1
    cluster.elsewhere(AFTER)
    expect(cluster.claim(A, LOST, EMPTY_CLAIM)).toMatchObject({ code: 'NOT_ELECTABLE', retryAfterMs: 1 })
    cluster.now += 1
    expect(cluster.claim(A, LOST, EMPTY_CLAIM)).toEqual({ ok: true })
  })

  test('[RG6] is refused while a standby with a complete log reports, and that standby gets a clean grant', () => {
    const cluster = emptied(A)
    cluster.register(B)
    for (let waited = 0; waited < 3 * AFTER; waited += AFTER / 2) {
      cluster.now += AFTER / 2
      cluster.report(B)
      cluster.elsewhere(AFTER)
      expect(cluster.claim(A, LOST, EMPTY_CLAIM)).toMatchObject({ code: 'NOT_ELECTABLE', retryAfterMs: AFTER })
    }
    expect(cluster.claim(B, { kind: 'silence', forMs: AFTER })).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ master: B, recovery: null })
  })

  test('[RG6] comes after an ordinary node that has everything it ever acknowledged', () => {
    const cluster = emptied(A, B)
    cluster.register(C)
    cluster.report(C)
    expect(cluster.claim(A, LOST, EMPTY_CLAIM)).toMatchObject({
      code: 'NOT_ELECTABLE',
      why: expect.stringContaining('of c1-c opened'),
    })
    expect(cluster.claim(C, LOST)).toEqual({ ok: true })
  })

  test('[RG6, RG9] recovers the cluster despite an order against it, when no other node can', () => {
    const cluster = emptied(A)
    cluster.order('o-1', A)
    expect(cluster.claim(A, LOST, EMPTY_CLAIM)).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ epoch: 2, master: A, bars: [A], orders: [{ id: 'o-1' }] })
  })

  test('[RG6, RG9] leaves the recovery to another node while an order is active against it', () => {
    const cluster = emptied(A, B)
    cluster.order('o-1', A)
    expect(cluster.claim(A, LOST, EMPTY_CLAIM)).toMatchObject({
      code: 'NOT_ELECTABLE',
      why: `${A} is quarantined`,
      retryAfterMs: LIMITS.standbySilentMs,
    })
    expect(cluster.claim(B, LOST, EMPTY_CLAIM)).toEqual({ ok: true })
  })

  test('[RG6] waits until other clusters hear no votes of this one, because its predecessor may run with another disk', () => {
    const cluster = emptied(A)
    cluster.elsewhere(AFTER - 1)
    expect(cluster.claim(A, LOST, EMPTY_CLAIM)).toMatchObject({ code: 'NOT_ELECTABLE', retryAfterMs: 1 })
  })
})

describe('the recovering mark of a cluster that has lost its logs', () => {
  test('[RC3 EL6] omits nodes whose logs are known to be incomplete, so that none of them ends the recovery early', () => {
    const cluster = emptied(A, B)
    cluster.claim(A, LOST, EMPTY_CLAIM)
    expect(cluster.registry.recovery).toEqual({
      lastClean: { token: token(1), syncSet: [], short: [A, B], lengths: [A, B].map((node) => ({ node, length: 10 })) },
    })
    for (const from of [A, B]) {
      expect(cluster.recovered(A, { kind: 'log', from })).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
    }
    expect(cluster.recovered(A, { kind: 'height', height: 12 })).toEqual({ ok: true })
  })

  test('[RC3] keeps a node that has not reported, because its disk may be intact', () => {
    const cluster = emptied(A)
    cluster.claim(A, LOST, EMPTY_CLAIM)
    expect(cluster.registry.recovery?.lastClean.syncSet).toEqual([B])
    expect(cluster.recovered(A, { kind: 'log', from: B })).toEqual({ ok: true })
  })

  test.each([
    { claimants: [B], raised: A },
    { claimants: [A, B], raised: C },
    { claimants: [B, A], raised: C },
  ])('[RC3 EL6] wants $raised as long as a lost log, after claims of $claimants', ({ claimants, raised }) => {
    const cluster = foundedCluster()
    cluster.reshape([A, B, C])
    cluster.report(B, { durableIndex: 15 as LogIndex })
    for (const node of claimants) {
      for (const other of [A, B, C]) cluster.close(other)
      cluster.now += AFTER
      cluster.register(node)
      cluster.report(node, EMPTY)
      cluster.elsewhere(AFTER)
      expect(cluster.claim(node, LOST, EMPTY_CLAIM)).toEqual({ ok: true })
    }
    expect(cluster.registry.recovery?.lastClean.lengths).toContainEqual({ node: raised, length: 15 })
  })

  test('[RC3 EL6] drops a node that turns out to have lost its log when it gets a later grant', () => {
    const cluster = emptied(A)
    cluster.claim(A, LOST, EMPTY_CLAIM)
    cluster.close(A)
    cluster.now += AFTER
    cluster.register(B)
    cluster.report(B, EMPTY)
    cluster.elsewhere(AFTER)
    expect(cluster.claim(B, LOST, EMPTY_CLAIM)).toEqual({ ok: true })
    expect(cluster.registry.recovery).toEqual({
      lastClean: { token: token(1), syncSet: [], short: [A, B], lengths: [A, B].map((node) => ({ node, length: 10 })) },
    })
  })
})

test('[RG6 EL6] an ordinary node that once had a longer log gets the grant when no node has a complete one, and not before', () => {
  const cluster = emptied(A)
  cluster.register(C)
  cluster.report(C, { durableIndex: 3 as LogIndex })
  expect(cluster.claim(C, LOST, { durableIndex: 3 as LogIndex })).toEqual({ ok: true })
  const held = emptied(C)
  held.register(B)
  held.report(B)
  expect(held.claim(C, LOST, EMPTY_CLAIM)).toMatchObject({
    code: 'NOT_ELECTABLE',
    why: expect.stringContaining('of c1-b opened'),
  })
})
