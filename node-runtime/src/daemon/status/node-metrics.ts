/** Fills the metrics table: from events as they happen, and from the node's state when metrics are read. */

import { ERROR_CODES, type ErrorCode, type ErrorOwner } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { electable } from '@baton/shared/core/mastership/election/candidates'
import { unheldFor } from '@baton/shared/core/mastership/guard/held'
import { durableIndex } from '@baton/shared/core/mastership/guard/state'
import type { NodeEvent } from '@baton/shared/core/node/io'
import { isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { type MemberList, newestSet } from '@baton/shared/formats/members/member-list'
import { VOTING_ALERTS, votes } from '@baton/shared/insight/voting'
import type { ControlLink } from '@baton/shared/wire/control-link'
import type { PeerLinks } from '@baton/shared/wire/peer-links'
import type { RelayReport } from '../../api/node-service.ts'
import { createMetrics, type Metrics } from '../../platform/metrics/metrics.ts'
import { SHARED_LIMITS } from '../../platform/metrics/table.ts'
import { nameLookups } from '../../platform/program/name-lookups.ts'
import type { BlockRepair } from '../chain/snapshots/block-repair.ts'
import type { Mempool } from '../chain/transactions/mempool.ts'
import type { ClockWatch } from '../host/clock-watch.ts'
import type { DiskRoomWatch } from '../host/disk-room.ts'
import type { Membership } from '../membership/membership.ts'
import type { EnginePart } from '../parts/engine.ts'
import { STUCK_CODES } from './background-work.ts'
import type { DistanceWatch } from './distance-watch.ts'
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
  for (const code of [
    'identity-in-use',
    'recovery-fallback',
    'needs-every-node',
    'split',
    'cut-off',
    'timing-tight',
    ...VOTING_ALERTS,
  ])
    metrics.set('baton_alert', 0, { code })
  metrics.add('baton_damaged_blocks_total', 0)
  for (const code of STUCK_CODES) metrics.set('baton_alert', 0, { code })
  return metrics
}

function codesOf(owners: readonly ErrorOwner[]): readonly ErrorCode[] {
  return (Object.keys(ERROR_CODES) as ErrorCode[]).filter((code) => owners.includes(ERROR_CODES[code].owner))
}

export function countEvent(metrics: Metrics, event: NodeEvent): void {
  if (event.kind === 'claimSent') metrics.add('baton_claims_total', 1, { outcome: 'sent' })
  if (event.kind === 'claimRefused') metrics.add('baton_claims_total', 1, { outcome: 'refused' })
  if (event.kind === 'roundEntered') metrics.add('baton_rounds_total', 1)
  if (event.kind === 'equivocation') metrics.add('baton_evidence_total', 1, { cluster: event.evidence.cluster })
  if (event.kind === 'executed') metrics.add('baton_blocks_total', 1)
}

/** `outcome` is `acknowledged`, or the code of the refusal. */
export interface GaugeSources {
  readonly links: PeerLinks
  readonly relayReport: () => RelayReport
  readonly mempool: Mempool
  readonly control: ControlLink
  readonly membership: Membership
  /** MJ1: null when the authority keeps the registry. */
  readonly arbiterNode: { readonly up: boolean } | null
  readonly disk: DiskRoomWatch
  readonly clocks: ClockWatch
  readonly distances: Pick<DistanceWatch, 'roundTrips'>
  readonly engine: Pick<EnginePart, 'behind' | 'report' | 'voting'>
  readonly store: Pick<ChainReader, 'stateValue'>
  readonly repair: Pick<BlockRepair, 'damaged'>
}

/** All metrics, with current gauges. */
export function renderMetrics(metrics: Metrics, state: NodeState, sources: GaugeSources): Promise<string> {
  refreshGauges(metrics, state, sources)
  refreshMembers(metrics, state.chain.members)
  refreshEngineGauges(metrics, sources.engine)
  return metrics.render()
}

function refreshGauges(
  metrics: Metrics,
  state: NodeState,
  {
    links,
    relayReport,
    mempool,
    control,
    membership,
    arbiterNode,
    disk,
    clocks,
    distances,
    store,
    repair,
  }: GaugeSources,
): void {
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
  metrics.set('baton_first_block', firstBlock(store))
  metrics.set('baton_damaged_blocks', repair.damaged.length)
  metrics.set('baton_mempool_transactions', mempool.size)
  metrics.set('baton_mempool_bytes', mempool.bytes)
  metrics.set('baton_peers_connected', links.open().length)
  const { relays, relayed } = relayReport()
  metrics.set('baton_peers_relayed', relayed.length)
  metrics.clear('baton_relay_connected')
  for (const { address, problem } of relays)
    metrics.set('baton_relay_connected', Number(problem === null), { relay: address })
  metrics.set('baton_silent_names', nameLookups.silentNames)
  const { sites, controlPlaneMs } = distances.roundTrips()
  metrics.clear('baton_round_trip_seconds')
  for (const { site, ms } of sites) metrics.set('baton_round_trip_seconds', ms / 1_000, { to: `site ${site}` })
  if (controlPlaneMs !== null) metrics.set('baton_round_trip_seconds', controlPlaneMs / 1_000, { to: 'control plane' })
  metrics.set('baton_authority_connected', control.connected ? 1 : 0)
  metrics.set('baton_arbiter_reachable', (arbiterNode?.up ?? control.connected) ? 1 : 0)
  if (disk.room !== null) metrics.set('baton_disk_free_bytes', disk.room.free)
  const aheadMs = clocks.aheadMs()
  if (aheadMs !== null) metrics.set('baton_clock_ahead_seconds', aheadMs / 1_000)
  metrics.set('baton_certificate_expires_seconds', Math.floor(membership.expiresAt / 1_000))
}

function refreshMembers(metrics: Metrics, members: MemberList): void {
  const { everyone } = newestSet(members)
  for (const standing of ['voter', 'observer', 'former'] as const) {
    metrics.set('baton_members', everyone.filter((member) => member.standing === standing).length, { standing })
  }
  // As in `startMetrics`, for newcomers.
  for (const { cluster } of everyone) metrics.add('baton_evidence_total', 0, { cluster })
}

/** SG8: what is unknown is absent. */
function refreshEngineGauges(metrics: Metrics, engine: GaugeSources['engine']): void {
  const [kind, voting] = [engine.report()?.kind, engine.voting()]
  const chain = voting?.chain ?? undefined
  const values = [
    ['baton_engine_ready', engine.behind() === null],
    ['baton_engine_voting', voting === undefined || voting.state === 'unknown' ? undefined : votes(voting)],
    ['baton_engine_height', chain?.height],
    ['baton_engine_last_block_seconds', chain && chain.lastBlockMsAgo / 1_000],
    ['baton_engine_missed_blocks', chain?.missed],
    ['baton_engine_in_set', chain && chain.membership === 'in'],
  ] as const
  for (const [name, value] of values) {
    metrics.clear(name)
    if (kind !== undefined && value !== undefined) metrics.set(name, Number(value), { engine: kind })
  }
}
