/** What is broken when the faults end. Each kind of damage has its own time limit for the network to make progress again. */
import { unreachable } from '@baton/shared/base/assert'
import type { ClusterId, Round } from '@baton/shared/base/ids'
import { LAN_TIMEOUTS, timeoutOf } from '@baton/shared/core/chain/consensus/timeouts'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import { isCurrent, isLeading } from '@baton/shared/core/node/state'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import type { World } from '../../support/world/world.ts'
import type { RunSpec } from './spec.ts'

/** From the worst to the least. A run has the damage of its worst cluster. */
export const DAMAGES = ['restore', 'recovery', 'failover', 'none'] as const
export type Damage = (typeof DAMAGES)[number]

/** The damage of the awaited clusters after the faults have ended and before anything is repaired. */
export function damageOf(world: World, clusters: readonly ClusterId[]): Damage {
  const found = new Set(clusters.map((cluster) => damageOfCluster(world, cluster)))
  return DAMAGES.find((damage) => found.has(damage)) ?? 'none'
}

function damageOfCluster(world: World, cluster: ClusterId): Damage {
  const { registry } = world.authorities.get(cluster)!.state
  if (registry.status !== 'founded' || registry.frozen !== null || registry.restore !== null) return 'restore'
  if (registry.recovery !== null || !hasHeir(world, registry)) return 'recovery'
  const master = world.host(registry.master)
  // A master that was frozen or had a slow disk may notice only now that it must resign (EL2).
  const works = master.alive && !master.frozen && master.diskSlowness === 1
  if (works && isLeading(master.state)) return master.state.election.log.resumed ? 'failover' : 'none'
  // RG2: if all have restarted, and one on a stale disk, the master may not be able to take over their logs.
  const hosts = registry.syncSet.map((node) => world.host(node))
  const hasCurrent = hosts.some(({ alive, state }) => alive && isCurrent(state))
  return !hasCurrent && hosts.some(({ wiped }) => wiped) ? 'recovery' : 'failover'
}

/** Whether a node of the sync set remembers everything and may lead. The only one that does may have to go, because its key was revoked. */
export function hasHeir(world: World, { syncSet, orders }: Pick<FoundedRegistry, 'syncSet' | 'orders'>): boolean {
  return syncSet.some((node) => {
    const { wiped, state } = world.host(node)
    return !wiped && state.log.resync === null && !orders.some((order) => order.node === node)
  })
}

/** Time that no policy value covers: retries, slow disks, message delays. */
const SLACK_MS = 3_000
/** The longest time that `restore` (faults/operators.ts) waits for absent nodes. */
const RESTORE_GIVES_UP_MS = 20_000

export interface Circumstances {
  readonly policy: ClusterPolicy
  /** The highest round that any master is in. */
  readonly round: number
  /** Remaining time of the slowest commit that began before its disk was repaired. */
  readonly stallMs: number
  /** Time for the entries of one height to reach a standby. */
  readonly streamMs: number
}

/**
 * The time limit, counted from the repair, until every cluster has one master and two more heights. It is derived from
 * the policy with a margin. Over 90 seeds, runs took up to 1.4 s with `none`, 2.1 s with `failover` and 8.8 s with
 * `recovery` (`recoverAfter` 5 s).
 */
export function goesOnWithinMs(damage: Damage, { policy, round, stallMs, streamMs }: Circumstances): number {
  const { suspectAfterMs, masterTtlMs, startupGraceMs, recoverAfterMs } = policy
  // The current round may just have begun, and the next proposer may be the dead one.
  const blocks = SLACK_MS + stallMs + 2 * streamMs + roundMs(round) + roundMs(round + 1)
  const failover = blocks + suspectAfterMs + 2 * masterTtlMs + startupGraceMs
  // First the sync set must be silent. Then the news of votes in other clusters must come, which is sent every sixth of
  // that time, and the claim is repeated.
  const recovery = failover + 2 * recoverAfterMs
  switch (damage) {
    case 'none':
      return blocks
    case 'failover':
      return failover
    case 'recovery':
      return recovery
    case 'restore':
      return RESTORE_GIVES_UP_MS + recovery
    default:
      return unreachable(damage)
  }
}

/** A block, its proposal, own votes and the decision. In addition, there are tokens of other clusters. */
const ENTRIES_OF_A_HEIGHT = 5

/**
 * FL1: on a new link the window starts small, and doubles with each round trip. A block with a burst in it needs seven of these on each of
 * three links: to the proposer's standby, to the other masters, and to their standbys.
 */
const ROUND_TRIPS_OF_A_BURST = 3 * 7

type Stream = Pick<RunSpec, 'jitterMs' | 'appendEntries'>

/** The longer a network was stuck, the longer its round timeouts are. A running commit cannot be shortened. */
export function circumstancesOf(world: World, { jitterMs, appendEntries }: Stream): Circumstances {
  const { policy } = world.genesis.clusters[0]!
  const alive = [...world.hosts.values()].filter((host) => host.alive)
  const rounds = alive.map(({ state: { consensus } }) => (consensus.kind === 'running' ? consensus.round : 0))
  const stalls = alive.map(({ commitsUntil }) => commitsUntil - world.now)
  const messages = Math.ceil((ENTRIES_OF_A_HEIGHT + world.clusters.length) / appendEntries)
  return {
    policy,
    round: Math.max(0, ...rounds),
    stallMs: Math.max(0, ...stalls),
    // Each message waits for the answer to the one before.
    streamMs: 2 * jitterMs * (messages + (world.wire === null ? 0 : ROUND_TRIPS_OF_A_BURST)),
  }
}

function roundMs(round: number): number {
  const kinds = ['propose', 'prevote', 'precommit'] as const
  return kinds.reduce((sum, kind) => sum + timeoutOf(LAN_TIMEOUTS, kind, round as Round), 0)
}
