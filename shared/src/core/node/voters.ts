/**
 * MB20: who votes, as this node's own chain says. "Now" is the height after its tip. Links and grants of clusters that the chain does not know yet
 * serve to fetch blocks, and never count.
 */

import { assert } from '../../base/assert.ts'
import type { ClusterId, Height } from '../../base/ids.ts'
import { quorum } from '../../base/quorum.ts'
import {
  CHANGE_DELAY,
  type MemberSet,
  type Standing,
  setAt,
  standingAt,
  votersAt,
} from '../../formats/members/member-list.ts'
import { type NodeState, tipHeight } from './state.ts'

type Clusters = Pick<ReadonlySet<ClusterId>, 'has'>

/** Sorted. */
export function votersOf(state: NodeState, height: Height): readonly ClusterId[] {
  assert(isKnown(state, height), 'MB20: the voters of a height are used only when no block can change them')
  return votersAt(state.chain.members, height)
}

function isKnown(state: NodeState, height: Height): boolean {
  return height <= tipHeight(state) + CHANGE_DELAY
}

/** False only if the cluster is known to have no vote at that height. */
export function mayVoteAt(state: NodeState, cluster: ClusterId, height: Height): boolean {
  return !isKnown(state, height) || votersOf(state, height).includes(cluster)
}

export function setNow(state: NodeState): MemberSet {
  return setAt(state.chain.members, tipHeight(state) + 1)
}

export function votersNow(state: NodeState): readonly ClusterId[] {
  return setNow(state).voters
}

/** Voters and observers. */
export function membersNow(state: NodeState): readonly ClusterId[] {
  const { voters, observers } = setNow(state)
  return [...voters, ...observers]
}

/** Null: this node has not reached the admission of the cluster. */
export function standingNow(state: NodeState, cluster = state.config.election.cluster): Standing | null {
  return standingAt(state.chain.members, cluster, tipHeight(state) + 1)
}

export function isVoter(state: NodeState): boolean {
  return standingNow(state) === 'voter'
}

export function hasLeft(state: NodeState, cluster = state.config.election.cluster): boolean {
  return standingNow(state, cluster) === 'former'
}

export function isQuorumOf(voters: readonly ClusterId[], clusters: Clusters): boolean {
  return voters.filter((voter) => clusters.has(voter)).length >= quorum(voters.length)
}

/** Whether these clusters and this node's own include more than two thirds of the voters. */
export function isQuorumWith(state: NodeState, others: Clusters): boolean {
  const own = state.config.election.cluster
  return isQuorumOf(votersNow(state), { has: (cluster) => cluster === own || others.has(cluster) })
}

/** The voters besides this node's cluster and these. */
export function otherVotersBut(state: NodeState, clusters: Clusters): readonly ClusterId[] {
  return votersNow(state).filter((voter) => voter !== state.config.election.cluster && !clusters.has(voter))
}
