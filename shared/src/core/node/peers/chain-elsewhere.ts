/** GU5, RG6: a node that has lost its log and has no master to re-sync from fetches the chain from the other clusters, and from later copies in its own (RT11). */

import type { Height, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { type CurrentStep, sendTo, setPeers } from '../current-step.ts'
import { decidedElsewhere } from '../results/results.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import { beginsAnew, laterHolders } from './later-copies.ts'
import { foreignMasters } from './masters.ts'

/** After this long, the next master is asked, whether the last one was silent or had nothing new. */
const ASK_AGAIN_MS = 1_000

/** Called with each heartbeat. Asks the masters of the other clusters in turn, so that a silent or lying one does not stop this node. */
export function followChainElsewhere(step: CurrentStep): void {
  const { state, context } = step
  const from = (tipHeight(state) + 1) as Height
  const mayLack =
    isAlone(state) ||
    state.guard.role.kind === 'returning' ||
    state.recovery !== null ||
    (state.peers.copies.size > 0 && beginsAnew(state))
  if (!mayLack || state.log.decided.get(from)?.certified === true) return
  const asked = state.peers.askedElsewhere
  if (asked !== null && asked.from === from && context.now - asked.movedAt < ASK_AGAIN_MS) return
  const holders = laterHolders(state, context.now).filter((node) => state.peers.links.has(node))
  const sources = [...(isAlone(state) ? foreignMasters(state) : []), ...holders]
  // A holder that has given blocks keeps its turn.
  const stays = asked !== null && asked.from < from && holders.includes(asked.peer)
  const count = (asked?.count ?? 0) + (stays ? 0 : 1)
  const peer = sources[count % sources.length]
  if (peer === undefined) return
  setPeers(step, { askedElsewhere: { from, peer, at: context.now, movedAt: context.now, count } })
  sendTo(step, peer, { t: 'getBlocks', request: 0, from, to: from + LIMITS.blockRange - 1 })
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
