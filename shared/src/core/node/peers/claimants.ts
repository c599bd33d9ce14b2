/**
 * GU7: a node asks the other masters for the running height when it claims, not only when it has the grant. They send it their acts for a moment, and
 * it keeps them. If it has the proposal and is not behind, it votes in the step in which it becomes master.
 */
import type { Instant, NodeId } from '../../../ids.ts'
import { isLeading, type NodeState } from '../state.ts'
import type { Turn } from '../turn.ts'
import { foreignMasters } from './masters.ts'

/** A node of another cluster that is not its master, and has asked for the running height. */
export interface Claimant {
  readonly node: NodeId
  readonly until: Instant
}

export function isClaiming({ election }: NodeState): boolean {
  return election.role.kind === 'claiming'
}

/** False if the node is no claimant. A cluster has one at a time, so it can at most double what this master sends to it. */
export function noteClaimant(turn: Turn, node: NodeId): boolean {
  const { links, masterships, claimants, config } = turn.state
  const cluster = links.get(node)
  if (!isLeading(turn.state) || cluster === undefined || cluster === config.election.cluster) return false
  if (masterships.get(cluster)?.node === node) return false
  const until = (turn.context.now + config.election.suspectAfterMs) as Instant
  turn.state = { ...turn.state, claimants: new Map(claimants).set(cluster, { node, until }) }
  return true
}

/** The nodes that get the acts of this master. */
export function listeners(turn: Turn): readonly NodeId[] {
  const nodes = [...foreignMasters(turn)]
  for (const { node, until } of turn.state.claimants.values()) {
    if (turn.context.now < until && turn.state.links.has(node) && !nodes.includes(node)) nodes.push(node)
  }
  return nodes
}
