/** The policy that the registry enforces, and its change by the owner (PO1, PO4). */

import type { Version } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { stepOf } from '../../../base/step.ts'
import {
  describeChanges,
  firstPolicy,
  isNewerPolicy,
  type NumberedPolicy,
} from '../../../formats/genesis/cluster-policy.ts'
import type { Claim } from '../../../formats/statements/types.ts'
import { refusal } from './eligibility/electable.ts'
import type { Refusal, RegistryInput, RegistryStep } from './messages.ts'
import { changed, eventOf } from './outcome.ts'
import type { Created, RegistryState } from './types.ts'

type Input = Extract<RegistryInput, { readonly kind: 'policy' }>

export function recordedPolicy({ policy, policyChange }: Created): NumberedPolicy {
  if (policyChange === undefined) return firstPolicy(policy)
  return { sequence: policyChange.sequence, issuedAt: policyChange.issuedAt, policy }
}

/** PO1: a repeat or an earlier policy changes nothing. */
export function changePolicy(state: RegistryState & { readonly registry: Created }, input: Input): RegistryStep {
  const before = state.registry
  if (!isNewerPolicy(input, recordedPolicy(before))) return stepOf(state)
  const { sequence, issuedAt, policy } = input
  const version = (before.version + 1) as Version
  const registry = withinSwitchLimit({
    ...before,
    version,
    policy,
    policyChange: { sequence, issuedAt, requiredSince: requiredSince(before, input) },
  })
  const { write, send } = changed(registry)
  const why = `policy ${sequence}: ${describeChanges(before.policy, policy)} (${input.why})`
  const about = {
    who: `owner of ${registry.cluster}`,
    why: why.slice(0, LIMITS.whyCharacters),
    evidence: { kind: 'policy', sequence, before: before.policy, policy },
  } as const
  return stepOf(
    { ...state, registry },
    { write: [write], send: [send], events: [eventOf('policy-changed', registry, about)] },
  )
}

/** A policy that this registry has skipped may have been `preferred`. */
function requiredSince(before: Created, { sequence }: Input): number {
  const wasRequired = before.policy.durability === 'required' && sequence <= recordedPolicy(before).sequence + 1
  return wasRequired ? (before.policyChange?.requiredSince ?? 0) : sequence
}

/** EL8: only as many switches are remembered as the policy allows. */
function withinSwitchLimit(registry: Created): Created {
  if (registry.status !== 'founded') return registry
  const { switches, policy } = registry
  return { ...registry, switches: { ...switches, living: switches.living.slice(-policy.switchesPerHour) } }
}

/** PO4: a node that has missed a change to `required` would go on alone as master. */
export function durabilityRefusal({ policy, policyChange }: Created, claim: Claim): Refusal | null {
  if (policyChange === undefined || policy.durability !== 'required') return null
  // An owner may have signed two policies with one number.
  if ((claim.policy?.sequence ?? 0) >= policyChange.requiredSince && claim.policy?.durability !== 'preferred')
    return null
  const why = `${claim.node} does not have policy ${policyChange.sequence} yet, which requires a standby`
  return refusal('NOT_ELECTABLE', why, policy.suspectAfterMs)
}
