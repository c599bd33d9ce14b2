/** The network as one node sees it: its own cluster from the registry and from heartbeats, the others from their grants and its links. */

import type { ClusterId, Credential, NodeId, UnixMs } from '@baton/shared/base/ids'
import { electable } from '@baton/shared/core/mastership/election/candidates'
import { stillCounts } from '@baton/shared/core/mastership/registry/eligibility/permissions'
import { isGivenUp, isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { setNow } from '@baton/shared/core/node/voters'
import { newestSet, presentIn } from '@baton/shared/formats/members/member-list'
import {
  type ClusterFacts,
  type Dialer,
  type NodeFacts,
  namesOf,
  type Overview,
  policyFacts,
  registryFacts,
  type SeenNode,
  unknownCluster,
} from '@baton/shared/insight/overview'
import { peekGrant } from '@baton/shared/trust/credential'
import { policyOf } from '@baton/shared/trust/policy-changes'
import type { Node } from '../node.ts'
import { isRebuilt } from '../store/set-aside.ts'
import type { ServiceSources } from './service-sources.ts'
import { waitOf } from './wait.ts'

export function nodeOverview(host: Node, sources: ServiceSources, isLinking: boolean): Overview {
  const { config, readStatus } = host
  const state = host.state()
  const { view } = state.election
  const at = host.clock.wallNow()
  const { lastBlockMsAgo, stands } = readStatus('chain')!
  const linked = linkedNodes(host, sources)
  const split = readStatus('split') ?? null
  const unlinked = readStatus('peers').unreached.flatMap(({ node, runs }) => (runs === true ? node : []))
  const beyond = [...unlinked, ...(split === null || split.state === 'side-lost' ? [] : split.running)]
  const otherResults = stands === null ? undefined : sources.chain.otherResults()
  // RC5: a node that has fetched given-up blocks since needs another rebuild.
  const rebuilt = !isGivenUp(state) && isRebuilt(config.dataFolder, state.chain.tip) && { isRebuilt: true }
  const links = host
    .links()
    .open()
    .map(({ node }) => node)
  const waits = waitOf(state, host.clock.now()) ?? undefined
  const withLinks = (facts: NodeFacts): NodeFacts =>
    facts.node === config.node
      ? {
          ...facts,
          links,
          waits,
          otherResults,
          takeover: sources.takeover(),
          ...rebuilt,
          ...(isLinking && { isLinking }),
        }
      : { ...facts, up: facts.up || beyond.includes(facts.node) }
  const clusters = presentIn(newestSet(host.notices.trust.members)).map((listed): ClusterFacts => {
    const known = { ...unknownCluster(listed), ...policyFacts(policyOf(host.notices.trust, listed)) }
    if (known.cluster === config.cluster && view !== null) {
      const own = registryFacts(view, { now: at, since: grantedAt(view.credential) }, (node) =>
        see(host, sources, node),
      )
      return { ...known, ...own, source: 'member', isFenced: isFenced(state, host.clock.now(), at) }
    }
    const held = state.peers.masterships.get(known.cluster)
    const master = held === undefined ? null : { node: held.node, epoch: held.epoch, since: grantedAt(held.credential) }
    return { ...known, source: 'outside', master, nodes: linked.get(known.cluster) ?? [] }
  })
  const ageMs = stands === null && sources.chain.isInDoubt() ? null : lastBlockMsAgo
  const chain = { height: tipHeight(state), lastBlockMsAgo: ageMs, stands: stands !== null }
  return {
    network: config.genesis.network,
    at,
    node: config.node,
    controlPlaneUp: readStatus('authority').connected,
    controlPlaneSite: readStatus('authority').site,
    ...(config.authorityUrl === null ? { noControlPlane: true } : {}),
    chain,
    clusters: clusters.map((facts) => ({ ...facts, nodes: facts.nodes.map(withLinks), frozen: frozenIn(facts) })),
    preferredSite: setNow(state).policy.preferredSite ?? null,
    split,
    isSplitTold: readStatus('split') !== undefined,
    roundTrips: [{ site: config.site, ...readStatus('roundTrips')! }],
    dialers: dialersOf(host, sources),
  }
}

/** RG6, as the arbiter decides it. That may have started as late as the session of this node. */
function isFenced(state: NodeState, now: number, wallNow: number): boolean {
  const { view, authority, peers, config } = state.election
  if (view?.fencedAt === undefined) return false
  const worked = [...peers.values()].map(({ asMaster }) => asMaster?.at ?? -Infinity)
  const idleMs = isLeading(state) ? 0 : now - Math.max(authority.upSince, ...worked)
  return stillCounts(wallNow - view.fencedAt, idleMs, config)
}

/** Only the asked node has alerts here. */
function frozenIn({ nodes }: ClusterFacts): string | null {
  return nodes.flatMap(({ health }) => health).find(({ code }) => code === 'cluster-frozen')?.why ?? null
}

function dialersOf({ config, readStatus }: Node, { membership }: ServiceSources): readonly Dialer[] {
  const working = readStatus('links')!.relays.flatMap(({ address, problem }) => (problem === null ? address : []))
  return [[config.node, config.links] as const, ...membership.book.peers()].flatMap(
    ([node, { dialOnly, relays = [] }]) =>
      dialOnly === true ? { node, relays: relays.filter((relay) => working.includes(relay)) } : [],
  )
}

function see(host: Node, { engine }: ServiceSources, node: NodeId): SeenNode {
  const { config, clock, alerts } = host
  const state = host.state()
  const { election } = state
  const isSelf = node === config.node
  const peer = election.peers.get(node)
  const up =
    isSelf || (peer?.linkUp === true && clock.now() - (peer.heardAt ?? -Infinity) < election.config.masterTtlMs)
  const height = isSelf ? tipHeight(state) : (peer?.heartbeat?.height ?? null)
  const top = Math.max(tipHeight(state), ...[...election.peers.values()].map(({ heartbeat }) => heartbeat?.height ?? 0))
  const { restarted: isNew, ...log } = election.log
  const restarted = isSelf && isNew !== undefined && election.own?.node !== node
  // A restart is an obstacle of its own. A heartbeat does not tell the two apart.
  const unelectable = isSelf ? !electable({ ...election, log }) : up && peer?.heartbeat?.electable === false
  // A node without a session has its view from the answer to a claim, and has verified none of the certificates in it.
  // Another member may have carried that answer, so the flag counts only beside a revocation that the owner has signed.
  const isListedRevoked =
    !up &&
    election.view?.members.some((one) => one.node === node && one.revoked) === true &&
    host.notices.revocations.names(config.cluster, node)
  const obstacles = namesOf({ revoked: election.revoked.has(node) || isListedRevoked, restarted, unelectable })
  const report = engine.reports().find((one) => one.node === node)
  const policyNumber = (isSelf ? election.config.change : peer?.heartbeat?.policy)?.sequence ?? 0
  return {
    up,
    height,
    lag: up && height !== null ? top - height : null,
    obstacles,
    ...(up ? { policyNumber } : {}),
    engine: report,
    health: isSelf ? alerts.reasons() : [],
  }
}

function linkedNodes(
  host: Node,
  { membership, greetings, seenPeers }: ServiceSources,
): ReadonlyMap<ClusterId, readonly NodeFacts[]> {
  const { config } = host
  const state = host.state()
  const all = new Map([
    // A restored node can know the master of another member by its grant alone.
    ...[...state.peers.masterships].map(([cluster, { node }]) => [node, cluster] as const),
    ...[...membership.book.peers()].map(([node, { cluster }]) => [node, cluster] as const),
    [config.node, config.cluster],
  ])
  const { revocations } = host.notices
  // A node may have got another key since a revocation. Of one that never had a link, only the revoked key is known.
  const isLastKeyRevoked = (cluster: ClusterId, node: NodeId) =>
    revocations.names(cluster, node) &&
    (seenPeers.get(node)?.cluster !== cluster || revocations.of(seenPeers.get(node)!) !== null)
  const byCluster = new Map<ClusterId, NodeFacts[]>()
  for (const [node, cluster] of [...all].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const isMaster = state.peers.masterships.get(cluster)?.node === node
    const up = node === config.node || host.links().isHeard(node)
    const revoked = !up && !isMaster && isLastKeyRevoked(cluster, node)
    const facts: NodeFacts = {
      node,
      site: greetings.siteOf(node),
      role: isMaster ? 'master' : 'follower',
      up,
      apiAddress: greetings.apiAddresses.get(node) ?? null,
      height: null,
      lag: null,
      obstacles: namesOf({ revoked }),
      bar: null,
      health: node === config.node ? host.alerts.reasons() : [],
    }
    byCluster.set(cluster, [...(byCluster.get(cluster) ?? []), facts])
  }
  return byCluster
}

/** Reading the grants of all clusters for each request would take milliseconds. */
const dates = new WeakMap<Credential, UnixMs | null>()

function grantedAt(credential: Credential): UnixMs | null {
  if (!dates.has(credential)) {
    const grant = peekGrant(credential.grant)
    dates.set(credential, grant.ok ? grant.value.issuedAt : null)
  }
  return dates.get(credential) ?? null
}
