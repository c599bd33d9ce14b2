/** The changes of master of a cluster, read from its event log (RG11). */

import type { UnixMs } from '../base/ids.ts'
import type { ChainedEvent } from '../core/mastership/registry/event-chain.ts'
import type { RegistryEvent, RegistryEventKind } from '../core/mastership/registry/messages.ts'
import { says } from '../formats/messages.ts'
import type { ClaimEvidence } from '../formats/statements/types.ts'

/** The control plane adds to a grant how long the cluster was without a master. Null: it was away itself, and the claimant may have been too. */
export type MeasuredEvent = RegistryEvent & { readonly outageMs?: number | null }

export interface Switch {
  /** Number of the event `granted`. */
  readonly seq: number
  readonly at: UnixMs
  readonly epoch: number | null
  /** Null for the founder, and when the grant before is too far back in the log. */
  readonly from: string | null
  readonly to: string
  /** `restart-recovery`: a restarted node went on without a log (RG2). */
  readonly cause: ClaimEvidence['kind'] | 'founded' | 'split' | 'restart-recovery'
  /** RC3: the recovery ended without some logs. */
  readonly fallback: boolean
  /** The operator who asked for it. */
  readonly by: string | null
  /** The reason of the operator or of the order; otherwise that of the arbiter. */
  readonly why: string
  /** Until the grant, or until the end of a recovery. 0: the old master worked until the grant. Null: not known. */
  readonly outageMs: number | null
}

/** The events that `switchesIn` reads. */
export const SWITCH_EVENTS: readonly RegistryEventKind[] = [
  'granted',
  'ordered',
  'evicted',
  'revoked',
  'switchover-due',
  'side-chosen',
  'master-failed',
  'recovery-ended',
  'recovery-fallback',
]

/** Both are newest first. */
export function switchesIn(events: readonly ChainedEvent[]): readonly Switch[] {
  const log = events.map(({ seq, at, event }) => ({ ...(event as MeasuredEvent), seq, at }))
  return log.flatMap((grant, index): Switch[] => {
    if (grant.event !== 'granted') return []
    const { seq, at, who: to, evidence, after } = grant
    const earlier = log.slice(index + 1)
    const given = givenIn(evidence)
    const id = given?.kind === 'ordered' ? given.order : given?.kind === 'planned' ? given.switchover : undefined
    const asked = id === undefined ? undefined : earlier.find((event) => idOf(event) === id)
    const isSplit = asked?.event === 'side-chosen'
    const hasFailed = asked?.event === 'master-failed'
    const by = asked === undefined || isSplit || hasFailed || asked.evidence?.kind === 'order' ? null : asked.who
    const from = earlier.find(({ event }) => event === 'granted')?.who ?? null
    const untilGrant =
      grant.outageMs !== undefined ? grant.outageMs : isSplit || hasFailed ? null : claimedOutage(given)
    const cause = isSplit ? 'split' : hasFailed ? 'ordered' : causeOf(given, grant.why)
    const recovers = cause === 'lost' || cause === 'restart-recovery'
    const later = recovers ? log.slice(0, index).reverse() : []
    const end = later.find(({ event }) => event === 'recovery-ended' || event === 'recovery-fallback')
    const votesAt = recovers ? end?.at : at
    const outageMs = untilGrant === null || votesAt === undefined ? null : untilGrant + votesAt - at
    return [
      {
        seq,
        at,
        epoch: after.epoch,
        from,
        to,
        cause,
        fallback: end?.event === 'recovery-fallback',
        by,
        why: (asked ?? grant).why,
        outageMs,
      },
    ]
  })
}

/** Evidence that an arbiter node reports may have any form (MJ1). */
function givenIn(evidence: RegistryEvent['evidence']): ClaimEvidence | null {
  return evidence?.kind === 'claim' && typeof evidence.given?.kind === 'string' ? evidence.given : null
}

/** The arbiter also grants a recovery that the claim has not asked for (EL6), and only its reason shows that. */
function causeOf(given: ClaimEvidence | null, why: string): Switch['cause'] {
  if (given === null) return 'founded'
  return says(why, 'restart-recovery') ? 'restart-recovery' : given.kind
}

function claimedOutage(given: ClaimEvidence | null): number | null {
  if (given?.kind === 'planned') return 0
  return given !== null && 'forMs' in given && typeof given.forMs === 'number' ? given.forMs : null
}

/** The id of the order or switchover, in evidence of any form. */
function idOf({ evidence }: RegistryEvent): unknown {
  const parts = evidence as { readonly [part: string]: { readonly id?: unknown } | undefined } | null
  return (parts?.action ?? parts?.order ?? parts?.switchover ?? parts)?.id
}
