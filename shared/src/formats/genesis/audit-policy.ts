/** The policy of the audit: how errors are weighted, and when a switch is ordered. */
import type { ClusterId } from '../../base/ids.ts'

export interface AuditPolicy {
  /** How long an error counts. */
  readonly windowMs: number
  /** A switch is ordered at this sum of weights. */
  readonly threshold: number
  readonly weights: { readonly [Kind in ErrorKind]: number }
  /** This many heights in a row without a cluster's vote count as one `missed-votes` error. */
  readonly missedInARow: number
  /** An authority is told that its cluster is silent when the silence has lasted this long (RG6). */
  readonly recoverAfterMs: number
  /** Replaces `recoverAfterMs` for these clusters. */
  readonly recoverAfterOf?: ReadonlyMap<ClusterId, number>
}

export const AUDIT_DEFAULTS: AuditPolicy = {
  windowMs: 600_000,
  threshold: 3,
  weights: { 'result-mismatch': 1, equivocation: 1, 'invalid-proposal': 1, 'missed-votes': 1 },
  missedInARow: 20,
  recoverAfterMs: 30_000,
}

/** Kinds of errors that are counted against a master (NW5). */
export type ErrorKind = 'result-mismatch' | 'equivocation' | 'invalid-proposal' | 'missed-votes'
