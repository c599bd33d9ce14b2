/** Whether a node counts as running, for operators. The session of a lost host stays open, so its reports count. Decides nothing. */
import { type Instant, type NodeId, sameToken } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { Wait } from '../../../../formats/wait.ts'
import { whyFrozen } from '../eligibility/freeze.ts'
import { freshReport } from '../nodes/cut.ts'
import type { FoundedRegistry, Hearing } from '../types.ts'

/** When the node itself was last heard; null without a session. */
export function heardInSessionAt({ sessions, reports }: Hearing, node: NodeId): number | null {
  const session = sessions.get(node)
  return session?.state === 'open' ? Math.max(session.at, reports.get(node)?.at ?? session.at) : null
}

/** The master reports only when it last heard any of its standbys, and may keep a silent one (SP1). So its links count too. */
export function standbyLastHeard(registry: FoundedRegistry, hearing: Hearing, node: NodeId): number | null {
  // RG8: the master may have another sync set than this copy.
  if (whyFrozen(registry) !== null) return null
  const { master, syncSet, policy } = registry
  const report = hearing.reports.get(master)
  const isLinked = syncSet.includes(node) && (report?.links?.includes(node) ?? true)
  const ageMs = isLinked ? (report?.heardSyncSetMs ?? Infinity) : Infinity
  return report !== undefined && ageMs < policy.suspectAfterMs ? report.at - ageMs : null
}

/** What a running node says that it waits for. */
export function reportedWait(registry: FoundedRegistry, hearing: Hearing, node: NodeId, now: Instant): Wait | null {
  const report = freshReport(registry, hearing, node, now)
  // Under a lower token the wait is over: the node only has to hear of the grant.
  return report !== null && sameToken(report.token, registry.lastGrant) ? (report.waits ?? null) : null
}

export function silentAfterMs({ policy }: FoundedRegistry): number {
  return Math.max(LIMITS.standbySilentMs, policy.masterTtlMs)
}
