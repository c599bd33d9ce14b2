import type { Instant, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { whyStill } from '@baton/shared/core/mastership/registry/operators/self-restore'
import { describe, expect, test } from 'vitest'
import { A, B, C, foundedCluster, outcomeOf, REQUEST, RegistryUnderTest, token } from './fixture.ts'
import { restored } from './restored.ts'

const OWN = { kind: 'own' } as const

test('[RG13] a long reason of a freeze keeps its beginning, and the advice', () => {
  const { registry, state, now } = foundedCluster()
  const frozen = { ...registry, frozen: `ann: ${'why '.repeat(LIMITS.whyCharacters)}` }
  const text = whyStill({ ...state, registry: frozen }, now as Instant)
  expect(text).toMatch(/^ann: why .*raise-generation c1$/)
  expect(text).toHaveLength(LIMITS.whyCharacters)
})

test('[RG13, EL6] a frozen empty registry does not call a claimant unelectable', () => {
  const claim = foundedCluster().claimOf(B, { kind: 'refused' })
  const cluster = new RegistryUnderTest()
  cluster.create()
  cluster.operator({ act: 'freeze' })
  const step = cluster.send({ kind: 'claim', from: REQUEST, claim, resignation: null })
  expect(outcomeOf(step)).toMatchObject({ code: 'CLUSTER_FROZEN' })
})

describe('accept-incomplete-restore', () => {
  test('[RG8] an empty registry records a master that it knows, although a higher grant names one that it does not', () => {
    const { granted } = restored()
    const cluster = new RegistryUnderTest()
    cluster.create()
    cluster.raise(1)
    for (const node of [A, C]) cluster.register(node)
    cluster.shows(C, granted)
    cluster.shows(A, foundedCluster().registry.lastGrant)
    cluster.operator({ act: 'accept-incomplete-restore' })
    expect(cluster.registry).toMatchObject({ master: A, generation: 1, recovery: { lastClean: { syncSet: [] } } })
  })

  test('[RG8, RC3] ends the wait: the next grant is recovering, based on the best state that was shown', () => {
    const { cluster, granted, addedC } = restored()
    cluster.shows(B, granted, addedC)
    expect(cluster.operator({ act: 'accept-incomplete-restore' })).toEqual({ ok: true })
    expect(cluster.last?.events).toMatchObject([{ event: 'restore-accepted', who: 'ann' }])
    const lastClean = { token: token(2), syncSet: [] }
    expect(cluster.registry).toMatchObject({ master: B, syncSet: [B, C], recovery: { lastClean }, restore: null })
    expect(cluster.claim(B, OWN)).toEqual({ ok: true })
    expect(cluster.registry.lastGrant).toMatchObject({ ...token(3, 1), recovering: true })
    expect(cluster.registry.recovery).toEqual({ lastClean })
    // The nodes that could show more may have been removed from the sync set since, so no log ends the recovery.
    for (const from of [A, B, C]) {
      expect(cluster.recovered(B, { kind: 'log', from })).toMatchObject({ code: 'STATEMENT_INVALID' })
    }
  })

  test('[RG8] a later witness with a higher token of the old generation freezes nothing, because the next grant recovers anyway', () => {
    const { cluster, granted } = restored()
    cluster.shows(A, null)
    cluster.operator({ act: 'accept-incomplete-restore' })
    cluster.close(B)
    cluster.register(B)
    cluster.shows(B, granted)
    const lastClean = { token: token(2), syncSet: [] }
    expect(cluster.registry).toMatchObject({
      frozen: null,
      master: B,
      generation: 1,
      epoch: 2,
      recovery: { lastClean },
    })
    // It is still master, and claims a token of the new generation.
    expect(cluster.claim(B, OWN)).toEqual({ ok: true })
    expect(cluster.registry.lastGrant).toMatchObject({ ...token(3, 1), recovering: true })
    cluster.shows(B, { ...granted, ...token(9, 1) })
    expect(cluster.registry.frozen).toMatch(/higher token/)
  })

  test('[RG8] such a witness changes nothing while the registry is frozen again', () => {
    const { cluster, granted } = restored()
    cluster.shows(A, null)
    cluster.operator({ act: 'accept-incomplete-restore' })
    cluster.operator({ act: 'freeze' })
    const { master, epoch, syncSet } = cluster.registry
    cluster.close(B)
    cluster.register(B)
    cluster.shows(B, granted)
    expect(cluster.registry).toMatchObject({ master, epoch, syncSet, frozen: expect.any(String) })
  })

  test('[RG8] after a complete restore, such a node does freeze the registry, because a clean grant might omit what it holds', () => {
    const { cluster, granted, addedC } = restored()
    cluster.shows(B, granted, addedC)
    cluster.shows(C, granted, addedC)
    expect(cluster.registry).toMatchObject({ master: B, restore: null, recovery: null })
    cluster.shows(A, { ...granted, ...token(3), node: A, syncSet: [A], recovering: true })
    expect(cluster.registry.frozen).toMatch(/higher token/)
  })

  test('[RG8] keeps a master that never registered here only as the last clean one', () => {
    const cluster = foundedCluster()
    const stranger = 'c1-x' as NodeId
    const theirs = { ...cluster.registry.lastGrant, ...token(7), node: stranger, syncSet: [stranger] }
    cluster.operator({ act: 'freeze' })
    cluster.raise(1)
    cluster.register(A)
    cluster.shows(A, theirs)
    cluster.operator({ act: 'accept-incomplete-restore' })
    expect(cluster.registry).toMatchObject({ master: A, recovery: { lastClean: { token: token(7) } } })
    cluster.claim(A, OWN)
    expect(cluster.registry.lastGrant).toMatchObject({ generation: 1, recovering: true })
  })

  test('[RG8] leaves a node that never registered here out of the sync set', () => {
    const cluster = foundedCluster()
    const stranger = 'c1-x' as NodeId
    cluster.operator({ act: 'freeze' })
    cluster.raise(1)
    cluster.register(A)
    cluster.shows(A, { ...cluster.registry.lastGrant, ...token(7), syncSet: [A, stranger] })
    cluster.operator({ act: 'accept-incomplete-restore' })
    expect(cluster.registry).toMatchObject({ master: A, syncSet: [A], recovery: { lastClean: { token: token(7) } } })
  })

  test('[RG8] is refused when no restore is in progress', () => {
    expect(foundedCluster().operator({ act: 'accept-incomplete-restore' })).toMatchObject({ code: 'BAD_REQUEST' })
  })
})
