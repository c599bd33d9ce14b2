/** NW4: evidence, which proves an error by itself, and accusations, which count only when enough clusters make them. */
import { compareTokens, type Instant } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { stepOf, unchanged } from '../../../base/step.ts'
import type { ErrorKind } from '../../../formats/genesis/audit-policy.ts'
import { votersAt } from '../../../formats/members/member-list.ts'
import { count, counterOf, unknown, withCounter } from './counters.ts'
import { liarsAt, presentClusters } from './members.ts'
import type { AuditEvent, AuditInput, AuditState, AuditStep, Counter } from './types.ts'

type Input<Name extends AuditInput['kind']> = Extract<AuditInput, { readonly kind: Name }>

/** Counts two different signed messages for one act. If they have different tokens, the error counts against the later master. */
export function prove(state: AuditState, { act, first, second }: Input<'evidence'>, now: Instant): AuditStep {
  const { cluster } = first.by
  if (!presentClusters(state).includes(cluster)) return unchanged(state, unknown(cluster))
  if (second.by.cluster !== cluster || first.value === second.value) {
    return unchanged(state, { code: 'BAD_REQUEST', why: 'the two messages do not contradict each other' })
  }
  const { by } = compareTokens(first.by, second.by) > 0 ? first : second
  const counter = counterOf(state, by)
  if (counter === null) return unchanged(state)
  const key = `${act.type} ${act.height}/${act.round}`
  return countOnce(state, counter, key, 'equivocation', { event: 'equivocation', by, ...act }, now)
}

/** Counts an accusation when the masters of more than f other voters of its height have made it, because at least one of them is correct. */
export function accuse(state: AuditState, input: Input<'accusation'>, now: Instant): AuditStep {
  const { by, against, height, round } = input
  for (const { cluster } of [by, against]) {
    if (!presentClusters(state).includes(cluster)) return unchanged(state, unknown(cluster))
  }
  if (by.cluster === against.cluster)
    return unchanged(state, { code: 'BAD_REQUEST', why: 'a cluster cannot accuse itself' })
  const counter = counterOf(state, against)
  if (counter === null) return unchanged(state)
  const key = `invalid ${height}/${round}`
  const said = counter.accused.get(by.cluster) ?? []
  if (said.includes(key)) return unchanged(state)
  // Limited for each accusing cluster, so that one that sends many accusations displaces only its own.
  const accused = new Map(counter.accused).set(by.cluster, [...said, key].slice(-LIMITS.auditAccusations))
  const next = { ...counter, accused }
  const voters = votersAt(state.members, height).filter((voter) => presentClusters(state).includes(voter))
  const accusers = voters.filter((cluster) => accused.get(cluster)?.includes(key))
  if (accusers.length <= liarsAt(state, height)) return unchanged(withCounter(state, next))
  const event = { event: 'invalid-proposal', by: against, height, round, accusers } as const
  return countOnce(withCounter(state, next), next, key, 'invalid-proposal', event, now)
}

function countOnce(
  state: AuditState,
  counter: Counter,
  key: string,
  kind: ErrorKind,
  event: AuditEvent,
  now: Instant,
): AuditStep {
  if (counter.counted.includes(key)) return unchanged(state)
  const counted = [...counter.counted, key].slice(-LIMITS.auditErrors)
  const done = count(withCounter(state, { ...counter, counted }), counter.by, kind, now)
  return stepOf(done.state, { events: [event, ...done.events] })
}
