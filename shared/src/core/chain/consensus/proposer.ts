import { assert } from '../../../base/assert.ts'
import type { ClusterId, Height, Round } from '../../../base/ids.ts'

/** The cluster that proposes in a round (`proposer(h, round)` in the paper). The sorted clusters take turns. */
export function proposer(clusters: readonly ClusterId[], height: Height, round: Round): ClusterId {
  const cluster = clusters[(height + round) % clusters.length]
  assert(cluster !== undefined, 'a network has at least one cluster')
  return cluster
}
