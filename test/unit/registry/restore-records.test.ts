/** RG13: what a restore takes from the records that its nodes have kept. */
import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import { recordOf, viewOf } from '@baton/shared/core/mastership/registry/view'
import { describe, expect, test } from 'vitest'
import { A, B, C, foundedCluster, type Kept, lostCluster, type RegistryUnderTest, token } from './fixture.ts'

const OWN = { kind: 'own' } as const
const ALL = [A, B, C]
const WITNESSED = { hasWitnesses: true }

/**
 * The registry is put back to `backup`, and restores itself. Each node shows the last grant and `kept`, by default the last record.
 * An emptied node shows nothing.
 */
function restoreFrom(
  cluster: RegistryUnderTest,
  backup: FoundedRegistry,
  kept?: (node: NodeId) => Kept | 'emptied',
): FoundedRegistry {
  const last = cluster.registry
  cluster.restore(backup)
  cluster.offer(last.lastGrant)
  for (const node of ALL) {
    const has = kept?.(node) ?? { record: recordOf(last) }
    if (has === 'emptied') cluster.shows(node, null)
    else cluster.shows(node, last.lastGrant, null, has)
  }
  return cluster.registry
}

describe('the mark', () => {
  const MARK = {
    token: token(1),
    syncSet: [A, B],
    lengths: [
      { node: A, length: 10 },
      { node: B, length: 10 },
    ],
  }

  /** C has a recovering grant, of which the backup knows nothing. */
  function recovering() {
    const cluster = lostCluster()
    const backup = cluster.registry
    cluster.claim(C, { kind: 'lost', forMs: cluster.policy.recoverAfterMs })
    return { cluster, backup }
  }

  test('[RG13, RC3] of a recovering grant is signed with it, so a restore needs no record for it', () => {
    const { cluster, backup } = recovering()
    expect(cluster.registry.lastGrant.lastClean).toEqual(MARK)
    expect(restoreFrom(cluster, backup, () => ({})).recovery).toEqual({ lastClean: MARK })
  })

  test('[RG13] stays as it is while all records repeat it', () => {
    const { cluster, backup } = recovering()
    expect(restoreFrom(cluster, backup).recovery).toEqual({ lastClean: MARK })
  })

  test('[RG13] ends if the record of any one node has ended it', () => {
    const { cluster, backup } = recovering()
    const begun = recordOf(cluster.registry)
    cluster.recovered(C, { kind: 'log', from: A })
    const ended = recordOf(cluster.registry)
    expect(restoreFrom(cluster, backup, (node) => ({ record: node === B ? ended : begun })).recovery).toBeNull()
  })

  test('[RG13] is not ended by the record of an earlier grant', () => {
    const { cluster, backup } = recovering()
    expect(restoreFrom(cluster, backup, () => ({ record: recordOf(backup) })).recovery).toEqual({ lastClean: MARK })
  })

  test.each([
    ['of the sync set', B, [A], [B, C]],
    ['outside the sync set', C, [A, B], [C]],
  ])(
    '[RG13] takes in an emptied node %s, and then needs witnesses and the logs of all nodes',
    (_, lost, syncSet, short) => {
      const cluster = foundedCluster()
      const { recovery } = restoreFrom(cluster, cluster.registry, (node) => (node === lost ? 'emptied' : WITNESSED))
      expect(recovery?.lastClean).toEqual({ token: token(1), syncSet, short, needsWitnesses: true })
    },
  )

  test('[RG13] an emptied node keeps the registry frozen if no other member could tell, until an operator goes on', () => {
    const cluster = foundedCluster()
    const { lastGrant } = cluster.registry
    expect(restoreFrom(cluster, cluster.registry, (node) => (node === B ? 'emptied' : {})).frozen).not.toBeNull()
    cluster.fence()
    for (const node of ALL) cluster.shows(node, node === B ? null : lastGrant)
    expect(cluster.registry.recovery?.lastClean).toEqual({
      token: token(1),
      syncSet: [A],
      short: [B, C],
      needsAll: true,
    })
  })

  test('[RG13, RC3] takes in a fenced node of the sync set, and then allows no fallback', () => {
    const cluster = foundedCluster()
    cluster.operator({ act: 'freeze' })
    cluster.fence(B)
    for (const node of [A, C]) cluster.shows(node, cluster.registry.lastGrant, null, WITNESSED)
    cluster.claim(A, OWN)
    const lastClean = { token: token(1), syncSet: [A], short: [B, C], needsAll: true }
    expect(cluster.registry.lastGrant).toMatchObject({ ...token(2, 1), recovering: true, lastClean })
    expect(cluster.recovered(A, { kind: 'log', from: A, missing: [B] })).toMatchObject({ code: 'NOT_ELECTABLE' })
    expect(cluster.recovered(A, { kind: 'log', from: B })).toMatchObject({ code: 'STATEMENT_INVALID' })
  })

  test.each<[string, Kept, NodeId[] | undefined]>([
    ['not if the sync set has run all the time', { isCurrent: true }, undefined],
    ['if the master has asked to add it', { isCurrent: true, pending: [C] }, [C]],
    ['if the sync set has restarted', {}, [C]],
  ])('[RG13] takes in a fenced node outside the sync set: %s', (_, kept, short) => {
    const cluster = foundedCluster()
    cluster.operator({ act: 'freeze' })
    cluster.fence(C)
    for (const node of [A, B]) cluster.shows(node, cluster.registry.lastGrant, null, kept)
    expect([cluster.registry.restore, cluster.registry.recovery?.lastClean.short]).toEqual([null, short])
  })

  test('[RG13] does not believe a node of the sync set that knows the grant, but has not re-synced yet', () => {
    const cluster = foundedCluster()
    const { recovery } = restoreFrom(cluster, cluster.registry, (node) => ({ ...WITNESSED, lacksLog: node !== A }))
    expect(recovery?.lastClean).toMatchObject({ syncSet: [A], needsWitnesses: true })
  })

  test.each([
    ['before', false],
    ['after', true],
  ])('[RG13] keeps an emptied node that has re-synced through a second restore %s the next grant', (_, claims) => {
    const cluster = foundedCluster()
    const backup = cluster.registry
    const { recovery } = restoreFrom(cluster, backup, (node) => (node === B ? 'emptied' : WITNESSED))
    if (claims) cluster.claim(A, OWN)
    expect(restoreFrom(cluster, backup).recovery).toEqual(recovery)
    expect(recovery).not.toBeNull()
  })

  test('[RG13] of a grant from 0.6.0 comes from the view of its master; without one, no log counts', () => {
    const markWith = (viewer: NodeId) => {
      const { cluster, backup } = recovering()
      const { lastClean: _, ...lastGrant } = cluster.registry.lastGrant
      const view = viewOf(cluster.registry, {} as never)
      cluster.restore({ ...cluster.registry, lastGrant })
      return restoreFrom(cluster, backup, (node) => (node === viewer ? { view } : {})).recovery?.lastClean
    }
    expect(markWith(C)).toEqual(MARK)
    expect(markWith(B)).toEqual({ token: token(2), syncSet: [] })
  })
})

describe('bars, orders and pauses', () => {
  function operated() {
    const cluster = foundedCluster()
    const before = cluster.registry
    cluster.operator({ act: 'evict', id: 'e-1', node: C })
    cluster.operator({ act: 'pause', until: (cluster.now + 600_000) as UnixMs })
    const { bars, quarantine, pause } = cluster.registry
    return { cluster, before, during: cluster.registry, inForce: { bars, quarantine, pause } }
  }

  test('[RG13, RG9] that the backup has not seen come back with the record of any one node', () => {
    const { cluster, before, during, inForce } = operated()
    const kept = (node: NodeId) => ({ record: recordOf(node === B ? during : before) })
    expect(restoreFrom(cluster, before, kept)).toMatchObject(inForce)
  })

  test('[RG13, RG9] that no node has seen stay in force', () => {
    const { cluster, before, during, inForce } = operated()
    expect(restoreFrom(cluster, during, () => ({ record: recordOf(before) }))).toMatchObject(inForce)
  })

  test.each(['a record', 'the registry'])('[RG13, RG9] stay ended if %s has seen their end', (side) => {
    const { cluster, during } = operated()
    cluster.operator({ act: 'clear', node: C })
    cluster.operator({ act: 'resume' })
    const [backup, kept] = side === 'a record' ? [during, cluster.registry] : [cluster.registry, during]
    const after = restoreFrom(cluster, backup, () => ({ record: recordOf(kept) }))
    expect(after).toMatchObject({ restore: null, bars: [], quarantine: [], pause: null })
  })

  test('[RG13, RG9] an order against the master comes back, and its repeat changes nothing', () => {
    const cluster = foundedCluster()
    const backup = cluster.registry
    cluster.order('o-1', A)
    const { orders } = cluster.registry
    expect(restoreFrom(cluster, backup)).toMatchObject({ orders, bars: [A] })
    expect(cluster.order('o-1', C).write).toEqual([])
  })

  test('[RG13] of a view without a record, as 0.6.0 has kept it, count only from the master', () => {
    for (const viewer of [A, B]) {
      const { cluster, before, during, inForce } = operated()
      const after = restoreFrom(cluster, before, (node) =>
        node === viewer ? { view: viewOf(during, {} as never) } : {},
      )
      expect(after).toMatchObject({ restore: null, ...(viewer === A ? inForce : { bars: [], pause: null }) })
    }
  })
})
