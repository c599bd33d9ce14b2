/** LE50, LE51: the stored root is that of the definition, for the leaves on the same disk. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { beginOf } from '@baton/shared/core/chain/execution/rules-votes'
import { readRoots } from '@baton/shared/core/chain/state/stored-chain'
import { leavesIn, referenceRoot } from '../../reference-tree.ts'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

/** The reference hashes the whole state. */
const EVERY = 16

/** At the first execution of a height. */
export function checkTreeShape(scene: Scene, { node, disk, store, state }: Host, height: number): void {
  const first = beginOf(state.chain.votes, 4)
  if (first === null || height % EVERY !== 0) return
  const opened = first === 1 ? Number.POSITIVE_INFINITY : (disk.tip - first + 1) * 16
  const root = referenceRoot(sha256, leavesIn(disk.buckets.values()), { ...state.chain.tree, opened })
  if (root === readRoots(store, disk.tip)?.state) return
  scene.breach('LE50 the state tree follows from its leaves and the height', `${node} has another root at ${disk.tip}`)
}
