/** RG3: when the master was last heard, and whether its silence allows a grant. */
import { type Instant, type NodeId, sameToken } from '../../../../base/ids.ts'
import type { Refusal } from '../messages.ts'
import type { FoundedRegistry, Hearing } from '../types.ts'

/** A node that has said at `saidAt` that the master acted as master at `heardAt`. For the master itself, both are the same. */
export interface MasterSighting {
  readonly node: NodeId
  readonly saidAt: Instant
  readonly heardAt: Instant
}

/** All that the authority has heard since its start of the recorded master acting as master, under its token and not stalled. */
export function witnesses({ master, lastGrant }: FoundedRegistry, hearing: Hearing): readonly MasterSighting[] {
  const found: MasterSighting[] = []
  const { masterActedAt } = hearing
  if (masterActedAt !== null) found.push({ node: master, saidAt: masterActedAt, heardAt: masterActedAt })
  for (const [node, { at, token, role, stalled, heardMasterMs }] of hearing.reports) {
    // After a restore the master keeps its token of an earlier generation until the next grant (RG8).
    if (!sameToken(token, lastGrant)) continue
    if (node === master) {
      if (role === 'master' && !stalled) found.push({ node, saidAt: at, heardAt: at })
    } else if (heardMasterMs !== null) found.push({ node, saidAt: at, heardAt: (at - heardMasterMs) as Instant })
  }
  return found
}

/** When the authority, or any node that reports to it, last heard the master. Null when none has. */
export function masterLastHeard(registry: FoundedRegistry, hearing: Hearing): Instant | null {
  const heard = witnesses(registry, hearing).map(({ heardAt }) => heardAt)
  return heard.length === 0 ? null : (Math.max(...heard) as Instant)
}

/** Whether the master has had a session under its token since the authority started, and that session has closed. */
export function masterSessionHasClosed(registry: FoundedRegistry, hearing: Hearing): boolean {
  const session = hearing.sessions.get(registry.master)
  return session?.state === 'closed' && (hearing.grantedAt === null || session.at >= hearing.grantedAt)
}

/** Why the mastership may not be granted because of silence alone; null when it may. */
export function silenceRefusal(registry: FoundedRegistry, hearing: Hearing, now: Instant): Refusal | null {
  const lastHeard = masterLastHeard(registry, hearing)
  if (lastHeard !== null && now - lastHeard < registry.policy.masterTtlMs) {
    return {
      code: 'MASTER_ALIVE',
      why: `${registry.master} was heard as master ${Math.round(now - lastHeard)} ms ago`,
      retryAfterMs: Math.ceil(registry.policy.masterTtlMs - (now - lastHeard)),
    }
  }
  return graceRefusal(registry, hearing, now)
}

/** A deploy closes all sessions at once, so silence soon after a start says nothing about the master. */
export function graceRefusal(registry: FoundedRegistry, hearing: Hearing, now: Instant): Refusal | null {
  const age = now - hearing.startedAt
  const graceLeftMs = registry.policy.startupGraceMs - age
  if (graceLeftMs > 0) {
    return {
      code: 'STARTUP_GRACE',
      why: `the authority started ${Math.round(age)} ms ago`,
      retryAfterMs: Math.ceil(graceLeftMs),
    }
  }
  if (!registry.syncSet.some((node) => isStandbyThatReported(node, registry, hearing))) {
    return { code: 'STARTUP_GRACE', why: 'no standby has reported since the authority started', retryAfterMs: null }
  }
  return null
}

function isStandbyThatReported(node: NodeId, registry: FoundedRegistry, hearing: Hearing): boolean {
  return node !== registry.master && hearing.reports.has(node)
}
