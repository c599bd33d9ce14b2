/**
 * SG9: a new master that lacks the old master's log must be sure that the old master can sign nothing more. If each
 * signature needs two disks, that is so once all nodes but one have stored the new fencing token: they refuse the old
 * master's entries. Otherwise an operator has to confirm that the old master is off.
 */

import type { NodeId } from '../../../base/ids.ts'
import { knownNodes, type NodeState } from '../state.ts'

/** RG5: whether a signature leaves only when its log entry is on the disk of a second node. */
export function neverSignsAlone({ config, guard }: NodeState): boolean {
  return config.signs === true && guard.policy.durability === 'required'
}

/**
 * Whether a recovery without the missing log would let the validator vote again: either an operator has confirmed that
 * the lost hosts are off, or this node can fence them. While the engine's chain is stalled, fencing does not end the
 * loss, so the cluster should wait for the missing log.
 */
export function couldFence(state: NodeState): boolean {
  const isLinked = (node: NodeId) => state.peers.links.has(node)
  if (state.mastership.isConfirmed === true) return true
  return neverSignsAlone(state) && state.mastership.chainGoesOn === true && isAllButOne(state, isLinked)
}

/** Whether all nodes but at most one have stored this master's token, so no earlier master can release a signature. */
export function hasFenced(state: NodeState): boolean {
  const { role } = state.guard
  return role.kind === 'leading' && isAllButOne(state, (node) => role.followers.has(node))
}

function isAllButOne(state: NodeState, counts: (node: NodeId) => boolean): boolean {
  return new Set(knownNodes(state).filter((node) => !counts(node))).size <= 1
}
