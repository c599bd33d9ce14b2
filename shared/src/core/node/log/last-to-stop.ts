import type { NodeId, Token } from '../../../base/ids.ts'
import { requiredOthers } from '../../mastership/guard/held.ts'
import { stopsLast } from '../../mastership/signer/release.ts'
import { neverSignsAlone } from '../recovery/fence.ts'
import { knownNodes, type NodeState } from '../state.ts'
import { signStateOf } from './signatures.ts'

/**
 * SG13: whether this node is master, and knows that no other node has signed after it.
 * @param stopped the nodes that have said that they stop, with their tokens
 * @param lastVote the last height at which the engine's chain has a vote of the validator
 */
export function isLastToStop(state: NodeState, stopped: ReadonlyMap<NodeId, Token>, lastVote: number): boolean {
  const { role, policy, token } = state.guard
  if (role.kind !== 'leading') return false
  return stopsLast({
    token,
    standbys: requiredOthers(policy, role),
    othersCanRecover: neverSignsAlone(state) && knownNodes(state).length > 0,
    stopped,
    seesLaterVote: lastVote > (signStateOf(state).last?.height ?? lastVote),
  })
}
