/** Alerts: the events and states of a registry that need an operator. */

import { dueErrors } from '../../../formats/node-errors.ts'
import { heirs } from './eligibility/heirs.ts'
import type { RegistryContext, RegistryEvent } from './messages.ts'
import type { Explanation } from './operators/explain.ts'
import { whyStill } from './operators/self-restore.ts'
import { memoryOf } from './planner/memory.ts'
import type { RegistryState } from './types.ts'

export type AuthorityAlert =
  | 'cluster-frozen'
  | 'token-conflict'
  | 'switch-ordered'
  | 'order-waits'
  | 'switchover-dropped'
  /** The network is split, and the master of this cluster moves to the chosen side (SP2). */
  | 'side-chosen'
  | 'recovering'
  /** A recovery has ended without some logs, so the member may contradict a vote (RC3). */
  | 'recovery-fallback'
  | 'data-loss-allowed'
  | 'no-failover'
  /** Two processes run with the key of one node (ID9). */
  | 'identity-in-use'
  /** The webhook of the control plane does not accept its alerts (HI1). */
  | 'webhook-stuck'
  /** The directory does not take the grant of this cluster (HI1). */
  | 'directory-stuck'
  /** Raised by the directory: more masters than f seem to be wrong, so it orders no switch (NW5). */
  | 'too-many-suspects'

/** The alert that an event raises; null: none. */
export function alertOf({ event, evidence }: RegistryEvent): AuthorityAlert | null {
  switch (event) {
    case 'frozen':
      return 'cluster-frozen'
    case 'report-conflict':
      return 'token-conflict'
    case 'ordered':
    case 'evicted':
    case 'master-failed':
      return 'switch-ordered'
    case 'order-waits':
      return 'order-waits'
    case 'switchover-dropped':
      return 'switchover-dropped'
    case 'side-chosen':
      return 'side-chosen'
    case 'recovery-fallback':
      return 'recovery-fallback'
    case 'data-loss-allowed':
      return 'data-loss-allowed'
    case 'granted':
      return evidence?.kind === 'claim' && evidence.given.kind === 'lost' ? 'recovering' : null
    default:
      return null
  }
}

export interface ActiveAlert {
  readonly code: AuthorityAlert
  readonly why: string
}

/** The alerts that apply now, for the gauge `baton_alert`. */
export function activeAlerts(
  { registry, hearing }: RegistryState,
  { couldFailOver, lines }: Explanation,
  context: RegistryContext,
): readonly ActiveAlert[] {
  if (registry.status === 'absent') return []
  const active: ActiveAlert[] = []
  const still = whyStill({ registry, hearing }, context.now)
  if (still !== null) active.push({ code: 'cluster-frozen', why: still })
  if (registry.status !== 'founded') return active
  const hasFailed =
    !registry.switchover?.due && dueErrors(memoryOf(registry), registry.epoch, context.wallClock) !== undefined
  if (hasFailed || (registry.orders.length > 0 && heirs(registry, hearing, context).length === 0)) {
    const why = `${registry.master} must be replaced, but stays master until a standby can take over. See: baton explain ${registry.cluster}`
    active.push({ code: 'order-waits', why })
  }
  if (registry.recovery !== null) {
    const why = `${registry.master} may lack votes of the previous master, and does not vote yet. See: baton explain ${registry.cluster}`
    active.push({ code: 'recovering', why })
  }
  if (!couldFailOver) active.push({ code: 'no-failover', why: lines[0] ?? '' })
  return active
}
