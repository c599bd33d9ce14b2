/**
 * RC3: the first log that arrives may come from an old disk, and lack an act that no other cluster has seen. So the other nodes of the last
 * clean sync set get time to show theirs, and the log with more acts binds.
 */

import type { Instant, NodeId } from '../../../ids.ts'
import type { ActContent } from '../../consensus/resume.ts'
import type { EntryContent } from '../../guard/entry-content.ts'
import { patienceMs } from '../../waits.ts'
import type { CurrentStep } from '../current-step.ts'
import { type NodeState, tipHeight } from '../state.ts'

/** Whether a node of `syncSet` may still show its log. One that follows this master has shown it, or has none that counts. */
export function awaitsLogs(
  { recovery, guard: { role }, config }: NodeState,
  syncSet: readonly NodeId[],
  now: Instant,
): boolean {
  if (recovery === null || recovery.witnesses === null || role.kind !== 'leading') return false
  const { node } = config.election
  // An offer that came too early is repeated after `patience`.
  if (now - Math.max(recovery.witnesses.since, recovery.chunkAt ?? 0) >= 2 * patienceMs(config.election)) return false
  return syncSet.some((other) => other !== node && !role.followers.has(other))
}

/** FL3: a node that does not follow this master yet is sending a part of its log. */
export function logArriving(step: CurrentStep, from: NodeId): void {
  const { recovery, guard } = step.state
  if (recovery === null || guard.role.kind !== 'leading' || guard.role.followers.has(from)) return
  step.state = { ...step.state, recovery: { ...recovery, chunkAt: step.context.now } }
}

/** Whether `log` has every act of `other` above the tip, and more. */
export function hasMoreActs(state: NodeState, log: readonly EntryContent[], other: readonly EntryContent[]): boolean {
  const [more, fewer] = [actsIn(state, log), actsIn(state, other)]
  return more.size > fewer.size && [...fewer].every((act) => more.has(act))
}

function actsIn(state: NodeState, contents: readonly EntryContent[]): ReadonlySet<string> {
  const acts = contents.filter((content) => content.kind === 'vote' || content.kind === 'proposal')
  const open = acts.filter(({ height }) => height > tipHeight(state))
  return new Set(open.map(described).map(({ place, value }) => `${place} ${value}`))
}

export function described(content: ActContent): { readonly place: string; readonly value: string } {
  const at = `${content.height}/${content.round}`
  return content.kind === 'vote'
    ? { place: `${at} ${content.type}`, value: `${content.block}` }
    : { place: `${at} proposal`, value: `${content.block} from ${content.validRound}` }
}
