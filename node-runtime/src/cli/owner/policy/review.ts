/** PO5: what a change of a cluster's policy does, and why it must not be made now. */
import {
  changedFields,
  type NumberedPolicy,
  type PolicyField,
  policyValue,
} from '@baton/shared/formats/genesis/cluster-policy'
import { type ClusterPolicy, type GenesisCluster, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { answerMs } from '@baton/shared/formats/genesis/waits'
import { tooFar } from '../../../daemon/status/distance-watch.ts'
import type { ClusterNow, PolicyNode } from './source.ts'

export interface Review {
  readonly changes: readonly {
    readonly field: PolicyField
    readonly from: number | string
    readonly to: number | string
  }[]
  readonly effects: readonly string[]
  readonly warnings: readonly string[]
  /** Empty: the change may be made. */
  readonly refusals: readonly string[]
}

/** @param now null: the cluster was not asked */
export function reviewChange(
  known: GenesisCluster,
  { sequence, policy: before }: NumberedPolicy,
  after: ClusterPolicy,
  now: ClusterNow | null,
): Review {
  const fields = changedFields(before, after)
  const first = 'from now on, [timing] and [replication] in the files of its nodes do not count'
  return {
    changes: fields.map((field) => ({ field, from: policyValue(before, field), to: policyValue(after, field) })),
    effects: [...fields.flatMap((field) => effectOf(field, after) ?? []), ...(sequence === 0 ? [first] : [])],
    warnings: [
      ...ofTimings(before, after),
      ...(now === null ? ['the cluster was not asked: `baton policy send` checks the change against it'] : []),
      ...(now === null ? [] : [...ofNodes(before, after, now), ...ofDistances(known, fields, after, now)]),
    ],
    refusals: now === null ? [] : stalls(before, after, now.nodes),
  }
}

function effectOf(field: PolicyField, policy: ClusterPolicy): string | null {
  switch (field) {
    case 'suspectAfterMs':
      return `a master that falls silent is replaced after about ${policy.suspectAfterMs + answerMs(policy)} ms`
    case 'durability':
      return policy.durability === 'required'
        ? 'without a standby, the master stops voting until it has one again'
        : 'without a standby, the master goes on alone. If it is then lost for good, the cluster must recover'
    case 'syncReplicas':
      return policy.syncReplicas === 0
        ? 'the master removes its standbys: the cluster cannot fail over, only recover'
        : `the master adds or removes standbys one by one, and each vote waits for the disks of ${policy.syncReplicas}`
    case 'recovery':
      return policy.recovery === 'operator'
        ? 'the cluster recovers only after `baton fence`, also after a restart of its whole sync set'
        : 'the cluster recovers by itself when its whole sync set is lost'
    default:
      return null
  }
}

function ofTimings(before: ClusterPolicy, after: ClusterPolicy): readonly string[] {
  const isTight = after.suspectAfterMs < Math.min(before.suspectAfterMs, TIMING_PRESETS.lan.suspectAfterMs)
  if (!isTight) return []
  const pauseMs = after.suspectAfterMs + answerMs(after)
  return [
    `a master that pauses for ${pauseMs} ms is replaced: check that baton_heartbeat_gap_seconds stays well below that`,
  ]
}

function ofDistances(
  known: GenesisCluster,
  fields: readonly PolicyField[],
  after: ClusterPolicy,
  { roundTrips }: ClusterNow,
): readonly string[] {
  const isTiming = fields.some((one) => one === 'heartbeatMs' || one === 'suspectAfterMs' || one === 'masterTtlMs')
  if (!isTiming || roundTrips === null) return []
  const needed = known.arbiter === undefined ? roundTrips : { ...roundTrips, controlPlaneMs: null }
  return tooFar(after, needed).map((way) => `the round trip ${way}: expect repeated rounds and needless switches`)
}

function ofNodes(before: ClusterPolicy, after: ClusterPolicy, { nodes }: ClusterNow): readonly string[] {
  const running = candidates(nodes).filter(isHeard).length
  const lacksStandbys = after.syncReplicas > before.syncReplicas && after.syncReplicas > running
  const waitsForOne = beginsToRequire(before, after) && !nodes.some(({ role }) => role === 'standby') && running > 0
  return [
    ...nodes
      .filter((one) => !isHeard(one))
      .map(({ node }) => `${node} is not heard: it gets the policy when it is back`),
    ...(lacksStandbys ? [`only ${running} other node(s) can be a standby now`] : []),
    ...(waitsForOne ? ['the master has no standby, and votes again when it has added one'] : []),
  ]
}

/** Only what the change itself causes: a cluster that stalls already can still change anything else. */
function stalls(before: ClusterPolicy, after: ClusterPolicy, nodes: readonly PolicyNode[]): readonly string[] {
  if (after.durability !== 'required') return []
  const begins = beginsToRequire(before, after)
  const others = candidates(nodes)
  if ((begins || after.syncReplicas > before.syncReplicas) && after.syncReplicas > others.length) {
    return [
      `durability "required" with ${after.syncReplicas} standby(s) needs as many nodes beside the master, but only ${others.length} can be one: add a node first`,
    ]
  }
  if (!begins || others.some(isHeard)) return []
  return ['no node that can be a standby is heard, so the master would stop voting: start one first']
}

function beginsToRequire(before: ClusterPolicy, after: ClusterPolicy): boolean {
  return after.durability === 'required' && before.durability !== 'required'
}

function candidates(nodes: readonly PolicyNode[]): readonly PolicyNode[] {
  return nodes.filter(({ role, mayStandBy }) => role !== 'master' && mayStandBy)
}

function isHeard({ policyNumber }: PolicyNode): boolean {
  return policyNumber !== undefined
}
