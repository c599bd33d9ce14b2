/**
 * LM3: the places for notices. Half of them are divided among the clusters, so that no owner can keep another from revoking a key. Whether a set of
 * notices fits does not depend on their order, so a node has room for all that the directory has taken.
 */
import type { ClusterId } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'

/**
 * @param held the cluster of each notice that is stored
 * @param clusters how many the network has
 */
export function hasRoomForNotice(held: readonly ClusterId[], cluster: ClusterId, clusters: number): boolean {
  const own = Math.floor(LIMITS.notices / 2 / clusters)
  const counts = new Map<ClusterId, number>()
  for (const each of held) counts.set(each, (counts.get(each) ?? 0) + 1)
  const common = [...counts.values()].reduce((sum, count) => sum + Math.max(0, count - own), 0)
  return held.length < LIMITS.notices && ((counts.get(cluster) ?? 0) < own || common < LIMITS.notices - clusters * own)
}
