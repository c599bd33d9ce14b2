/** Defects of changes of a policy. */
import { type Mutant, mutant, type Wanted } from './mutant.ts'

const WANTS: Wanted = { focus: ['policy', 'kill'], network: [1, 3], safetyMs: 16_000 }

export const POLICY_MUTANTS: readonly Mutant[] = [
  mutant(
    'earlier-policy-returns',
    'the registry takes a policy that arrives after a later one',
    'mastership/registry/policy.ts',
    'if (!isNewerPolicy(input, recordedPolicy(before))) return stepOf(state)',
    'if (input.sequence === recordedPolicy(before).sequence) return stepOf(state)',
    WANTS,
  ),
  mutant(
    'granted-without-the-policy',
    'a node that has missed a change to required durability is granted the mastership',
    'mastership/registry/policy.ts',
    "if (policyChange === undefined || policy.durability !== 'required') return null",
    'if (policyChange === undefined || policy.syncReplicas >= 0) return null',
    WANTS,
  ),
]
