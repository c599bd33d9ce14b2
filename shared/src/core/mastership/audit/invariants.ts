/** Invariants of every audit step. Checked in production and in unit, property and simulation tests. */

import { compareTokens } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { scoreOf } from './counters.ts'
import { presentClusters, presentFaults } from './members.ts'
import type { AuditState, AuditStep } from './types.ts'

/** The broken invariants of one step, as `RULE: what is wrong`. */
export function brokenInvariants(before: AuditState, step: AuditStep): readonly string[] {
  return [...brokenState(step.state), ...brokenOrders(before, step), ...brokenEvents(before, step)]
}

function brokenState(state: AuditState): readonly string[] {
  const broken: string[] = []
  for (const [cluster, counter] of state.counters) {
    if (counter.by.cluster !== cluster) broken.push('NW5: a counter has the errors of another cluster')
    if (counter.errors.length > LIMITS.auditErrors) broken.push('NW5: a counter has more errors than the limit')
    if (counter.passed !== scoreOf(state, counter.errors) >= state.policy.threshold) {
      broken.push('NW5: whether the threshold is reached does not match the errors')
    }
  }
  for (const reports of state.reports.values()) {
    if (reports.size > LIMITS.auditHeights) broken.push('NW4: a cluster has more heights than the limit')
  }
  return broken
}

function brokenOrders(before: AuditState, step: AuditStep): readonly string[] {
  const { state, send } = step
  // An active order is sent again until the authority has recorded it.
  const orders = send.flatMap((each) =>
    each.kind === 'order' && each.order.id !== before.activeOrder?.order.id ? [each] : [],
  )
  if (orders.length === 0) return []
  const broken: string[] = []
  const ended = before.activeOrder !== null && step.write.some(({ order }) => order === null)
  if (orders.length > 1 || (before.activeOrder !== null && !ended))
    broken.push('NW5: a second order was given while one is active')
  if (state.passes.size > presentFaults(state))
    broken.push('NW5: an order was given although there are too many suspects')
  for (const { cluster, order } of orders) {
    const counter = state.counters.get(cluster)
    if (counter?.by.node !== order.node || !counter.passed) broken.push('NW5: an order was given below the threshold')
    if (state.activeOrder?.order.id !== order.id) broken.push('NW5: an order was sent that is not the active one')
  }
  return broken
}

function brokenEvents(before: AuditState, { state, events }: AuditStep): readonly string[] {
  const broken: string[] = []
  for (const event of events) {
    if (event.event === 'result-mismatch' && event.agreeing.includes(event.by.cluster)) {
      broken.push('NW4: a mismatch names a cluster that agrees')
    }
    if (event.event === 'threshold-passed') {
      const { errors = [] } = state.counters.get(event.by.cluster) ?? {}
      const known = before.counters.get(event.by.cluster)?.errors.filter((error) => errors.includes(error)) ?? []
      if (scoreOf(state, errors) < state.policy.threshold)
        broken.push('NW5: the threshold was reported as reached too early')
      if (scoreOf(state, known) >= state.policy.threshold)
        broken.push('NW5: the threshold was reported as reached twice')
    }
  }
  for (const [cluster, counter] of before.counters) {
    if (!presentClusters(state).includes(cluster)) continue
    const now = state.counters.get(cluster)
    if (now === undefined || compareTokens(now.by, counter.by) < 0)
      broken.push('NW5: a counter went back to a lower token')
  }
  return broken
}
