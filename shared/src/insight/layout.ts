/** The overview that a network will have when all its nodes run, for `explainLoss` before it is deployed. */

import type { NodeId, SiteId, UnixMs } from '../base/ids.ts'
import { successors } from '../core/mastership/succession.ts'
import type { Genesis, GenesisCluster } from '../formats/genesis/genesis.ts'
import { type ClusterFacts, type NodeFacts, namesOf, type Overview, unknownCluster } from './overview.ts'

export interface LayoutNode {
  readonly node: NodeId
  readonly site: SiteId
  readonly priority: number
  readonly noFailover?: boolean
  /** `host:port`. */
  readonly address?: string
}

/** Its founder is its master. */
export interface LayoutCluster extends GenesisCluster {
  readonly nodes: readonly LayoutNode[]
}

export interface Layout
  extends Pick<Genesis, 'network' | 'preferredSite'>,
    Pick<Overview, 'dialers' | 'controlPlaneSite'> {
  readonly clusters: readonly LayoutCluster[]
  readonly noControlPlane?: boolean
}

export function overviewOfLayout(layout: Layout): Overview {
  const { network, preferredSite, clusters, dialers, controlPlaneSite, noControlPlane = false } = layout
  return {
    network,
    at: 0 as UnixMs,
    node: null,
    controlPlaneUp: !noControlPlane,
    noControlPlane,
    controlPlaneSite,
    chain: null,
    clusters: clusters.map(wholeCluster),
    preferredSite: preferredSite ?? null,
    ...(dialers && { dialers }),
  }
}

function wholeCluster(cluster: LayoutCluster): ClusterFacts {
  const { founder } = cluster
  const standbys = standbysOf(cluster)
  const nodes = cluster.nodes.map(({ node, site, priority, address = null, noFailover = false }): NodeFacts => {
    const role = node === founder ? 'master' : standbys.includes(node) ? 'standby' : 'ordinary'
    const well = { up: true, links: null, height: 0, lag: 0, bar: null, health: [] }
    const obstacles = namesOf({ 'no-failover': noFailover })
    return { node, site, role, priority, apiAddress: address, obstacles, ...well }
  })
  return { ...unknownCluster(cluster), source: 'member', master: { node: founder, epoch: 1, since: null }, nodes }
}

/** As a master at its home site chooses them: those at another site first (EL7). */
function standbysOf({ founder, nodes, policy }: LayoutCluster): readonly NodeId[] {
  const home = nodes.find(({ node }) => node === founder)?.site
  return successors(nodes, home)
    .filter(({ node, noFailover }) => node !== founder && noFailover !== true)
    .sort((a, b) => Number(a.site === home) - Number(b.site === home))
    .slice(0, policy.syncReplicas)
    .map(({ node }) => node)
}
