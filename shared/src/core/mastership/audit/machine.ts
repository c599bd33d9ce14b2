/**
 * The audit of a network: a pure machine that compares the results of all masters and orders the replacement of a faulty one. SPEC.md describes
 * it. Each step first processes its input, and then checks whether an order or a message to an authority is due.
 */
import type { Instant } from '../../../base/ids.ts'
import type { Moment } from '../../../base/step.ts'
import { unchanged } from '../../../base/step.ts'
import { AUDIT_DEFAULTS, type AuditPolicy } from '../../../formats/genesis/audit-policy.ts'
import type { MemberList } from '../../../formats/members/member-list.ts'
import { beginCounter, forgetOld, restoreCounters, takePolicy } from './counters.ts'
import { accuse, prove } from './evidence.ts'
import { learnMembers } from './members.ts'
import { endOrder, order, orderTaken, sayAgain } from './orders.ts'
import { takeReport } from './results.ts'
import { tellSilence } from './silence.ts'
import type { ActiveOrder, AuditInput, AuditState, AuditStep } from './types.ts'

type InputName = AuditInput['kind']
type Cell<Name extends InputName> = (
  state: AuditState,
  input: Extract<AuditInput, { readonly kind: Name }>,
  now: Instant,
) => AuditStep

/** The function that handles each input. The compiler reports a missing one. */
const TRANSITIONS: { readonly [Name in InputName]: Cell<Name> } = {
  master: beginCounter,
  stored: restoreCounters,
  members: learnMembers,
  report: takeReport,
  evidence: prove,
  accusation: accuse,
  orderTaken,
  orderEnded: endOrder,
  policy: takePolicy,
  tick: (state) => unchanged(state),
}

/** The state of an audit that starts. `activeOrder` is the stored order, if one was given and is not known to have ended. */
export function createAudit(
  members: MemberList,
  policy: Partial<AuditPolicy> = {},
  activeOrder: ActiveOrder | null = null,
): AuditState {
  return {
    members,
    policy: { ...AUDIT_DEFAULTS, ...policy },
    reports: new Map(),
    counters: new Map(),
    passes: new Map(),
    alerted: false,
    activeOrder,
    // Sends the stored order at once, because the authority may never have received it.
    sentAt: Number.NEGATIVE_INFINITY as Instant,
    hearsay: new Map(),
    told: new Map(),
  }
}

/** Processes one verified input. Invalid reports are rejected and never throw. */
export function step(state: AuditState, input: AuditInput, { now }: Moment): AuditStep {
  const cell = TRANSITIONS[input.kind] as (state: AuditState, input: AuditInput, now: Instant) => AuditStep
  const taken = cell(forgetOld(state, now), input, now)
  return [order, sayAgain, tellSilence].reduce((done, follow) => chain(done, follow(done.state, now)), taken)
}

function chain(first: AuditStep, second: AuditStep): AuditStep {
  return {
    ...first,
    state: second.state,
    write: [...first.write, ...second.write],
    send: [...first.send, ...second.send],
    events: [...first.events, ...second.events],
  }
}
