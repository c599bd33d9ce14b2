/** Records the end of a cluster's recovery (RC3). */
import { sameToken, type Token, type Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import { refusal } from '../eligibility/electable.ts'
import type { RecoveredBy, Refusal, RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { accepted, changed, eventOf, masterActed } from '../outcome.ts'
import { evidenceOf, refuse } from '../refused-request.ts'
import { type FoundedRegistry, type RegistryState, tokenOf } from '../types.ts'

type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>
type Founded = RegistryState & { readonly registry: FoundedRegistry }

/** Accepts the end of recovery only from the current master. A repeat is a success (RG1). */
export function recovered(state: Founded, input: Input<'recovered'>, context: RegistryContext): RegistryStep {
  const { registry } = state
  const who = input.node
  const evidence = evidenceOf(input)
  const wrong = recoveredRefusal(registry, who, input.token, input.by)
  if (wrong !== null) return refuse(state, input, wrong)
  if (registry.recovery === null) {
    const event = eventOf('recovery-end-repeated', registry, { who, why: 'the cluster is not recovering', evidence })
    return stepOf(state, { send: [accepted(input.from)], events: [event] })
  }
  const next = { ...registry, version: (registry.version + 1) as Version, recovery: null }
  const { write, send } = changed(next)
  const about = { who, why: described(input.by), evidence }
  const isFallback = input.by.kind === 'log' && input.by.missing !== undefined
  const fallback = isFallback ? [eventOf('recovery-fallback', next, about)] : []
  return stepOf(masterActed({ ...state, registry: next }, context.now), {
    write: [write],
    send: [accepted(input.from), send],
    events: [...fallback, eventOf('recovery-ended', next, about)],
  })
}

function described(by: RecoveredBy): string {
  if (by.kind === 'height') return `the chain has passed height ${by.height}`
  if (by.missing === undefined) return `it has the log of ${by.from}`
  const without = `it goes on with the log of ${by.from}, without that of ${by.missing.join(', ')}`
  return `the chain stalled, so ${without}. If that log is from a stale disk, the member may contradict a vote: check whether a disk was put back`
}

function recoveredRefusal(registry: FoundedRegistry, who: string, token: Token, by: RecoveredBy): Refusal | null {
  if (registry.master !== who || !sameToken(token, tokenOf(registry))) {
    return refusal('NOT_CURRENT_MASTER', `epoch ${registry.epoch} belongs to ${registry.master}`)
  }
  if (registry.recovery === null || by.kind === 'height') return null
  // PO4: the master may not have this policy yet.
  if (by.missing !== undefined && registry.policy.recovery === 'operator') {
    return refusal(
      'NOT_ELECTABLE',
      'the policy allows no fallback: only an operator ends the recovery without all logs',
    )
  }
  const { lastClean } = registry.recovery
  if (by.missing !== undefined && lastClean.needsAll)
    return refusal(
      'NOT_ELECTABLE',
      'a fenced node may have had later votes, so only an operator ends the recovery without its log',
    )
  if (lastClean.syncSet.includes(by.from)) return null
  return refusal('STATEMENT_INVALID', `${by.from} was not in the sync set of the last clean epoch`)
}
