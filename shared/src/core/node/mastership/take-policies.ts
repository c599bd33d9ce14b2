/** PO1: gives a new policy to the guard and the election. */
import type { CurrentStep } from '../current-step.ts'
import type { KnownPolicies } from '../io.ts'
import { runGuard } from '../log/run-guard.ts'
import { withPolicies } from '../policies.ts'
import { runElection } from './run-election.ts'

/** A height that runs keeps its timeouts. */
export function takePolicies(step: CurrentStep, known: KnownPolicies): void {
  const config = withPolicies(step.state.config, known)
  step.state = { ...step.state, config }
  runGuard(step, { kind: 'policy', policy: config.guard })
  runElection(step, { kind: 'configured', config: config.election })
}
