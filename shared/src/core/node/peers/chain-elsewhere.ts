/** GU5, RG6: a node that has lost its log and has no master to re-sync from fetches the chain from the other clusters. */

import type { Height, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { type CurrentStep, sendTo, setPeers } from '../current-step.ts'
import { decidedElsewhere } from '../results/results.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import { foreignMasters } from './masters.ts'

/** After this long, the next master is asked, whether the last one was silent or had nothing new. */
const ASK_AGAIN_MS = 1_000

/** Called with each heartbeat. Asks the masters of the other clusters in turn, so that a silent or lying one does not stop this node. */
export function followChainElsewhere(step: CurrentStep): void {
  const { state, context } = step
  const from = (tipHeight(state) + 1) as Height
  if (!isAlone(state) || state.log.decided.get(from)?.certified === true) return
  const asked = state.peers.askedElsewhere
  if (asked !== null && asked.from === from && context.now - asked.movedAt < ASK_AGAIN_MS) return
  const masters = foreignMasters(step.state)
  const count = (asked?.count ?? 0) + 1
  const master = masters[count % masters.length]
  if (master === undefined) return
  setPeers(step, { askedElsewhere: { from, peer: master, at: context.now, movedAt: context.now, count } })
  sendTo(step, master, { t: 'getBlocks', request: 0, from, to: from + LIMITS.blockRange - 1 })
}

/** FL3: the answer of the master that was asked is on its way. */
export function chainArriving(step: CurrentStep, peer: NodeId): void {
  const asked = step.state.peers.askedElsewhere
  const { now } = step.context
  if (asked?.peer !== peer || now - asked.at >= LIMITS.fetchMs) return
  setPeers(step, { askedElsewhere: { ...asked, movedAt: now } })
}

/** EL6: whether this node must re-sync but has no master to do it from: it suspects its master, or is the registered master itself. */
function isAlone({ log: { resync }, guard, election }: NodeState): boolean {
  if (resync === null || guard.role.kind === 'leading' || election.role.kind === 'follower') return false
  return guard.role.kind !== 'following' || !guard.role.attached
}

/** RG6: true if more than one range of blocks is missing here, or a block cannot be executed. Such a node could not work as master. */
export function lagsBehind(state: NodeState): boolean {
  if (state.log.resync === null || isLeading(state)) return false
  return state.results.differing !== null || tipHeight(state) + LIMITS.blockRange < decidedElsewhere(state)
}
