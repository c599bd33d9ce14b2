/** Fills the metrics table: from events as they happen, and from the node's state when metrics are read. */

import { ERROR_CODES, type ErrorCode, type ErrorOwner } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import { electable } from '@baton/shared/core/mastership/election/candidates'
import { unheldFor } from '@baton/shared/core/mastership/guard/held'
import { durableIndex } from '@baton/shared/core/mastership/guard/state'
import type { NodeEvent } from '@baton/shared/core/node/io'
import { isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { type MemberList, newestSet } from '@baton/shared/formats/members/member-list'
import { type ErrorLists, errorSamples, listsAt } from '@baton/shared/formats/node-errors'
import { ALERT_CODES, hasTrait } from '@baton/shared/insight/alerts'
import { createMetrics, type Metrics } from '../../platform/metrics/metrics.ts'
import { SHARED_LIMITS } from '../../platform/metrics/table.ts'
import type { Node } from '../node.ts'
import { syncSetOf } from './health.ts'

/** Who has to act on an input that the machine rejects, and on a submission that is refused. */
const REJECTED: readonly ErrorOwner[] = ['peer', 'fenced']
const REFUSED: readonly ErrorOwner[] = ['client', 'fenced']

/**
 * The metrics of a node that starts. Prometheus sees no increase in the first value of a series, so what alert rules and the dashboard watch begins
 * at 0: the first conflicting vote of a cluster must raise an alert.
 */
export function startMetrics(version: string, clusters: readonly ClusterId[]): Metrics {
  const metrics = createMetrics(version)
  for (const cluster of clusters) metrics.add('baton_evidence_total', 0, { cluster })
  for (const outcome of ['sent', 'refused']) metrics.add('baton_claims_total', 0, { outcome })
  for (const outcome of ['acknowledged', ...codesOf(REFUSED)]) metrics.add('baton_submissions_total', 0, { outcome })
  for (const limit of SHARED_LIMITS) metrics.add('baton_limit_reached_total', 0, { limit })
  for (const code of codesOf(REJECTED)) metrics.add('baton_rejected_inputs_total', 0, { code })
  for (const code of ALERT_CODES) if (hasTrait(code, 'starts-at-zero')) metrics.set('baton_alert', 0, { code })
  metrics.add('baton_damaged_blocks_total', 0)
  return metrics
}

function codesOf(owners: readonly ErrorOwner[]): readonly ErrorCode[] {
  return (Object.keys(ERROR_CODES) as ErrorCode[]).filter((code) => owners.includes(ERROR_CODES[code].owner))
}

/** The metrics of the node's machine. */
export function measureMachine({ metrics, state, on, onEvent, clock }: Node): void {
  let master = state().election.own?.node
  on('event', (event) => countEvent(metrics, event))
  onEvent('tokenSeen', ({ own }) => {
    if (own.node !== master) metrics.add('baton_switches_total', 1)
    master = own.node
  })
  on('stalled', (ms) => metrics.observe('baton_stall_seconds', ms / 1_000))
  on('metrics', () => {
    refreshGauges(metrics, state())
    refreshMembers(metrics, state().chain.members)
    refreshErrors(metrics, listsAt(state().election.view ?? {}, clock.wallNow()))
  })
}

function countEvent(metrics: Metrics, event: NodeEvent): void {
  if (event.kind === 'claimSent') metrics.add('baton_claims_total', 1, { outcome: 'sent' })
  if (event.kind === 'claimRefused') metrics.add('baton_claims_total', 1, { outcome: 'refused' })
  if (event.kind === 'roundEntered') metrics.add('baton_rounds_total', 1)
  if (event.kind === 'equivocation') metrics.add('baton_evidence_total', 1, { cluster: event.evidence.cluster })
  if (event.kind === 'executed') metrics.add('baton_blocks_total', 1)
}

function refreshGauges(metrics: Metrics, state: NodeState): void {
  const { election, guard } = state
  const token = election.own?.token
  metrics.clear('baton_role')
  metrics.set('baton_role', 1, { role: isLeading(state) ? 'master' : election.role.kind })
  metrics.set('baton_generation', token?.generation ?? 0)
  metrics.set('baton_epoch', token?.epoch ?? 0)
  metrics.set('baton_electable', Number(electable(election)))
  metrics.set('baton_stalled', unheldFor(guard, election.lastTickAt) > patienceMs(election.config) ? 1 : 0)
  metrics.set('baton_log_durable_index', durableIndex(guard))
  metrics.set('baton_log_held_index', guard.role.kind === 'leading' ? guard.role.held : guard.knownHeld)
  metrics.set('baton_sync_set_nodes', syncSetOf(state).length)
  metrics.set('baton_height', tipHeight(state))
}

export function refreshErrors(metrics: Metrics, lists: ErrorLists): void {
  for (const name of ['baton_errors', 'baton_errors_threshold_ratio', 'baton_node_failures'] as const)
    metrics.clear(name)
  // Prometheus often has a label `node` for the target itself.
  for (const {
    value,
    labels: { node, ...labels },
  } of errorSamples(lists))
    metrics.set('baton_errors', value, { of: node, ...labels })
  for (const { node, from, score, threshold } of lists.errors ?? [])
    metrics.set('baton_errors_threshold_ratio', score / threshold, { of: node, from })
  for (const { node, times } of lists.failures ?? []) metrics.set('baton_node_failures', times, { of: node })
}

function refreshMembers(metrics: Metrics, members: MemberList): void {
  const { everyone } = newestSet(members)
  for (const standing of ['voter', 'observer', 'former'] as const) {
    metrics.set('baton_members', everyone.filter((member) => member.standing === standing).length, { standing })
  }
  // As in `startMetrics`, for newcomers.
  for (const { cluster } of everyone) metrics.add('baton_evidence_total', 0, { cluster })
}
