/** A cluster whose registry was restored from an old copy. */

import { A, B, C, foundedCluster } from './fixture.ts'

/**
 * The backup is from `foundedCluster` (A is master of epoch 1, sync set A and B). It is restored after B has become
 * master of epoch 2 and has added C to the sync set. The registry has offered generation 1, and no node has promised it yet.
 */
export function restored() {
  const cluster = foundedCluster()
  const backup = cluster.registry
  cluster.close(A)
  cluster.claim(B, { kind: 'refused' })
  const granted = cluster.registry.lastGrant
  const addedC = { version: cluster.version, syncSet: [B, C] }
  cluster.reshape([B, C])
  cluster.restore(backup)
  cluster.offer()
  /** These nodes promise, and show that grant and that reshape. */
  const promise = (nodes = [A, B, C]) => {
    for (const node of nodes) cluster.shows(node, granted, addedC)
  }
  return { cluster, granted, addedC, promise, first: backup.lastGrant }
}
