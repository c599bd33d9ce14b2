/** NW5: counts the errors of each master. A counter starts at zero with the master's grant, and an error counts for the length of the window. */

import { type ClusterId, compareTokens, type Instant, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { stepOf, unchanged } from '../../../base/step.ts'
import type { ErrorKind } from '../../../formats/genesis/audit-policy.ts'
import { presentClusters, presentVoters } from './members.ts'
import type { AuditEvent, AuditInput, AuditState, AuditStep, CountedError, Counter, Reporter } from './types.ts'

/** Starts a new counter for a higher token, and ends an order against the previous master. Under the same token only `recovering` can change. */
export function beginCounter(state: AuditState, input: Extract<AuditInput, { kind: 'master' }>): AuditStep {
  const { by, recovering } = input
  if (!presentClusters(state).includes(by.cluster)) return unchanged(state, unknown(by.cluster))
  const known = state.counters.get(by.cluster)
  const order = known === undefined ? 1 : compareTokens(by, known.by)
  if (order < 0 || (order === 0 && known?.recovering === recovering)) return unchanged(state)
  if (order === 0) return unchanged(withCounter(state, { ...known!, recovering }))
  const fresh: Counter = {
    by,
    recovering,
    errors: [],
    passed: false,
    ordered: false,
    // Heights that were decided before this grant do not count against the new master.
    missed: { height: known?.missed.height ?? 0, inARow: 0 },
    counted: [],
    accused: new Map(),
  }
  const ended = state.activeOrder !== null && isAfter(by, state.activeOrder.by)
  const next = withCounter({ ...state, activeOrder: ended ? null : state.activeOrder }, fresh)
  return stepOf(next, { write: ended ? [{ kind: 'activeOrder', order: null }] : [] })
}

/** PL2: takes all stored counters in one step, because one alone would look like the only suspect. */
export function restoreCounters(
  state: AuditState,
  { counters }: Extract<AuditInput, { kind: 'stored' }>,
  now: Instant,
): AuditStep {
  let next = state
  for (const { by, errors, counted, passedAt } of counters) {
    if (!presentClusters(state).includes(by.cluster)) continue
    if (passedAt !== undefined) next = { ...next, passes: new Map(next.passes).set(by.cluster, passedAt) }
    const counter = counterOf(state, by)
    if (counter === null) continue
    const passed = scoreOf(state, errors) >= state.policy.threshold
    const ordered = state.activeOrder?.by.cluster === by.cluster
    next = withCounter(next, { ...counter, errors, counted, passed, ordered })
  }
  return unchanged(forgetOld(next, now))
}

/** PO8: errors count by the policy under which they were made. So other weights or another threshold start every counter at zero, and order nothing. */
export function takePolicy(state: AuditState, { policy }: Extract<AuditInput, { kind: 'policy' }>): AuditStep {
  const kinds = Object.keys(policy.weights) as ErrorKind[]
  const { threshold, weights } = state.policy
  const isSameScore = policy.threshold === threshold && kinds.every((kind) => policy.weights[kind] === weights[kind])
  if (isSameScore) return unchanged({ ...state, policy })
  const counters = [...state.counters].map(
    ([cluster, one]) => [cluster, { ...one, errors: [], passed: false }] as const,
  )
  return unchanged({ ...state, policy, counters: new Map(counters), passes: new Map() })
}

/** The counter of this master, or null if it is not the current one: errors of earlier masters are discarded. */
export function counterOf(state: AuditState, by: Reporter): Counter | null {
  const counter = state.counters.get(by.cluster)
  return counter !== undefined && sameToken(counter.by, by) && counter.by.node === by.node ? counter : null
}

/** Counts an error. Returns an event when the errors reach the threshold, once. An observer's errors harm no other member, and do not count. */
export function count(
  state: AuditState,
  by: Reporter,
  kind: ErrorKind,
  now: Instant,
): { readonly state: AuditState; readonly events: readonly AuditEvent[] } {
  const counter = counterOf(state, by)
  if (counter === null || !presentVoters(state).includes(by.cluster)) return { state, events: [] }
  const errors = [...counter.errors, { at: now, kind }].slice(-LIMITS.auditErrors)
  const passed = scoreOf(state, errors) >= state.policy.threshold
  // PL4: the arbiter may have refused an order for missed votes. That must not shield the master from a bar.
  const ordered = counter.ordered && earnsBar(state, errors) === earnsBar(state, counter.errors)
  const next = withCounter(state, { ...counter, errors, passed, ordered })
  if (!passed || counter.passed) return { state: next, events: [] }
  const passes = new Map(state.passes).set(by.cluster, now)
  return { state: { ...next, passes }, events: [{ event: 'threshold-passed', by, why: describe(errors) }] }
}

export function scoreOf(state: AuditState, errors: readonly CountedError[]): number {
  return errors.reduce((sum, { kind }) => sum + state.policy.weights[kind], 0)
}

export function earnsBar(state: AuditState, errors: readonly CountedError[]): boolean {
  const proven = errors.filter(({ kind }) => kind !== 'missed-votes')
  return scoreOf(state, proven) >= state.policy.threshold
}

/** For example `2 × equivocation, 1 × result-mismatch`. */
export function describe(errors: readonly CountedError[]): string {
  const kinds = [...new Set(errors.map(({ kind }) => kind))].sort()
  return kinds.map((kind) => `${errors.filter((error) => error.kind === kind).length} × ${kind}`).join(', ')
}

/** Discards errors, and times at which clusters reached the threshold, that are older than the window. */
export function forgetOld(state: AuditState, now: Instant): AuditState {
  const { windowMs, threshold } = state.policy
  const recent = (at: Instant) => now - at < windowMs
  let next = state
  for (const counter of state.counters.values()) {
    if (counter.errors.every(({ at }) => recent(at))) continue
    const errors = counter.errors.filter(({ at }) => recent(at))
    const passed = counter.passed && scoreOf(state, errors) >= threshold
    next = withCounter(next, { ...counter, errors, passed })
  }
  if ([...state.passes.values()].every(recent)) return next
  return { ...next, passes: new Map([...state.passes].filter(([, at]) => recent(at))) }
}

export function withCounter(state: AuditState, counter: Counter): AuditState {
  return { ...state, counters: new Map(state.counters).set(counter.by.cluster, counter) }
}

export function unknown(cluster: ClusterId) {
  return { code: 'UNKNOWN_CLUSTER', why: `${cluster} is not a cluster of this network` } as const
}

function isAfter(by: Reporter, before: Reporter): boolean {
  return by.cluster === before.cluster && compareTokens(by, before) > 0
}
