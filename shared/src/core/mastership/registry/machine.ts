/**
 * The registry of one cluster's mastership: a pure machine that decides claims, changes of the sync set and operations. SPEC.md
 * describes it. The driver verifies signatures before a step, and applies the writes of a step in one transaction (RG7).
 */

import { stepOf } from '../../../base/step.ts'
import { hearAndAsk } from './eligibility/asking.ts'
import { verified } from './eligibility/bars.ts'
import { frozenRefusal } from './eligibility/freeze.ts'
import { endExpiredPause } from './eligibility/pause.ts'
import { foundIfDue, registerBeforeFounding } from './grants/founding.ts'
import { claim } from './grants/granting.ts'
import { tendSwitchover } from './grants/switchover.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from './messages.ts'
import { create, registerNode } from './nodes/registration.ts'
import { flushReports, hearForeignSilence, hearReport } from './nodes/reports.ts'
import { revoke } from './nodes/revoke.ts'
import { closeSession, openSession } from './nodes/sessions.ts'
import { operator } from './operators/operator.ts'
import { directoryKnows } from './operators/restore.ts'
import { hearShown, tendRestore } from './operators/self-restore.ts'
import { countError, noteTally } from './planner/errors.ts'
import { order } from './planner/order.ts'
import { move } from './planner/side.ts'
import { switchover } from './planner/wish.ts'
import { changePolicy } from './policy.ts'
import { type Request, refuse, refuseRequest } from './refused-request.ts'
import { recovered } from './sync-set/recovered.ts'
import { confirm, reshape } from './sync-set/requests.ts'
import type { Registry, RegistryState } from './types.ts'

type InputName = RegistryInput['kind']
type Input<Name extends InputName> = Extract<RegistryInput, { readonly kind: Name }>
type InStatus<Status extends Registry['status']> = RegistryState & {
  readonly registry: Extract<Registry, { readonly status: Status }>
}
type Cell<Status extends Registry['status'], Name extends InputName> = (
  state: InStatus<Status>,
  input: Input<Name>,
  context: RegistryContext,
) => RegistryStep

/** The function that handles each input in each state. The compiler reports a missing one. */
export const TRANSITIONS: {
  readonly [Status in Registry['status']]: { readonly [Name in InputName]: Cell<Status, Name> }
} = {
  absent: {
    create,
    memberSeen: notCreated,
    revoked: notCreated,
    policy: notCreated,
    sessionOpened: notCreated,
    sessionClosed: notCreated,
    report: notCreated,
    claim: refuseRequest,
    reshape: refuseRequest,
    confirm: refuseRequest,
    recovered: refuseRequest,
    verified: refuseRequest,
    switchover: refuseRequest,
    masterError: refuseRequest,
    tally: notCreated,
    order: notCreated,
    operator: refuseRequest,
    shown: notCreated,
    directoryKnows: notCreated,
    foreignSilence: notCreated,
    move: notCreated,
    tick: nothing,
  },
  unfounded: {
    create: nothing,
    memberSeen: registerBeforeFounding,
    revoked: revoke,
    policy: changePolicy,
    sessionOpened: openSession,
    sessionClosed: closeSession,
    report: (state, input, context) => foundIfDue(hearReport(state, input, context), context),
    claim: unlessStill(refuseRequest),
    reshape: refuseRequest,
    confirm: refuseRequest,
    recovered: refuseRequest,
    verified: refuseRequest,
    switchover: refuseRequest,
    masterError: refuseRequest,
    tally: notFounded,
    order: notFounded,
    operator,
    shown: hearShown,
    directoryKnows,
    foreignSilence: hearForeignSilence,
    move: notFounded,
    tick: flushDue,
  },
  founded: {
    create: nothing,
    memberSeen: (state, input) => registerNode(state, input.member),
    revoked: revoke,
    policy: changePolicy,
    sessionOpened: openSession,
    sessionClosed: closeSession,
    report: hearAndAsk,
    claim: unlessStill(claim),
    reshape: unlessStill(reshape),
    confirm: unlessStill(confirm),
    recovered: unlessStill(recovered),
    verified: unlessStill(verified),
    switchover: unlessStill(switchover),
    masterError: unlessStill(countError),
    tally: noteTally,
    order,
    operator,
    shown: hearShown,
    directoryKnows,
    foreignSilence: hearForeignSilence,
    move,
    tick,
  },
}

/** Processes one input. Invalid input never throws: the refusal is in `rejected` and in the reply. */
export function registryStep(state: RegistryState, input: RegistryInput, context: RegistryContext): RegistryStep {
  const cell = TRANSITIONS[state.registry.status][input.kind] as (
    state: RegistryState,
    input: RegistryInput,
    context: RegistryContext,
  ) => RegistryStep
  const step = cell(state, input, context)
  return input.kind === 'report' && state.registry.status !== 'absent' ? tendRestore(step, input, context.now) : step
}

/** RG8: refuses requests about the mastership while the registry is frozen or being restored. */
function unlessStill<State extends InStatus<'unfounded' | 'founded'>, Asked extends Request>(
  decide: (state: State, input: Asked, context: RegistryContext) => RegistryStep,
): typeof decide {
  return (state, input, context) => {
    const still = frozenRefusal(state.registry)
    return still === null ? decide(state, input, context) : refuse(state, input, still)
  }
}

function nothing(state: RegistryState): RegistryStep {
  return stepOf(state)
}

function notCreated(state: RegistryState): RegistryStep {
  return stepOf(state, { rejected: { code: 'UNKNOWN_CLUSTER', why: 'the cluster was never created' } })
}

function notFounded(state: RegistryState): RegistryStep {
  return stepOf(state, { rejected: { code: 'NOT_ELECTABLE', why: 'the cluster has no master yet' } })
}

function tick(state: InStatus<'founded'>, _input: RegistryInput, context: RegistryContext): RegistryStep {
  const ended = endExpiredPause(state, context)
  const planned = tendSwitchover(ended.state, context)
  const flushed = flushReports(planned.state, context.now, null)
  return {
    state: flushed.state,
    write: [...ended.write, ...planned.write, ...flushed.write],
    send: [...ended.send, ...planned.send],
    timers: [...planned.timers, ...flushed.timers],
    events: [...ended.events, ...planned.events],
  }
}

function flushDue(state: RegistryState, _input: RegistryInput, context: RegistryContext): RegistryStep {
  return flushReports(state, context.now, null)
}
