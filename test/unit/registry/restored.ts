/** A cluster whose registry was restored from an old copy. */

import type { NodeId, Version } from '@baton/shared/base/ids'
import type { StoredGrant } from '@baton/shared/core/mastership/registry/types'
import { expect } from 'vitest'
import { A, B, C, foundedCluster, type RegistryUnderTest, token } from './fixture.ts'

const REFUSED = { kind: 'refused' } as const

/**
 * The backup is from `foundedCluster` (A is master of epoch 1, sync set A and B). It is restored after B has become
 * master of epoch 2 and has added C to the sync set, which a report of C reveals. The generation is raised, and all
 * nodes have opened new sessions.
 */
export function restored(): {
  cluster: RegistryUnderTest
  granted: StoredGrant
  addedC: { version: Version; syncSet: NodeId[] }
} {
  const cluster = foundedCluster()
  const backup = cluster.registry
  cluster.close(A)
  cluster.claim(B, REFUSED)
  const granted = cluster.registry.lastGrant
  const addedC = { version: cluster.version, syncSet: [B, C] }
  cluster.reshape([B, C])
  cluster.restore(backup)
  for (const node of [A, B, C]) cluster.register(node)
  cluster.report(C, { token: token(2) })
  expect(cluster.registry.frozen).not.toBeNull()
  expect(cluster.raise(1)).toEqual({ ok: true })
  for (const node of [A, B, C]) cluster.register(node)
  return { cluster, granted, addedC }
}
