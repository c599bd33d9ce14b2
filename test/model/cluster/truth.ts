/** Observes from outside what was ever held, and checks that nothing held is lost (GU1). */
import type { Hash, NodeId } from '@baton/shared/base/ids'
import { type Cluster, isLeading, type Place, place } from './types.ts'

/** Hashes of the entries that this master holds and has on its own disk, so that they may have left the cluster. */
function heldHashes(at: Place): readonly Hash[] {
  if (at.guard.role.kind !== 'leading') return []
  return at.disk.entries.slice(0, at.guard.role.held).map((entry) => entry.hash)
}

/** Remembers the newly held entries of a master, from its barrier on. */
export function hold(cluster: Cluster, node: NodeId): Cluster {
  const at = place(cluster, node)
  const { truth } = cluster
  if (!isLeading(at) || at.guard.token.epoch < truth.from || at.guard.role.kind !== 'leading') return cluster
  const length = Math.min(at.guard.role.held, at.disk.entries.length)
  if (length < at.guard.role.barrier) return cluster
  const shared = Math.min(length, truth.hashes.length)
  if (shared > 0 && at.disk.entries[shared - 1]!.hash !== truth.hashes[shared - 1]) {
    const why = `GU1: ${node} holds a different entry ${shared} than was held before`
    return { ...cluster, broken: [...cluster.broken, why] }
  }
  return length <= truth.hashes.length ? cluster : { ...cluster, truth: { ...truth, hashes: heldHashes(at) } }
}
