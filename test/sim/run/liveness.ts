/** Liveness mode: part of the network is repaired, the rest stays broken, and the network must make progress within a time limit. */

import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { faultsTolerated } from '@baton/shared/base/quorum'
import { rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import { namedToken } from '@baton/shared/core/node/peers/later-copies'
import { isLeading } from '@baton/shared/core/node/state'
import { describeWorld, lost, unsettled } from '../../support/world/checks.ts'
import type { Clients } from '../../support/world/clients.ts'
import { fenceDeadHosts } from '../../support/world/fencing.ts'
import type { Host } from '../../support/world/host.ts'
import { tolerates } from '../../support/world/plan.ts'
import { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import { circumstancesOf, type Damage, damageOf, goesOnWithinMs, hasHeir } from './damage.ts'
import { diagnose } from './diagnosis.ts'
import type { RunSpec } from './spec.ts'

/** Durations in virtual ms, counted from the repair. */
export interface Timing {
  readonly damage: Damage
  /** Until every awaited cluster had one master and two more heights; null when only an operator can end the wait. */
  readonly goesOnMs: number | null
  /** Until every node was electable and every client had its answer; null when that was not required. */
  readonly wholeMs: number | null
}

export interface Liveness {
  readonly stuck: Stuck | null
  readonly timing: Timing
}

export interface Stuck {
  /** The cause in a few words. */
  readonly cause: string
  readonly sentences: readonly string[]
  readonly world: string
}

/**
 * Time until every node is electable, every sync set is full and every client has its answer. It is long because a node
 * that was lost often waits before it is added again (EL8).
 */
const WHOLE_WITHIN_MS = 60_000

/** What goes on while the network is repaired. */
export interface Load {
  readonly clients: Clients
  readonly areChangesMade: () => boolean
}

export function becomesWhole(world: World, { clients, areChangesMade }: Load, spec: RunSpec): Liveness {
  const away = drawAway(world, spec)
  const untouched = (cluster: ClusterId) => !away.clusters.has(cluster) && !isTraitor(world, cluster)
  const atFirst = clustersOf(world).filter(untouched)
  const awaited = () => atFirst.filter((cluster) => clustersOf(world).includes(cluster))
  const damage = damageOf(world, atFirst)
  // RG6: there is no other cluster that could confirm the silence of its votes.
  const alone = votersOf(world).some((voters) => voters.length === 1 && lacksHeir(world, voters[0]!))
  heal(world, away)
  const before = heightsOf(world, atFirst)
  const goesOn = () =>
    awaited().every((cluster) => leaders(world, cluster) === 1) &&
    [...heightsOf(world, awaited())].every(([cluster, height]) => height >= (before.get(cluster) ?? 0) + 2)
  const broke = () => world.watch.hasVerdict
  const healedAt = world.now
  const waits = () => alone || waitsForAnOperator(world, away, healedAt)
  tidyUp(world)
  if ((spec.signsEveryMs ?? spec.records) !== undefined) world.after(spec.recoverAfterMs, () => confirmFencing(world))
  const withinMs = goesOnWithinMs(damage, circumstancesOf(world, spec))
  const progresses = runs(world, withinMs, () => broke() || goesOn() || waits())
  if (!progresses && waitsForAnOperator(world, away, healedAt, true)) {
    return { stuck: null, timing: { damage, goesOnMs: null, wholeMs: null } }
  }
  if (!progresses) {
    const why = diagnose(world, awaited(), before)
    const bound = `within ${Math.round(withinMs)} ms of healing, with damage: ${damage}`
    return {
      stuck: stuck(world, why, 'does not make progress', [bound]),
      timing: { damage, goesOnMs: null, wholeMs: null },
    }
  }
  const timing: Timing = { damage, goesOnMs: broke() || waits() ? null : world.now - healedAt, wholeMs: null }
  if (broke() || waits() || away.nodes.size > 0 || liars(world).length > 0) return { stuck: null, timing }
  clients.stop()
  const isChanged = () => areChangesMade() || !hasRules3(world)
  const whole = () => unsettled(world).length === 0 && clients.answered() && isChanged()
  if (!runs(world, WHOLE_WITHIN_MS, () => broke() || whole() || waits())) {
    const why = unsettled(world)[0] ?? (isChanged() ? 'some clients have no answer' : 'a change is not made')
    return { stuck: stuck(world, why, 'does not recover fully'), timing }
  }
  if (broke() || waits()) return { stuck: null, timing }
  const wholeMs = world.now - healedAt
  world.run(200)
  // On slow links the last block is still on its way to the followers.
  runs(world, WHOLE_WITHIN_MS, () => lost(world).length === 0)
  const missing = lost(world)
  const lose = missing.length === 0 ? null : stuck(world, missing[0]!, 'has lost something')
  return { stuck: lose, timing: { ...timing, wholeMs } }
}

/** RG2: a network whose disks are intact must have its masters by now, whatever happened to its first messages. */
export function neverFounded(world: World): Stuck {
  const without = clustersOf(world).filter((cluster) => world.masterOf(cluster) === null)
  return stuck(world, `${without[0] ?? 'a founder'} has no master`, 'does not start')
}

/**
 * RC4: with f = 0, or when more than f clusters are faulty or recovering, too few are left to acknowledge. Without a
 * fallback (RC3), only an operator can then end the wait, at a risk that would break invariants. What is required is the alert of every recovering
 * master. Nothing is required of lying clusters.
 * @param late the time limit is over, so a recovering cluster may also be without a master: liars can deny its silence (RG6)
 */
function waitsForAnOperator(world: World, away: Away, since: number, late = false): boolean {
  const recovering = clustersOf(world).filter((cluster) => {
    const { registry } = world.authorities.get(cluster)!.state
    if (isTraitor(world, cluster) || away.clusters.has(cluster)) return false
    return registry.status === 'founded' && registry.recovery !== null
  })
  const absent = [...liars(world), ...away.clusters]
  // WL4: later blocks do not end the recovery of a cluster that keeps records.
  const endsByHeight = world.programs === null && tolerates(votersOf(world), [...recovering, ...absent])
  if (recovering.length === 0 || endsByHeight) return false
  const hasQuorum = tolerates(votersOf(world), absent)
  return recovering.every((cluster) => {
    const master = world.masterOf(cluster)
    if (master === null) return late
    if (hasQuorum && logsSuffice(world, master)) return false
    return master.events.some(({ at, event }) => {
      return at >= since && event.kind === 'recovery-stuck'
    })
  })
}

/**
 * RC3, judged by the true disks, so that a master that wrongly gives up cannot excuse itself: a running node of the mark has every held entry,
 * and either all nodes of the mark do, or the cluster may fall back.
 */
export function logsSuffice(world: World, { cluster, state: { config, recovery: own } }: Host): boolean {
  const {
    syncSet,
    short = [],
    needsAll,
    needsWitnesses,
    unheard = [],
  } = (world.authorities.get(cluster)!.state.registry as FoundedRegistry).recovery!.lastClean
  const keepers = world.watch.assumption.provenKeepersOf(cluster)
  const isKept = (node: NodeId) => keepers.some((host) => host.node === node && host.alive)
  const { recovery, durability } = world.policies.newest(cluster).policy
  const maySignAlone = config.signs === true && durability !== 'required' && clustersOf(world).length > 1
  // Without another voter, only the control plane can show that a log is not stale.
  const hasEvidence =
    config.signs === true ||
    votersOf(world)[0]!.some((voter) => voter !== cluster) ||
    syncSet.some((node) => isKept(node) && !unheard.includes(node))
  const forgetful = clustersOf(world).filter((other) => other !== cluster && hasForgotten(world, other))
  const isWitnessed = needsWitnesses !== true || tolerates(votersOf(world), forgetful)
  const isAllowed = recovery === 'automatic' && needsAll !== true && !maySignAlone && config.keepsRecords !== true
  // A log that has proven stale forbids the fallback. The true disks must bear the master out.
  const mayFallBack =
    isAllowed &&
    hasEvidence &&
    isWitnessed &&
    !(own?.hasStaleLog && syncSet.some((node) => world.host(node).alive && !isKept(node)))
  return syncSet.some(isKept) && (mayFallBack || [...syncSet, ...short].every(isKept))
}

/** RC3: a cluster that has lost a disk together with its registry is no witness for another one while it recovers. */
function hasForgotten(world: World, cluster: ClusterId): boolean {
  const { registry } = world.authorities.get(cluster)!.state
  const mark = registry.status === 'founded' ? registry.recovery?.lastClean : undefined
  return mark?.needsWitnesses === true || mark?.needsAll === true
}

function lacksHeir(world: World, cluster: ClusterId): boolean {
  const { registry } = world.authorities.get(cluster)!.state
  return registry.status === 'founded' && !hasHeir(world, registry)
}

/** The owners' votes for that version may have come too late. */
function hasRules3(world: World): boolean {
  return [...world.hosts.values()].some(({ state: { chain } }) => rulesAt(chain.votes, chain.tip.height) >= 3)
}

/**
 * RG2: a cluster that signs for an engine recovers only when an operator says so. With all nodes back, it needs that only after the loss
 * of a disk, or if two logs differ. That takes a second standby, which a sync set also has while one replaces another.
 */
function confirmFencing(world: World): void {
  for (const authority of world.authorities.values()) {
    const hosts = world.nodesOf(authority.cluster)
    const isNeeded = hosts.some(({ lostDisks }) => lostDisks > 0) || logsDiffer(hosts.filter(({ alive }) => alive))
    if (isNeeded && world.masterOf(authority.cluster) === null) fenceDeadHosts(world, authority)
  }
  world.after(1_000, () => confirmFencing(world))
}

/** Whether two of these logs have different entries where one of them ends. */
function logsDiffer(hosts: readonly Host[]): boolean {
  return hosts.some(
    ({
      state: {
        guard: { last },
      },
    }) => hosts.some(({ disk }) => disk.entries.some(({ index, hash }) => index === last.index && hash !== last.hash)),
  )
}

/** True when some cluster needs all its nodes, because it has lost its memory or must show what is left of it. */
function isRecovering(world: World): boolean {
  return [...world.authorities.values()].some(({ state: { registry } }) => {
    if (registry.status !== 'founded') return true
    const blocked = registry.recovery !== null || registry.frozen !== null || registry.restore !== null
    return blocked || !hasHeir(world, registry)
  })
}

interface Away {
  readonly clusters: ReadonlySet<string>
  readonly nodes: ReadonlySet<string>
}

/** Half of the runs repair everything. The others leave up to f clusters dead, and in the remaining clusters some nodes outside the sync set. */
function drawAway(world: World, spec: RunSpec): Away {
  const random = new Random(spec.seed * 16 + 6)
  const clusters = new Set<string>()
  const nodes = new Set<string>()
  if (random.chance(0.5) || isRecovering(world)) return { clusters, nodes }
  const f = faultsTolerated(spec.clusters)
  for (let n = 0; n < f && liars(world).length === 0; n++) {
    const { cluster } = random.pick(world.clusters)
    if (world.members.tolerate([...clusters, cluster])) clusters.add(cluster)
  }
  for (const host of world.hosts.values()) {
    const { registry } = world.authorities.get(host.cluster)!.state
    const counted = registry.status !== 'founded' || registry.syncSet.includes(host.node)
    const drawnAway =
      !counted && spec.durability === 'preferred' && random.chance(0.5) && !mayHoldBlocks(world, host, registry)
    // MJ1: an arbiter node that lost its disk cannot vote until all others have told it what they hold.
    const mayStay = drawnAway && world.authorities.get(host.cluster)!.arbiter === 'edge'
    if (clusters.has(host.cluster) || mayStay) nodes.add(host.node)
  }
  return { clusters, nodes }
}

/** RG13: until a block names the generation of a restored registry, a new master of a voter must hear each node that has promised. */
function mayHoldBlocks(
  world: World,
  { cluster, node }: Host,
  { promised, generation, syncSet }: FoundedRegistry,
): boolean {
  const isNamed = syncSet.some((kept) => namedToken(world.host(kept).state).generation >= generation)
  return promised?.includes(node) === true && !isNamed && votersOf(world).flat().includes(cluster)
}

export function heal(world: World, away: Away): void {
  world.setLinkAdversity(null)
  world.setEdgeAdversity({ loss: 0, duplication: 0, slowness: 1 })
  world.mendEdge()
  for (const authority of world.authorities.values()) authority.undouble()
  for (const host of world.hosts.values()) {
    host.diskFault = 'none'
    host.diskSlowness = 1
    // NW6: a node whose clock is far behind refuses dates, so its cluster counts among the f, like one that lies or stays dead.
    if (liars(world).length + away.clusters.size > 0) host.clock.offsetMs = 0
    if (away.nodes.has(host.node) || isSwitchedOff(world, host.cluster)) {
      world.kill(host.node)
      continue
    }
    world.thaw(host.node)
    world.start(host.node)
    world.mendEdge(host.node)
    // Messages still on a slow connection would delay everything sent after them. A new session has none.
    world.reconnect(host.node)
  }
  const nodes = [...world.hosts.keys()]
  for (const a of nodes) for (const b of nodes) if (a < b) world.mend(a, b)
  // On an unreliable link, messages were lost without the link closing. The ends must notice, as after a closed link.
  world.renewLinks()
}

/** A former member may switch its hosts off once the chain has gone on without it. A node that lags then gets no help from them. */
function isSwitchedOff({ watch: { voters } }: World, cluster: ClusterId): boolean {
  const standings = voters.series
    .filter(({ from }) => from <= voters.tip)
    .map(({ present }) => present.includes(cluster))
  return standings.includes(true) && standings.at(-1) === false
}

/** Operators keep lifting bars and pauses: an earlier operation of theirs may have found no majority. */
export function tidyUp(world: World): void {
  for (const authority of world.authorities.values()) {
    const { registry } = authority.state
    if (registry.status !== 'founded') continue
    for (const node of registry.bars) authority.operate({ act: 'clear', node })
    if (registry.pause !== null) authority.operate({ act: 'resume' })
  }
  world.after(1_000, () => tidyUp(world))
}

function runs(world: World, withinMs: number, done: () => boolean): boolean {
  for (let ms = 0; ms < withinMs; ms += 100) {
    if (done()) return true
    world.run(100)
  }
  return done()
}

function stuck(world: World, cause: string, what: string, more: readonly string[] = []): Stuck {
  return {
    cause: `${what}: ${cause.replace(/[0-9]+/g, '#')}`,
    sentences: [`${what}: ${cause}`, ...more],
    world: describeWorld(world),
  }
}

function leaders(world: World, cluster: string): number {
  return world.nodesOf(cluster).filter(({ alive, state }) => alive && isLeading(state)).length
}

function heightsOf(world: World, clusters: readonly string[]): ReadonlyMap<string, number> {
  const heightOf = (cluster: string) => Math.max(...world.nodesOf(cluster).map(({ state }) => state.chain.tip.height))
  return new Map(clusters.map((cluster) => [cluster, heightOf(cluster)]))
}

/** Voters and observers, and a leaving voter whose last height is not decided yet. */
function clustersOf(world: World): readonly ClusterId[] {
  return [...new Set([...votersOf(world).flat(), ...world.watch.voters.newest.present])]
}

/** The voters of the next height, and of those after it. A height whose only decision was lost with a disk must be decided again. */
function votersOf({ hosts, watch: { voters } }: World): readonly (readonly ClusterId[])[] {
  const kept = Math.max(...[...hosts.values()].map(({ state }) => state.chain.tip.height))
  return [voters.at(Math.min(kept, voters.tip) + 1), voters.at(voters.tip + 1), voters.newest.voters]
}

function liars(world: World): readonly ClusterId[] {
  return world.clusters.map(({ cluster }) => cluster).filter((cluster) => isTraitor(world, cluster))
}

function isTraitor(world: World, cluster: string): boolean {
  return world.nodesOf(cluster).some(({ traitor }) => traitor)
}
