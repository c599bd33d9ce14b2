/**
 * GU7: a node asks the other masters for the running height when it claims, not only when it has the grant. They send it their acts for a moment, and
 * it keeps them. If it has the proposal and is not behind, it votes in the step in which it becomes master.
 */

import type { Instant, NodeId } from '../../../base/ids.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import { type CurrentStep, setPeers } from '../current-step.ts'
import { isLeading, type NodeState } from '../state.ts'
import { foreignMasters } from './masters.ts'

export function isClaiming({ election }: NodeState): boolean {
  return election.role.kind === 'claiming'
}

/** False if the node is no claimant. A cluster has one at a time, so it can at most double what this master sends to it. */
export function noteClaimant(step: CurrentStep, node: NodeId): boolean {
  const { config } = step.state
  const { links, masterships, claimants } = step.state.peers
  const cluster = links.get(node)
  if (!isLeading(step.state) || cluster === undefined || cluster === config.election.cluster) return false
  if (masterships.get(cluster)?.node === node) return false
  const until = (step.context.now + patienceMs(config.election)) as Instant
  setPeers(step, { claimants: new Map(claimants).set(cluster, { node, until }) })
  return true
}

/** The nodes that get the acts of this master. */
export function listeners(step: CurrentStep): readonly NodeId[] {
  const nodes = [...foreignMasters(step.state)]
  for (const { node, until } of step.state.peers.claimants.values()) {
    if (step.context.now < until && step.state.peers.links.has(node) && !nodes.includes(node)) nodes.push(node)
  }
  return nodes
}
