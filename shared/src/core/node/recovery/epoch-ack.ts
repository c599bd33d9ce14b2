/** RC1, RC2: acknowledges the token of another cluster's recovering master, with the height up to which this cluster may have voted. */
import { type ClusterId, type Height, sameToken } from '../../../base/ids.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'

/**
 * Acknowledges the token if its entry is held here. A master that is itself recovering does not: it does not know how far its predecessor
 * had voted.
 */
export function acknowledgeEpoch(step: CurrentStep, cluster: ClusterId): void {
  const { recovery, peers, log } = step.state
  const mastership = peers.masterships.get(cluster)
  const held = log.heldTokens.get(cluster)
  if (!isLeading(step.state) || recovery !== null || mastership === undefined || held === undefined) return
  if (!mastership.recovering || !sameToken(mastership, held) || !peers.links.has(mastership.node)) return
  sendTo(step, mastership.node, { t: 'epochAck', cluster, token: held, height: workingHeight(step.state) })
}

export function acknowledgeEpochs(step: CurrentStep): void {
  for (const cluster of step.state.log.heldTokens.keys()) acknowledgeEpoch(step, cluster)
}

/** The highest height at which this cluster may have voted. */
export function workingHeight(state: NodeState): Height {
  let height = tipHeight(state) + 1
  for (const decided of state.log.decided.keys()) height = Math.max(height, decided + 1)
  for (const { content } of state.log.acts) height = Math.max(height, content.height)
  return height as Height
}
