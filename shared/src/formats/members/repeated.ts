/** What must be unique among the members of genesis, and stays so with each newcomer. */

import type { PublicKey } from '../../base/ids.ts'
import type { GenesisCluster } from '../genesis/genesis.ts'

/** One line that names the first name or key that occurs twice, or null. */
export function repeatedAmong(clusters: readonly GenesisCluster[], authorityKeys: readonly PublicKey[]): string | null {
  const cluster = firstRepeated(clusters.map((candidate) => candidate.cluster))
  if (cluster !== null) return `cluster ${cluster} occurs twice`
  const founder = firstRepeated(clusters.map((candidate) => candidate.founder))
  if (founder !== null) return `node ${founder} is the founder of two clusters`
  // An owner of two clusters would have two votes, an authority that owns a cluster could admit nodes (ID1, ID4), and an
  // arbiter node with two places would have two votes (MJ1).
  const nodes = clusters.flatMap(({ arbiter }) => arbiter?.members ?? [])
  const keys = [...authorityKeys, ...clusters.flatMap(({ ownerKeys }) => ownerKeys), ...nodes.map(({ key }) => key)]
  const key = firstRepeated(keys)
  if (key !== null) return `key ${key} occurs twice among the keys of the authority, the owners and the arbiter nodes`
  const repeated = firstRepeated(nodes.map(({ node }) => node))
  return repeated === null ? null : `node ${repeated} is listed twice as an arbiter node`
}

function firstRepeated<T>(values: readonly T[]): T | null {
  const seen = new Set<T>()
  for (const value of values) {
    if (seen.has(value)) return value
    seen.add(value)
  }
  return null
}
