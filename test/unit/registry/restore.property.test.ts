import type { NodeId, Version } from '@baton/shared/base/ids'
import type { Registry, StoredGrant } from '@baton/shared/core/mastership/registry/types'
import type { Reshape } from '@baton/shared/formats/statements/types'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { A, B, C, D, foundedCluster, type RegistryUnderTest, reshapeOf } from './fixture.ts'

const NODES = [A, B, C, D] as const
const node = fc.constantFrom(...NODES)

const change = fc.oneof(
  fc.record({ do: fc.constant('switch' as const), node }),
  fc.record({ do: fc.constant('reshape' as const), syncSet: fc.uniqueArray(node, { maxLength: 3 }) }),
  fc.record({ do: fc.constant('learn' as const), node }),
  // Raises the version of the registry without changing the mastership.
  fc.record({ do: fc.constant('move' as const), node, port: fc.nat(9) }),
)
type Change = typeof change extends fc.Arbitrary<infer Value> ? Value : never

/** What each node has on disk: its highest grant, and the newest reshape that it knows to be in force. */
class Memories {
  readonly grants = new Map<NodeId, StoredGrant>()
  readonly reshapes = new Map<NodeId, Reshape>()

  learn(who: NodeId, grant: StoredGrant, reshape: Reshape | null): void {
    this.grants.set(who, grant)
    if (reshape === null) this.reshapes.delete(who)
    else this.reshapes.set(who, reshape)
  }
}

interface Lived {
  readonly cluster: RegistryUnderTest
  readonly memories: Memories
  readonly backups: readonly Registry[]
}

function live(changes: readonly Change[]): Lived {
  const cluster = foundedCluster({ settleTimeMs: 1, switchesPerHour: 3_600 })
  cluster.register(D)
  const memories = new Memories()
  // How the sync set of the fixture came about: the founder added B.
  let reshape: Reshape | null = reshapeOf(cluster.registry.lastGrant, {
    version: (cluster.registry.syncSetVersion - 1) as Version,
    syncSet: [A, B],
  })
  memories.learn(A, cluster.registry.lastGrant, reshape)
  memories.learn(B, cluster.registry.lastGrant, reshape)
  for (const one of [C, D]) memories.learn(one, cluster.registry.lastGrant, null)
  const backups: Registry[] = [cluster.registry]
  for (const each of changes) {
    const { master, version, lastGrant } = cluster.registry
    cluster.now += 10
    if (each.do === 'switch') {
      const outcome = each.node === master ? cluster.claim(master, { kind: 'own' }) : cluster.handOver(each.node)
      if (outcome.ok) reshape = null
      if (outcome.ok) memories.learn(each.node, cluster.registry.lastGrant, null)
    } else if (each.do === 'reshape') {
      const syncSet = [master, ...each.syncSet.filter((one) => one !== master)]
      const asked = reshapeOf(lastGrant, { version, syncSet })
      if (cluster.reshape(syncSet).ok && cluster.version > version) {
        reshape = asked
        // A node that is added has the whole log, and so the token. The master knows its own request.
        for (const one of syncSet) memories.learn(one, lastGrant, one === master ? asked : null)
      }
    } else if (each.do === 'learn') memories.learn(each.node, lastGrant, reshape)
    else cluster.register(each.node, { peerAddress: `${each.node}:${each.port}` })
    backups.push(cluster.registry)
  }
  return { cluster, memories, backups }
}

const histories = fc.record({
  changes: fc.array(change, { minLength: 5, maxLength: 40 }),
  backup: fc.nat(40),
  order: fc.shuffledSubarray([...NODES], { minLength: 1 }),
})

test('[RG8, RG13] whatever was lost, a restore has the last master and its last sync set, or recovers if a node of that set is fenced', async () => {
  const seen = { clean: 0, recovering: 0 }
  await fc.assert(
    fc.property(histories, ({ changes, backup, order }) => {
      const { cluster, memories, backups } = live(changes)
      const truth = cluster.registry
      cluster.restore(backups[backup % backups.length]!)
      cluster.offer()
      const fenced = NODES.filter((one) => !order.includes(one))
      if (fenced.length > 0) cluster.fence(...fenced)
      for (const one of order) cluster.shows(one, memories.grants.get(one)!, memories.reshapes.get(one))
      const { registry } = cluster
      expect(cluster.claim(registry.master, { kind: 'own' })).toEqual({ ok: true })
      const { recovering, epoch } = cluster.registry.lastGrant
      seen[recovering ? 'recovering' : 'clean'] += 1
      if (fenced.length === 0) expect(recovering).toBe(false)
      if (fenced.some((one) => truth.syncSet.includes(one))) expect(recovering).toBe(true)
      if (recovering) return
      expect([registry.master, epoch]).toEqual([truth.master, truth.epoch + 1])
      expect([...registry.syncSet].sort()).toEqual([...truth.syncSet].sort())
    }),
    { numRuns: times(2_500, 500), seed: seedOr(20261024) },
  )
  expect(Math.min(seen.clean, seen.recovering)).toBeGreaterThan(50)
})
