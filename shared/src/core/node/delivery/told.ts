/** PL1: what other nodes have told this one about the work of its cluster. A node that has nothing to report is silent, so a word soon lapses. */
import type { Instant, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { waitOf } from '../../../formats/node-errors.ts'
import type { DeliveryMessage, VotesSeen } from '../../../formats/peer-messages.ts'
import { isBelow } from '../../mastership/placement/single-move.ts'
import { type CurrentStep, setDelivery } from '../current-step.ts'
import { saidBy } from '../peers/fitness.ts'
import { clusterLedBy, linkedMasters } from '../peers/masters.ts'
import { countsAsSlow } from '../peers/speed.ts'
import type { NodeState } from '../state.ts'

const FRESH_MS = 2.5 * LIMITS.measureEveryMs

export function hearVotesSeen(step: CurrentStep, from: NodeId, { t: _, ...said }: VotesSeen): void {
  if (clusterLedBy(step.state, from) === null) return
  const { now } = step.context
  setDelivery(step, { seen: fresh(step.state.delivery.seen, now).set(from, { ...said, at: now }) })
}

export function hearDelivery(step: CurrentStep, from: NodeId, { t: _, ...said }: DeliveryMessage): void {
  const { now } = step.context
  setDelivery(step, { told: fresh(step.state.delivery.told, now).set(from, { ...said, at: now }) })
}

export function fresh<Word extends { readonly at: Instant }>(words: ReadonlyMap<NodeId, Word>, now: Instant) {
  return new Map([...words].filter(([, { at }]) => now - at < FRESH_MS))
}

/** Whether any node of the cluster has found that the API of this one does not answer. */
export function isUnserved({ delivery }: NodeState, node: NodeId, now: Instant): boolean {
  return [...fresh(delivery.told, now).values()].some(({ unserved }) => unserved.includes(node))
}

/** RG5: whether that node says that it has the log, and wrong results. */
export function holdsOnly({ delivery }: NodeState, node: NodeId, now: Instant): boolean {
  const word = delivery.told.get(node)
  return word?.holdsOnly === true && now - word.at < FRESH_MS
}

/** Whether that node, as master in place of this one, would be as fit, reach as many masters and serve, and is neither slow nor waits after a failure. */
export function wouldDoNoWorse(
  state: NodeState,
  node: NodeId,
  { now, wallClock }: { readonly now: Instant; readonly wallClock: number },
): boolean {
  const { speeds, told } = state.peers
  const reaches = (speeds.told.get(node)?.masters ?? Number.POSITIVE_INFINITY) >= linkedMasters(state).length
  if (!reaches || isBelow(saidBy(state, node).fitness, told.fitness) || countsAsSlow(state, node)) return false
  return !isUnserved(state, node, now) && waitOf(state.election.view ?? {}, node, wallClock) === undefined
}
