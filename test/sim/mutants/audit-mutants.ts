/** Defects of the audit (NW4, NW5). */
import { type Mutant, mutant } from './mutant.ts'

export const AUDIT_MUTANTS: readonly Mutant[] = [
  mutant(
    'one-accuser-is-enough',
    'an accusation by a single cluster counts',
    'mastership/audit/evidence.ts',
    'if (accusers.length <= liarsAt(state, height)) return unchanged(withCounter(state, next))',
    'if (accusers.length < 1) return unchanged(withCounter(state, next))',
  ),
  mutant(
    'one-witness-is-enough',
    'a missed height counts when a single other cluster reports it',
    'mastership/audit/missed-votes.ts',
    'const needed = liarsAt(state, height) + 1',
    'const needed = 1',
  ),
  mutant(
    'missed-by-the-predecessor',
    'heights that a master missed count against its successor when they are reported late',
    'mastership/audit/missed-votes.ts',
    'run.cluster === master.cluster && sameToken(run, master))',
    'run.cluster === master.cluster)',
  ),
  mutant(
    'threshold-one-early',
    'a switch is ordered one error before the threshold',
    'mastership/audit/counters.ts',
    'const passed = scoreOf(state, errors) >= state.policy.threshold\n  // PL4',
    'const passed = scoreOf(state, errors) >= state.policy.threshold - 1\n  // PL4',
  ),
  mutant(
    'threshold-one-late',
    'a switch is ordered one error after the threshold',
    'mastership/audit/counters.ts',
    'const passed = scoreOf(state, errors) >= state.policy.threshold\n  // PL4',
    'const passed = scoreOf(state, errors) > state.policy.threshold\n  // PL4',
  ),
  mutant(
    'counters-survive-a-grant',
    'the errors of a master count against its successor',
    'mastership/audit/counters.ts',
    'recovering,\n    errors: [],',
    'recovering,\n    errors: known?.errors ?? [],',
  ),
  mutant(
    'agreement-of-one',
    'results are compared with that of a single cluster',
    'mastership/audit/results.ts',
    'quorum(voters.length))',
    '1)',
  ),
  mutant(
    'order-outlives-the-switch',
    'an automatic order stays after its cluster has switched, and blocks every other one',
    'mastership/audit/counters.ts',
    'const ended = state.activeOrder !== null && isAfter(by, state.activeOrder.by)',
    'const ended = false',
  ),
  mutant(
    'missed-votes-bar',
    'a master that only missed votes is quarantined',
    'mastership/audit/counters.ts',
    "errors.filter(({ kind }) => kind !== 'missed-votes')",
    'errors',
  ),
]
