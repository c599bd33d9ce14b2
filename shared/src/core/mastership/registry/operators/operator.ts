/** Answers the operations, and records each as an event (RG11). `operations.ts` decides them. */
import { unreachable } from '../../../../base/assert.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { stepOf } from '../../../../base/step.ts'
import { refusal } from '../eligibility/electable.ts'
import { frozenRefusal } from '../eligibility/freeze.ts'
import type { OperatorAction, RegistryContext, RegistryEventKind, RegistryInput, RegistryStep } from '../messages.ts'
import { accepted, changed, eventOf } from '../outcome.ts'
import { evidenceOf, type Request, refuse, refuseRequest } from '../refused-request.ts'
import type { Created, RegistryState } from '../types.ts'
import { ABOUT_THE_TOKEN, FOUNDED, RESTORING } from './operations.ts'
import type { Operator, Ruling } from './ruling.ts'

type Input = Extract<RegistryInput, { readonly kind: 'operator' }>
type State = RegistryState & { readonly registry: Created }
type Operation = (state: State, action: OperatorAction, operator: Input, context: RegistryContext) => Ruling

export function operator(state: State, input: Input, context: RegistryContext): RegistryStep {
  const { by, why, action } = input
  const table = state.registry.status === 'founded' ? FOUNDED : RESTORING
  const act = (table as Partial<Record<OperatorAction['act'], unknown>>)[action.act] as Operation | undefined
  if (act === undefined) return refuseRequest(state, input)
  if (by.length > LIMITS.operatorTextCharacters || why.length > LIMITS.operatorTextCharacters) {
    return refuse(
      state,
      input,
      refusal('BAD_REQUEST', `the name or reason is longer than ${LIMITS.operatorTextCharacters} characters`),
    )
  }
  if (input.against !== undefined && input.against !== state.registry.version) {
    const why = `based on version ${input.against}, but the recorded one is ${state.registry.version}`
    return refuse(state, input, refusal('STALE_VERSION', why))
  }
  const still = ABOUT_THE_TOKEN.has(action.act) ? frozenRefusal(state.registry) : null
  if (still !== null) return refuse(state, input, still)
  return carryOut(state, input, act(state, action, input, context), { by, why, repeated: 'operator-repeated' })
}

/** Answers a request as decided, and records it as an event. */
export function carryOut(
  state: State,
  input: Request,
  ruling: Ruling,
  { by, why, repeated }: Operator & { readonly repeated: RegistryEventKind },
): RegistryStep {
  const { from } = input
  const evidence = evidenceOf(input)
  switch (ruling.ruling) {
    case 'refuse':
      return refuse(state, input, ruling.refusal)
    case 'repeat': {
      const event = eventOf(repeated, state.registry, { who: by, why: ruling.why, evidence })
      return stepOf(state, { send: [accepted(from)], events: [event] })
    }
    case 'change': {
      const { registry, more = [], send: also = [], timers = [] } = ruling
      const { write, send } = changed(registry)
      const events = [eventOf(ruling.event, registry, { who: by, why, evidence }), ...more]
      return stepOf({ ...state, registry }, { write: [write], send: [accepted(from), send, ...also], timers, events })
    }
    default:
      return unreachable(ruling)
  }
}
