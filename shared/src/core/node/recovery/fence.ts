/** SG9: a signer that never signs alone can be fenced by all its nodes but one, so it needs no operator after a loss. */

import type { NodeId } from '../../../base/ids.ts'
import { knownNodes, type NodeState } from '../state.ts'

/** RG5: each signature needs the disk of a second node. */
export function neverSignsAlone({ config, guard }: NodeState): boolean {
  return config.signs === true && guard.policy.durability === 'required'
}

/**
 * Whether a recovery would let the validator vote again: an operator has fenced the lost hosts, or this node can. While the chain stands it cannot, and
 * the cluster had better wait for the missing log.
 */
export function couldFence(state: NodeState): boolean {
  const isLinked = (node: NodeId) => state.peers.links.has(node)
  if (state.mastership.isConfirmed === true) return true
  return neverSignsAlone(state) && state.mastership.chainGoesOn === true && isAllButOne(state, isLinked)
}

/** No earlier master can get a further signature: at most one node has not stored the token of this one. */
export function hasFenced(state: NodeState): boolean {
  const { role } = state.guard
  return role.kind === 'leading' && isAllButOne(state, (node) => role.followers.has(node))
}

function isAllButOne(state: NodeState, counts: (node: NodeId) => boolean): boolean {
  return new Set(knownNodes(state).filter((node) => !counts(node))).size <= 1
}
