/** PL2, PL3: counts the errors of the master, and moves the mastership at the threshold. */
import { type NodeId, sameToken, type UnixMs, type Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { stepOf, unchanged } from '../../../../base/step.ts'
import { describeErrors, inForce, type NodeErrors, type Severity } from '../../../../formats/node-errors.ts'
import { refusal } from '../eligibility/electable.ts'
import { whyFrozen } from '../eligibility/freeze.ts'
import { heirOf } from '../grants/switchover.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { accepted, changed, eventOf } from '../outcome.ts'
import { refuse } from '../refused-request.ts'
import { type FoundedRegistry, type RegistryState, tokenOf } from '../types.ts'
import { failureRefusal } from './decide.ts'
import { forceMove } from './forced-move.ts'
import { memoryOf, runningTrial, withErrors, withFailure, withTrial } from './memory.ts'

type Founded = RegistryState & { readonly registry: FoundedRegistry }
type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>

/** A standby has seen its master fail to deliver. */
export function countError(state: Founded, input: Input<'masterError'>, context: RegistryContext): RegistryStep {
  const { registry } = state
  const { wallClock } = context
  const { master, syncSet } = registry
  if (!sameToken(input.token, tokenOf(registry)) || input.node === master || !syncSet.includes(input.node)) {
    return refuse(state, input, refusal('NOT_ELECTABLE', `${input.node} is no standby in epoch ${registry.epoch}`))
  }
  const counted = inForce(memoryOf(registry).errors, wallClock)
  const known = counted.find(({ epoch, from }) => epoch === registry.epoch && from === 'standby')
  // Two standbys see the same error, and a message may come twice.
  const isRepeat = known !== undefined && Math.abs(wallClock - known.at) < LIMITS.errorRepeatMs
  const errors = isRepeat ? known : withOneMore(registry, known, input, wallClock)
  const severity = input.error === 'late-votes' ? 1 : 2
  const isDue = errors.score >= errors.threshold || severity > (runningTrial(registry, wallClock)?.severity ?? 2)
  const moves = isDue && input.couldDoBetter && mayTakeOver(state, input, severity, wallClock)
  // While no node can take over, a write only keeps the errors from lapsing.
  const isKnown = known !== undefined && known.score >= known.threshold && wallClock < (known.at + known.until) / 2
  if (!moves && (isRepeat || isKnown)) return stepOf(state, { send: [accepted(input.from)] })
  const next = { ...state, registry: withErrors(registry, errors, wallClock) }
  const step = moves
    ? moveTo(next, input.node, errors, severity, wallClock)
    : record(next, errors, errors.score !== known?.score)
  return { ...step, send: [accepted(input.from), ...step.send] }
}

/** NW5: the directory has counted errors. It orders the switch itself, because it must compare all clusters for that. */
export function noteTally(state: Founded, input: Input<'tally'>, { wallClock }: RegistryContext): RegistryStep {
  const { registry } = state
  const { node, token, counts, score, threshold, forMs } = input
  const { epoch } = token
  // The switch that the tally has caused may come first.
  const isGranted = token.generation === registry.generation && epoch <= registry.epoch && registry.nodes.has(node)
  const known = inForce(memoryOf(registry).errors, wallClock).find((one) => one.node === node && one.from === 'members')
  const isNews =
    known === undefined ||
    known.epoch < epoch ||
    (known.epoch === epoch && known.score < score) ||
    known.threshold !== threshold
  if (!isGranted || !isNews || whyFrozen(registry) !== null) return unchanged(state)
  const until = (wallClock + forMs) as UnixMs
  const errors = { node, epoch, from: 'members', counts, score, threshold, why: '', at: wallClock, until } as const
  return record({ ...state, registry: withErrors(registry, errors, wallClock) }, errors, true)
}

function withOneMore(
  { master: node, epoch }: FoundedRegistry,
  known: NodeErrors | undefined,
  { error, why }: Input<'masterError'>,
  at: UnixMs,
): NodeErrors {
  const { counts = {}, score = 0 } = known ?? {}
  const { errorThreshold: threshold, errorForgetMs, operatorTextCharacters } = LIMITS
  const tally =
    score >= threshold && error in counts
      ? { counts, score, threshold }
      : { counts: { ...counts, [error]: (counts[error] ?? 0) + 1 }, score: score + 1, threshold }
  const until = (at + errorForgetMs) as UnixMs
  return { node, epoch, from: 'standby', ...tally, why: why.slice(0, operatorTextCharacters), at, until }
}

/** PL4: a node that has failed waits. The other limits are for moves that are not needed. */
function mayTakeOver(
  { registry, hearing }: Founded,
  { node, forMs }: Input<'masterError'>,
  severity: Severity,
  wallClock: UnixMs,
): boolean {
  if (registry.switchover?.due === true || 'code' in heirOf(registry, hearing, node, wallClock, true)) return false
  return failureRefusal(registry, node, { severity, forMs }, wallClock) === null
}

function moveTo(state: Founded, to: NodeId, errors: NodeErrors, severity: Severity, at: UnixMs): RegistryStep {
  const count = `${errors.score < errors.threshold ? 'in its trial, ' : ''}${describeErrors(errors)}`
  const why = `${state.registry.master} has failed: ${count}`
  const registry = withTrial(withFailure(state.registry, count, severity, at), to, severity, at)
  return forceMove({ ...state, registry }, { cause: 'errors', to, why, withinMs: LIMITS.switchoverMs }, at)
}

function record(state: Founded, errors: NodeErrors, hasRisen: boolean): RegistryStep {
  const registry = { ...state.registry, version: (state.registry.version + 1) as Version }
  const { write, send } = changed(registry)
  const event = eventOf('error-counted', registry, { who: errors.node, why: describeErrors(errors) })
  return stepOf({ ...state, registry }, { write: [write], send: [send], events: hasRisen ? [event] : [] })
}
