/** Whether a node counts as running, for operators. The session of a lost host stays open, so its reports count. Decides nothing. */
import type { NodeId } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { FoundedRegistry, Hearing } from '../types.ts'

/** When the node itself was last heard; null without a session. */
export function heardInSessionAt({ sessions, reports }: Hearing, node: NodeId): number | null {
  const session = sessions.get(node)
  return session?.state === 'open' ? Math.max(session.at, reports.get(node)?.at ?? session.at) : null
}

export function silentAfterMs({ policy }: FoundedRegistry): number {
  return Math.max(LIMITS.standbySilentMs, policy.masterTtlMs)
}
