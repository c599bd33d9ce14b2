/** FL3: which clusters are late with their next act because a block is still crossing a link, to their master or from there to their standby. */

import type { ClusterId, NodeId } from '../../../base/ids.ts'
import { type CurrentStep, sendTo, setPeers } from '../current-step.ts'
import { isLeading, tipHeight } from '../state.ts'
import { votersNow } from '../voters.ts'
import { clusterLedBy, foreignMasters } from './masters.ts'

/** A master repeats `delayed` after so many heartbeat intervals. */
const REPEAT_HEARTBEATS = 2

/** This master's own acts wait for bytes that are moving. The other masters cannot see that, so it tells them. */
export function noteOwnDelay(step: CurrentStep): void {
  const { state, context } = step
  if (!isLeading(state)) return
  const { cluster, heartbeatMs } = state.config.election
  noteDelay(step, cluster)
  if (context.now - state.peers.delays.toldAt < REPEAT_HEARTBEATS * heartbeatMs) return
  setPeers(step, { delays: { ...step.state.peers.delays, toldAt: context.now } })
  const message = { t: 'delayed', height: tipHeight(state) + 1 } as const
  for (const master of foreignMasters(step.state)) sendTo(step, master, message)
}

/** Nobody waits for a master that is further behind than the height before. */
export function receiveDelayed(step: CurrentStep, from: NodeId, height: number): void {
  const cluster = clusterLedBy(step.state, from)
  if (cluster !== null && height >= tipHeight(step.state)) noteDelay(step, cluster)
}

/** Pieces of a proposal keep arriving from this node. No time limit waits for an observer (MB21). */
export function noteArrivingProposal(step: CurrentStep, from: NodeId): void {
  const cluster = clusterLedBy(step.state, from)
  if (cluster === null || !votersNow(step.state).includes(cluster)) return
  setPeers(step, { delays: { ...step.state.peers.delays, arrivingAt: step.context.now } })
  noteDelay(step, cluster)
  noteOwnDelay(step)
}

function noteDelay(step: CurrentStep, cluster: ClusterId): void {
  const { heights } = step.state
  const { delays } = step.state.peers
  const { now } = step.context
  const since = delays.since < heights.heightSince ? now : delays.since
  setPeers(step, { delays: { ...delays, since, movedAt: new Map(delays.movedAt).set(cluster, now) } })
}
