/** MB25: whose reports the audit takes, and whose count. */
import type { ClusterId, Height } from '../../../base/ids.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import { stepOf, unchanged } from '../../../base/step.ts'
import { newestSet, votersAt } from '../../../formats/members/member-list.ts'
import type { AuditInput, AuditState, AuditStep } from './types.ts'

type Members = Pick<AuditState, 'members'>

/** Voters and observers, after the last known change. */
export function presentClusters({ members }: Members): readonly ClusterId[] {
  const { voters, observers } = newestSet(members)
  return [...voters, ...observers]
}

export function presentVoters({ members }: Members): readonly ClusterId[] {
  return newestSet(members).voters
}

/** The f of the present voters. */
export function presentFaults(state: Members): number {
  return faultsTolerated(presentVoters(state).length)
}

/** How many voters of a height may say the same lie about it. A liar chooses the height, so one with fewer voters must not help it. */
export function liarsAt(state: Members, height: Height): number {
  return Math.max(faultsTolerated(votersAt(state.members, height).length), presentFaults(state))
}

/** Takes a longer list, and forgets all that is known of former members and all that they have said. */
export function learnMembers(state: AuditState, { members }: Extract<AuditInput, { kind: 'members' }>): AuditStep {
  if (members.changes.length <= state.members.changes.length) return unchanged(state)
  const present = presentClusters({ members })
  const kept = <Value>(of: ReadonlyMap<ClusterId, Value>) => new Map([...of].filter(([one]) => present.includes(one)))
  const ended = state.activeOrder !== null && !present.includes(state.activeOrder.by.cluster)
  const next = {
    ...state,
    members,
    reports: kept(state.reports),
    counters: kept(state.counters),
    passes: kept(state.passes),
    hearsay: kept(state.hearsay),
    told: kept(state.told),
    activeOrder: ended ? null : state.activeOrder,
  }
  return stepOf(next, { write: ended ? [{ kind: 'activeOrder', order: null }] : [] })
}

/** The highest height that is known to be decided: more than f voters have reported it, or it has executed a change. */
export function decidedHeight(state: AuditState): Height {
  const reported = presentVoters(state).map((voter) => Math.max(0, ...(state.reports.get(voter)?.keys() ?? [])))
  reported.sort((a, b) => b - a)
  return Math.max(reported[presentFaults(state)] ?? 0, state.members.changes.at(-1)?.height ?? 0) as Height
}
