/** RG2: a registry never forgets the name of a node, so a cluster that names each new host anew runs out of names. */
import { LIMITS } from '@baton/shared/base/limits'

const WARN_FROM = 0.75 * LIMITS.nodesPerCluster

/** Null while enough names are left. */
export function namesWarning(cluster: string, used: number): string | null {
  if (used < WARN_FROM) return null
  return `${cluster} has used ${used} of its ${LIMITS.nodesPerCluster} names of nodes, and a revocation frees none. Give a new host the name of the node that it replaces: see docs/network/keys.md, "Replace the key of a node"`
}
