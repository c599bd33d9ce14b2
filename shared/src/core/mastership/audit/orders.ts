/** NW5: gives one automatic order at a time. Gives none when more than f clusters are suspect, because the wrong ones cannot be told apart then. */
import { formatToken, type Instant } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { stepOf, unchanged } from '../../../base/step.ts'
import { describe, earnsBar, scoreOf, withCounter } from './counters.ts'
import { presentFaults } from './members.ts'
import type { AuditInput, AuditState, AuditStep, CountedError, Counter } from './types.ts'

/** Gives an order or raises an alert if the counters demand it. Runs after every input. */
export function order(state: AuditState, now: Instant): AuditStep {
  if (state.passes.size > presentFaults(state)) return alert(state)
  const calm = state.alerted ? { ...state, alerted: false } : state
  const suspect = nextSuspect(calm)
  return suspect === null || calm.activeOrder !== null ? unchanged(calm) : orderAgainst(calm, suspect, now)
}

function orderAgainst(state: AuditState, counter: Counter, now: Instant): AuditStep {
  const { by, errors } = counter
  // The id depends only on the mastership, so that an order given again after a restart counts as the same one.
  const id = `${by.cluster}-${formatToken(by)}-threshold`
  const view = { id, node: by.node, cause: 'threshold', why: describe(untilThreshold(state, errors)) } as const
  const bars = earnsBar(state, errors)
  const activeOrder = { by, order: view, bars }
  return stepOf(withCounter({ ...state, activeOrder, sentAt: now }, { ...counter, ordered: true }), {
    write: [{ kind: 'activeOrder', order: activeOrder }],
    send: [{ kind: 'order', cluster: by.cluster, order: view, bars }],
  })
}

/** The errors up to the threshold. One report may have brought more, which the order does not name. */
function untilThreshold(state: AuditState, errors: readonly CountedError[]): readonly CountedError[] {
  const needed = errors.findIndex((_, last) => scoreOf(state, errors.slice(0, last + 1)) >= state.policy.threshold)
  return errors.slice(0, needed + 1)
}

/** Sends the active order again until the authority has recorded it, because a message can be lost. */
export function sayAgain(state: AuditState, now: Instant): AuditStep {
  const { activeOrder, sentAt } = state
  if (activeOrder === null || sentAt === null || now - sentAt < LIMITS.orderAgainMs) return unchanged(state)
  const { by, order, bars } = activeOrder
  return stepOf({ ...state, sentAt: now }, { send: [{ kind: 'order', cluster: by.cluster, order, bars }] })
}

export function orderTaken(state: AuditState, { id }: Extract<AuditInput, { kind: 'orderTaken' }>): AuditStep {
  return unchanged(state.activeOrder?.order.id === id ? { ...state, sentAt: null } : state)
}

export function endOrder(state: AuditState, { id }: Extract<AuditInput, { kind: 'orderEnded' }>): AuditStep {
  if (state.activeOrder?.order.id !== id) return unchanged(state)
  return stepOf({ ...state, activeOrder: null }, { write: [{ kind: 'activeOrder', order: null }] })
}

/** The master that reached the threshold first, is still at it, and was not ordered to be replaced yet. */
function nextSuspect(state: AuditState): Counter | null {
  const suspects = [...state.passes]
    .sort(([, a], [, b]) => a - b)
    .flatMap(([cluster]) => state.counters.get(cluster) ?? [])
  return suspects.find(({ passed, ordered }) => passed && !ordered) ?? null
}

function alert(state: AuditState): AuditStep {
  if (state.alerted) return unchanged(state)
  const clusters = [...state.passes.keys()].sort()
  return stepOf({ ...state, alerted: true }, { events: [{ event: 'too-many-suspects', clusters }] })
}
