/** Makes one overview from those of the control plane and of the nodes. */

import * as id from '@baton/shared/base/id-schemas'
import { listOf } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import type { ChainFacts, ClusterFacts, NodeFacts, Overview } from '@baton/shared/insight/overview'
import { splitOf } from '@baton/shared/insight/split'
import type { Split } from '@baton/shared/wire/split'
import * as z from 'zod'
import { chainOf } from '../../status/network-lines.ts'

const SOURCES: readonly ClusterFacts['source'][] = ['control-plane', 'member', 'outside', 'nobody']

const dialersSchema = listOf(z.object({ node: id.nodeId, relays: z.array(z.string()).max(LIMITS.relays) }))

/** @param seen at least one; that of the control plane first */
export function mergeOverviews(seen: readonly Overview[]): Overview {
  const first = seen[0]!
  const ofNodes = seen.filter(({ node }) => node !== null)
  const [top = null] = [...ofNodes, first].flatMap((one) => one.chain ?? []).sort((a, b) => b.height - a.height)
  const chain = top && mergeChains(top, ofNodes)
  // A node that is behind may have an earlier list of members.
  const listing = first.node === null ? first : (ofNodes.find((one) => one.chain === top) ?? first)
  const clusters = listing.clusters.map(({ cluster, observer }) => {
    const all = seen.flatMap(({ node, clusters }) =>
      clusters.filter((facts) => facts.cluster === cluster).map((facts) => ({ node, facts })),
    )
    // Between equal versions, the master's own view counts: the other may be that of a frozen copy.
    const isOfMaster = ({ node, facts }: (typeof all)[number]) => Number(node !== null && node === facts.master?.node)
    const { observer: _, ...best } = bestOf(
      all.toSorted((a, b) => isOfMaster(b) - isOfMaster(a)).map(({ facts }) => facts),
    )
    const nodes = best.nodes.map((facts): NodeFacts => {
      const own = all.find(({ node }) => node === facts.node)?.facts.nodes.find(({ node }) => node === facts.node)
      if (own === undefined) {
        const views = all.flatMap((one) => one.facts.nodes.filter(({ node }) => node === facts.node))
        const site = views.find((view) => view.site !== null)?.site ?? null
        // A node of another cluster knows only its own link with it.
        return best.source === 'outside' ? { ...facts, site, up: views.some(({ up }) => up) } : facts
      }
      // Only the node itself knows why its heartbeats call it unelectable.
      const isUntold = facts.obstacles.every((one) => one === 'unelectable')
      const itsOwn = own.obstacles.filter((one) => one === 'unelectable' || one === 'restarted')
      const obstacles = isUntold && itsOwn.length > 0 ? itsOwn : facts.obstacles
      return {
        ...facts,
        site: own.site ?? facts.site,
        up: true,
        ...(own.links === undefined ? {} : { links: own.links }),
        ...(own.isLinking && { isLinking: true }),
        height: own.height ?? facts.height,
        lag: own.lag ?? facts.lag,
        obstacles,
        waits: own.waits,
        // The node counts from the last sign of its old master, as `baton status` shows it.
        takeover: own.takeover ?? facts.takeover,
        engine: own.engine ?? facts.engine,
        otherResults: own.otherResults ?? facts.otherResults,
        ...(own.isRebuilt && { isRebuilt: true }),
        health: own.health,
      }
    })
    // A node without a session does not hear of a freeze. An empty registry has no version.
    const current = all.filter(({ facts }) => best.source === 'member' && [null, best.version].includes(facts.version))
    const frozen = best.frozen ?? current.flatMap(({ facts }) => facts.frozen ?? [])[0] ?? null
    return { ...best, ...(observer && { observer }), nodes, frozen, lastEvent: all[0]!.facts.lastEvent }
  })
  const controlPlaneUp = seen.some((one) => one.controlPlaneUp)
  const roundTrips = seen.flatMap((one) => one.roundTrips ?? [])
  const { network, at, preferredSite = null } = first
  const none = seen.every((one) => one.noControlPlane === true) ? { noControlPlane: true } : {}
  // A node without a session may remember an earlier place.
  const telling = controlPlaneUp ? seen.filter((one) => one.controlPlaneUp) : seen
  const controlPlaneSite = telling.find((one) => one.controlPlaneSite !== undefined)?.controlPlaneSite
  const merged = {
    network,
    at,
    node: null,
    controlPlaneUp,
    controlPlaneSite,
    ...none,
    chain,
    clusters,
    roundTrips,
    preferredSite,
  }
  const found = splitOf(merged)
  // A frozen registry may judge by an old sync set.
  const isConfirmed = found !== null && clusters.every(({ frozen }) => frozen === null)
  const holds = (split: Split) => !isDueToStart(split, clusters) && (isConfirmed || !isInFullView(split, ofNodes))
  // Nodes alone may see only their side of a cut.
  const told = first.node === null ? undefined : seen.find(({ split }) => split && holds(split))?.split
  const isSplitTold = seen.some((one) => one.isSplitTold === true)
  return { ...merged, ...mergeDialers(seen), split: told ?? found, isSplitTold }
}

/** Every node of the split has just named its links. That is newer than what the control plane said, which a node keeps for up to 30 s. */
function isInFullView(split: Split, ofNodes: readonly Overview[]): boolean {
  const namesLinks = (name: string) =>
    ofNodes
      .find(({ node }) => node === name)
      ?.clusters.some(({ nodes }) => nodes.some(({ node, links }) => node === name && links !== undefined))
  return split.state !== 'side-lost' && split.running.every(namesLinks)
}

/** The control plane takes a site for cut off also if all its running nodes have just started. */
function isDueToStart({ sites }: Split, clusters: readonly ClusterFacts[]): boolean {
  const running = clusters.flatMap(({ nodes }) => nodes).filter(({ up }) => up)
  const bySite = Map.groupBy(running, ({ site }) => site)
  return sites.some((site) => bySite.get(site)?.every(({ isLinking }) => isLinking))
}

/** Whether the chain stands is judged as `baton status` does it. */
function mergeChains(top: ChainFacts, ofNodes: readonly Overview[]): ChainFacts {
  const judged = chainOf(
    ofNodes.flatMap(({ node, chain, clusters }) => {
      if (chain?.height !== top.height) return []
      const role = clusters.some(({ master }) => master?.node === node) ? 'master' : 'follower'
      const stands = chain.stands ? { missing: [] } : null
      return { role, height: chain.height, chain: { lastBlockMsAgo: chain.lastBlockMsAgo, stands } }
    }),
  )
  return judged === null ? top : { ...judged, stands: judged.stands !== null }
}

/** A relay works if any node has a session with it. */
function mergeDialers(seen: readonly Overview[]): Pick<Overview, 'dialers'> {
  const lists = seen.map(({ dialers }) => dialersSchema.safeParse(dialers).data).filter((list) => list !== undefined)
  if (lists.length === 0) return {}
  const told = [...Map.groupBy(lists.flat(), ({ node }) => node)]
  return { dialers: told.map(([node, all]) => ({ node, relays: [...new Set(all.flatMap(({ relays }) => relays))] })) }
}

/** RG8: a frozen registry may be an old copy. Its nodes then know who leads, and operations still name the version of the registry. */
function bestOf(all: readonly ClusterFacts[]): ClusterFacts {
  const [best, ...others] = all.toSorted(byKnowledge) as [ClusterFacts, ...ClusterFacts[]]
  const { source, frozen, version, master } = best
  // A freeze raises the version of the old copy too.
  const isLater = (one: ClusterFacts) =>
    (one.master?.epoch ?? 0) > (master?.epoch ?? Infinity) || (one.version ?? 0) >= (version ?? Infinity)
  const later = others.find((one) => one.source === 'member' && isLater(one))
  if (source !== 'control-plane' || frozen === null || later === undefined) return best
  return { ...later, frozen, version }
}

/** The arbiter knows best, even with a lower version after a restore (RG8). Of arbiter nodes, the control plane has only a copy (MJ1). */
function byKnowledge(a: ClusterFacts, b: ClusterFacts): number {
  const isArbiter = ({ source, arbiters }: ClusterFacts) =>
    Number(source === (arbiters === null ? 'control-plane' : 'member'))
  return (
    // An empty registry knows nothing yet (RG13).
    Number(b.nodes.length > 0 && b.source !== 'outside') - Number(a.nodes.length > 0 && a.source !== 'outside') ||
    isArbiter(b) - isArbiter(a) ||
    SOURCES.indexOf(a.source) - SOURCES.indexOf(b.source) ||
    (b.version ?? 0) - (a.version ?? 0) ||
    (b.master?.epoch ?? 0) - (a.master?.epoch ?? 0)
  )
}
