/**
 * SP4: a master times the acknowledgements of its followers. That finds a narrow or lossy line and a weak processor, which pings do not show. It takes two
 * followers: with one, the fault may as well be the master's.
 */

import type { Instant, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { type CurrentStep, sendTo, setPeers } from '../current-step.ts'
import type { NodeState } from '../state.ts'

/** A figure is the median of so many seconds. */
const SECONDS = 5
const ENDS_MAX = 256

/** With each tick, so no write pays for it. */
export function timeAcks(step: CurrentStep): void {
  const { role, last } = step.state.guard
  if (role.kind !== 'leading' || role.followers.size < 2) return
  const { ackTimes } = step.state.peers
  const { now } = step.context
  let lowest: number = last.index
  for (const { acked } of role.followers.values()) lowest = Math.min(lowest, acked.index)
  if (lowest === last.index) return
  const ends = ackTimes.ends
    .filter(({ index, at }) => index > lowest && at >= step.state.election.awakeSince)
    .slice(-ENDS_MAX)
  if (ends.at(-1)?.index !== last.index) ends.push({ index: last.index, at: now })
  const longest = new Map(ackTimes.longest)
  for (const [node, { acked }] of role.followers) {
    const [present = 0, ...earlier] = longest.get(node) ?? []
    longest.set(node, [Math.max(present, now - (ends.find(({ index }) => index > acked.index)?.at ?? now)), ...earlier])
  }
  setPeers(step, { ackTimes: { ...ackTimes, ends, longest } })
}

/** Once a second. A standby that did not know its figure would blame its master for the late votes (PL1). */
export function tellAckTimes(step: CurrentStep): void {
  const { guard, peers, election } = step.state
  const { ackTimes, speeds } = peers
  if (ackTimes.longest.size === 0) return
  // A node that re-syncs is late for another reason. A barred one still shows that the master's own line is good.
  const isTimed = (node: NodeId) => election.peers.get(node)?.heartbeat?.electable || election.view?.bars.includes(node)
  const timed = [...ackTimes.longest].filter(
    ([node]) => guard.role.kind === 'leading' && guard.role.followers.has(node) && isTimed(node),
  )
  const times = timed.map(([node, seconds]) => {
    const median = seconds.toSorted((a, b) => b - a)[SECONDS >> 1] ?? 0
    return [node, Math.max(0, Math.round(median - (speeds.told.get(node)?.speed.master ?? 0)))] as const
  })
  const longest = new Map(timed.map(([node, seconds]) => [node, [0, ...seconds].slice(0, SECONDS)]))
  const ends = timed.length === 0 ? [] : ackTimes.ends
  setPeers(step, { ackTimes: { ends, longest, told: new Map(times), toldAt: step.context.now } })
  if (times.some(([, ms]) => ms >= LIMITS.lateVoteMs))
    for (const [node] of times) sendTo(step, node, { t: 'ackTimes', times })
}

export function hearAckTimes(step: CurrentStep, from: NodeId, times: readonly (readonly [NodeId, number])[]): void {
  if (from !== step.state.election.own?.node) return
  setPeers(step, { ackTimes: { ...step.state.peers.ackTimes, told: new Map(times), toldAt: step.context.now } })
}

/** Null: not measured. */
export function ackTimeOf({ peers: { ackTimes } }: NodeState, node: NodeId, now: Instant): number | null {
  return now - ackTimes.toldAt < 2.5 * LIMITS.measureEveryMs ? (ackTimes.told.get(node) ?? null) : null
}
