/** The state of a network for people: facts and codes, from which a reader makes sentences in any language. Nothing is decided by it. */

import type { ClusterId, NetworkId, NodeId, SiteId, UnixMs, Version } from '../base/ids.ts'
import { areLinked } from '../core/mastership/placement/sides.ts'
import type { EngineReport } from '../formats/engine-report.ts'
import type { NumberedPolicy } from '../formats/genesis/cluster-policy.ts'
import type { ClusterPolicy, GenesisCluster } from '../formats/genesis/genesis.ts'
import type { HealthReason } from '../formats/health.ts'
import { type ErrorLists, listsAt } from '../formats/node-errors.ts'
import type { OrderView, PauseView, QuarantineView, RegistryView, SwitchoverView } from '../formats/registry-view.ts'
import type { Step } from '../formats/remedy.ts'
import type { Wait } from '../formats/wait.ts'
import type { Split } from '../wire/split.ts'

/**
 * Why a node cannot become master. `unelectable`: the node says so, without a reason. `no-session`: it needs a carrier (RG12).
 * `restarted`: it could take over only by a recovery (RG2).
 */
export type Obstacle =
  'barred' | 'no-failover' | 'revoked' | 'expired' | 'log-incomplete' | 'restarted' | 'no-session' | 'unelectable'

/** What a connection to the API of a silent node has shown. `starts`: it was refused, and the node's host shows its process. */
export type Silence = 'refused' | 'hangs' | 'unreachable' | 'starts'

/** What keeps a node from starting. */
export interface Blocker {
  readonly why: string
  /** Absent: `why` says what to do. */
  readonly step?: Step
}

/** How a node has become master in place of another. */
export interface Takeover {
  readonly from: NodeId
  readonly cause: 'refused' | 'silence' | 'unfit' | 'resigned' | 'ordered' | 'planned' | 'lost'
  readonly msAgo: number
  /** From the last sign of the old master. Null: not known. */
  readonly withinMs: number | null
}

/** A node that has started has opened its links by then. */
export const LINKING_MS = 5_000

export interface NodeFacts {
  readonly node: NodeId
  readonly site: SiteId | null
  /** `follower`: a standby or an ordinary node. Only its own cluster and its arbiter know which. */
  readonly role: 'master' | 'standby' | 'ordinary' | 'follower'
  /** EL4. Only a registry has it. */
  readonly priority?: number
  readonly takeover?: Takeover | undefined
  /** Whether it is heard now. */
  readonly up: boolean
  /** Only a survey tries a connection, and only on the node's own host can it find `blockers`. */
  readonly silence?: Silence | undefined
  readonly blockers?: readonly Blocker[] | undefined
  /** How long the control plane has not heard it, itself or through other nodes. Nodes do not tell. */
  readonly unheardMs?: number
  /** The nodes with which it has a link. Null: it misses none with a master or with its sync set. Absent: it does not tell now. */
  readonly links?: readonly NodeId[] | null
  /** It has just started, so a missing link is no sign of a cut. The control plane goes by the start of its session. */
  readonly isLinking?: boolean
  readonly apiAddress: string | null
  readonly height: number | null
  /** Blocks behind the highest node of its cluster. */
  readonly lag: number | null
  readonly obstacles: readonly Obstacle[]
  readonly bar: QuarantineView | null
  /** What it says that it waits for after a restart, or in a recovery. */
  readonly waits?: Wait | undefined
  /** What it reports now of its foreign engine. */
  readonly engine?: EngineReport | undefined
  /** PO6: the number of the policy that it has. Null: its program takes no change. Absent: it does not tell now. */
  readonly policyNumber?: number | undefined
  /** While the chain stands: the masters whose result of the last block differs from its own. */
  readonly otherResults?: readonly NodeId[] | undefined
  /** LE55: the first transaction of the last block whose outcome differs on one of those. */
  readonly differsAt?: string | undefined
  /** Its database is newer than its last block. */
  readonly isRebuilt?: boolean
  /** Reasons and warnings of its `/health`, if the node itself was asked. */
  readonly health: readonly HealthReason[]
}

export interface ClusterFacts extends ErrorLists {
  readonly cluster: ClusterId
  /** It follows the chain, and does not vote. */
  readonly observer?: true
  /** Who says this: the control plane, a node of the cluster, or a node of another one, which knows only the master and its own links. */
  readonly source: 'control-plane' | 'member' | 'outside' | 'nobody'
  /** The policy in force, and its number. */
  readonly policy: ClusterPolicy
  readonly policyNumber?: number
  /** The number of the policy that the arbiter has recorded. */
  readonly recordedPolicy?: number
  /** Null: the control plane is the arbiter (MJ1). */
  readonly arbiters: readonly NodeId[] | null
  readonly master: { readonly node: NodeId; readonly epoch: number; readonly since: UnixMs | null } | null
  readonly version: Version | null
  readonly nodes: readonly NodeFacts[]
  readonly recovering: boolean
  readonly frozen: string | null
  /** RG6: an operator has confirmed the fencing, and that still counts. */
  readonly isFenced?: boolean
  readonly pause: PauseView | null
  readonly switchover: SwitchoverView | null
  readonly orders: readonly OrderView[]
  /** How much longer an arbiter that has just started waits for reports (RG3). */
  readonly graceMs: number
  /** Number of the newest event. Only the control plane knows it. */
  readonly lastEvent: number | null
}

export interface ChainFacts {
  readonly height: number
  readonly lastBlockMsAgo: number | null
  readonly stands: boolean
}

/** As one node has measured them, in milliseconds. */
export interface RoundTrips {
  /** The sites with which it has a link. */
  readonly sites: readonly { readonly site: SiteId; readonly ms: number }[]
  readonly controlPlaneMs: number | null
}

export interface RoundTripsFrom extends RoundTrips {
  readonly site: SiteId
}

/** A node that only dials (RL1), with those of its relays that work. */
export interface Dialer {
  readonly node: NodeId
  readonly relays: readonly string[]
}

export interface Overview {
  readonly network: NetworkId
  /** The clock of whoever answers. */
  readonly at: UnixMs
  /** The node that answers, if it is one. */
  readonly node: NodeId | null
  readonly controlPlaneUp: boolean
  /** The network runs without one. */
  readonly noControlPlane?: boolean
  /** As its operator has said it. Read it with `controlPlaneSiteOf`. */
  readonly controlPlaneSite?: SiteId | undefined
  /** Null while no node has told its height. */
  readonly chain: ChainFacts | null
  readonly clusters: readonly ClusterFacts[]
  /** One for each node that was asked. The control plane has none. */
  readonly roundTrips?: readonly RoundTripsFrom[]
  /** The control plane does not tell. */
  readonly dialers?: readonly Dialer[]
  /** From genesis. */
  readonly preferredSite?: SiteId | null
  /** A node repeats what the control plane has told it. */
  readonly split?: Split | null
  /** Of a node: `split` is an answer of the control plane, also if it is null. */
  readonly isSplitTold?: boolean
}

export interface Way {
  readonly from: SiteId
  /** Null: the control plane. */
  readonly to: SiteId | null
  readonly ms: number
}

/** The slowest round trip for each pair of sites, then from each site to the control plane. */
export function betweenSites(measured: readonly RoundTripsFrom[]): readonly Way[] {
  const ways = measured.flatMap(({ site: own, sites, controlPlaneMs }): Way[] => [
    ...sites.map(({ site, ms }) => (own < site ? { from: own, to: site, ms } : { from: site, to: own, ms })),
    ...(controlPlaneMs === null ? [] : [{ from: own, to: null, ms: controlPlaneMs }]),
  ])
  const keyOf = ({ from, to }: Way) => `${to === null} ${from} ${to}`
  const slowest = new Map(ways.sort((a, b) => a.ms - b.ms).map((way) => [keyOf(way), way]))
  return [...slowest].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, way]) => way)
}

/** The result that a master has after its last block. */
export interface LastResult {
  readonly node: NodeId
  readonly height: number
  readonly result: string
  /** As in the status of a node. */
  readonly outcomes?: readonly string[]
}

/** Adds `otherResults`, from the results of several masters. */
export function withResults(overview: Overview, said: readonly LastResult[]): Overview {
  const top = said.filter(({ height }) => height === overview.chain?.height)
  const compared = (facts: NodeFacts): NodeFacts => {
    const own = top.find(({ node }) => node === facts.node)
    const others = top.filter(({ result }) => own !== undefined && result !== own.result)
    if (others.length === 0) return facts
    const first = own?.outcomes?.find((one, at) => others.some(({ outcomes }) => (outcomes?.[at] ?? one) !== one))
    return { ...facts, otherResults: others.map(({ node }) => node), differsAt: first?.split(' ')[0] }
  }
  return { ...overview, clusters: overview.clusters.map((one) => ({ ...one, nodes: one.nodes.map(compared) })) }
}

export function votersOf({ clusters }: Pick<Overview, 'clusters'>): readonly ClusterFacts[] {
  return clusters.filter(({ observer }) => observer !== true)
}

/** What the list of members alone says about a cluster. */
export function unknownCluster(member: GenesisCluster & { readonly standing?: string }): ClusterFacts {
  const { cluster, policy, arbiter, standing } = member
  const arbiters = arbiter?.members.map(({ node }) => node) ?? null
  const defaults = { recovering: false, frozen: null, pause: null, switchover: null, orders: [], graceMs: 0 }
  return {
    cluster,
    ...(standing === 'observer' ? { observer: true } : {}),
    source: 'nobody',
    policy,
    arbiters,
    master: null,
    version: null,
    nodes: [],
    ...defaults,
    lastEvent: null,
  }
}

export function policyFacts({ policy, sequence }: NumberedPolicy): Pick<ClusterFacts, 'policy' | 'policyNumber'> {
  return { policy, policyNumber: sequence }
}

/** PO6: whether the node is heard, and has an earlier policy than its cluster. */
export function lacksPolicy(
  cluster: Pick<ClusterFacts, 'policyNumber'>,
  node: Pick<NodeFacts, 'policyNumber'>,
): boolean {
  return node.policyNumber !== undefined && node.policyNumber < (cluster.policyNumber ?? 0)
}

/** Whether the facts include the sync set, bars and pauses. */
export function knowsRegistry({ source }: ClusterFacts): boolean {
  return source === 'control-plane' || source === 'member'
}

/** False only if one of the two says so, and both have had the time to open their link. */
export function reachEachOther(a: NodeFacts, b: NodeFacts): boolean {
  if (a.isLinking || b.isLinking) return true
  return areLinked({ node: a.node, links: a.links ?? null }, { node: b.node, links: b.links ?? null })
}

export function hasAlert({ health }: NodeFacts, ...codes: readonly string[]): boolean {
  return health.some(({ code }) => codes.includes(code))
}

export function alertWith({ health }: NodeFacts, ...causes: HealthReason['cause'][]): HealthReason | undefined {
  return health.find(({ cause }) => causes.includes(cause))
}

export function sitesOf(nodes: readonly NodeFacts[]): readonly SiteId[] {
  return [...new Set(nodes.flatMap(({ site }) => site ?? []))].sort()
}

export type SeenNode = Omit<NodeFacts, 'node' | 'site' | 'role' | 'priority' | 'apiAddress' | 'bar'>

/** The facts that a registry has. @param see what the caller hears of each node */
export function registryFacts(
  view: RegistryView,
  { now, since }: { readonly now: UnixMs; readonly since: UnixMs | null },
  see: (node: NodeId) => SeenNode,
): Partial<ClusterFacts> {
  const { master, epoch, version, syncSet, recovering, frozen, pause, switchover, orders } = view
  const nodes = view.members.map(({ node, site, apiAddress, priority, noFailover }): NodeFacts => {
    const seen = see(node)
    const recorded = namesOf({ barred: view.bars.includes(node), 'no-failover': noFailover })
    const obstacles = [...recorded, ...seen.obstacles.filter((one) => one !== 'unelectable' || recorded.length === 0)]
    const role = node === master ? 'master' : syncSet.includes(node) ? 'standby' : 'ordinary'
    const bar = view.quarantine.find((barred) => barred.node === node) ?? null
    return { node, site, role, priority, apiAddress, ...seen, obstacles, bar }
  })
  const paused = pause !== null && now < pause.until ? pause : null
  return {
    master: { node: master, epoch, since },
    version,
    recordedPolicy: view.policy ?? 0,
    nodes,
    recovering,
    frozen,
    pause: paused,
    switchover,
    orders,
    ...listsAt(view, now),
  }
}

/** A control plane that refuses every node is not `controlPlaneUp`, and yet it runs and is reached. A single refused node may have the address of another one. */
export function controlPlaneAnswers({ controlPlaneUp, clusters }: Overview): boolean {
  if (controlPlaneUp) return true
  const without = clusters.flatMap(({ nodes }) => nodes).filter((node) => hasAlert(node, 'authority-down'))
  return without.length > 0 && without.every((node) => alertWith(node, 'refused'))
}

/** The names whose condition holds. */
export function namesOf<Name extends string>(conditions: Readonly<Record<Name, boolean>>): Name[] {
  return (Object.keys(conditions) as Name[]).filter((name) => conditions[name])
}
