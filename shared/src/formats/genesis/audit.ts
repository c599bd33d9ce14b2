/** What genesis says about errors of masters (NW5). Every field is optional. */
import * as z from 'zod'
import { LIMITS } from '../../base/limits.ts'
import { AUDIT_DEFAULTS, type AuditPolicy } from './audit-policy.ts'
import type { Genesis } from './genesis.ts'

const weight = z.int().nonnegative().max(1_000)

export const genesisAuditSchema = z.strictObject({
  windowMs: z.int().positive().max(86_400_000).optional(),
  threshold: z.int().positive().max(1_000_000).optional(),
  weights: z
    .strictObject({
      'result-mismatch': weight.optional(),
      equivocation: weight.optional(),
      'invalid-proposal': weight.optional(),
      'missed-votes': weight.optional(),
    })
    .optional(),
  missedInARow: z.int().positive().max(LIMITS.auditHeights).optional(),
})

/** The network's policy: values of genesis or of a later change, defaults for the rest. */
export function auditPolicyOf({ audit = {} }: Pick<Genesis, 'audit'>): AuditPolicy {
  const { windowMs, threshold, weights, missedInARow } = audit
  return {
    windowMs: windowMs ?? AUDIT_DEFAULTS.windowMs,
    threshold: threshold ?? AUDIT_DEFAULTS.threshold,
    weights: {
      'result-mismatch': weights?.['result-mismatch'] ?? AUDIT_DEFAULTS.weights['result-mismatch'],
      equivocation: weights?.equivocation ?? AUDIT_DEFAULTS.weights.equivocation,
      'invalid-proposal': weights?.['invalid-proposal'] ?? AUDIT_DEFAULTS.weights['invalid-proposal'],
      'missed-votes': weights?.['missed-votes'] ?? AUDIT_DEFAULTS.weights['missed-votes'],
    },
    missedInARow: missedInARow ?? AUDIT_DEFAULTS.missedInARow,
    recoverAfterMs: AUDIT_DEFAULTS.recoverAfterMs,
  }
}

/** One line that names the values that do not fit, or null. A threshold that the stored errors cannot reach would never order a switch. */
export function auditProblem(genesis: Pick<Genesis, 'audit'>): string | null {
  const { threshold, weights } = auditPolicyOf(genesis)
  const heaviest = Math.max(...Object.values(weights))
  if (heaviest * LIMITS.auditErrors >= threshold) return null
  return `audit.threshold (${threshold}) can never be reached: at most ${LIMITS.auditErrors} errors count, each with a weight of at most ${heaviest}`
}
