/** Which nodes a network has and at which sites: input of `createNetwork`. */

import { BatonError } from '@baton/shared/base/errors'
import { isName } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { OUTSIDE } from '@baton/shared/insight/control-plane-site'
import { quoted } from '../../platform/text/invisible.ts'

export interface NodePlan {
  readonly node: string
  readonly site: string
  /** EL4: among equal candidates, the one with the highest priority becomes master. So this selects the preferred standby. */
  readonly priority: number
}

export interface ClusterPlan {
  readonly cluster: string
  /** The first is the founder: it gets epoch 1 (RG2). */
  readonly nodes: readonly NodePlan[]
  /** `majority`: these nodes keep the registry of their cluster, which cannot be changed later (MJ1). Default: the authority keeps it. */
  readonly arbiter?: 'edge' | 'majority'
}

/**
 * Returns the plan with these clusters using a majority of their nodes as arbiter.
 * @param names `all`, or names of clusters
 * @throws BatonError BAD_REQUEST for an unknown cluster
 */
export function withMajorities(clusters: readonly ClusterPlan[], names: readonly string[]): readonly ClusterPlan[] {
  const all = names.length === 1 && names[0] === 'all'
  const unknown = all ? undefined : names.find((name) => !clusters.some(({ cluster }) => cluster === name))
  if (unknown !== undefined) refuse(`--majority names ${unknown}, which is not a cluster of this network`)
  return clusters.map((plan) => (all || names.includes(plan.cluster) ? { ...plan, arbiter: 'majority' } : plan))
}

/** @throws BatonError BAD_REQUEST naming what is wrong with the plan */
export function checkPlan(network: string, clusters: readonly ClusterPlan[], sites: NamedSites = {}): void {
  const problem = planProblem(network, clusters) ?? namedSitesProblem(sites, clusters)
  if (problem !== null) refuse(problem)
}

export function planProblem(network: string, clusters: readonly ClusterPlan[]): string | null {
  const names = [
    network,
    ...clusters.flatMap(({ cluster, nodes }) => [cluster, ...nodes.flatMap((n) => [n.node, n.site])]),
  ]
  const bad = names.find((name) => !isName(name))
  if (bad !== undefined) return `"${bad}" is not a name: 1 to 63 lower-case letters, digits and inner hyphens`
  if (clusters.length === 0) return 'a network needs at least one cluster'
  if (clusters.length > LIMITS.clusters) return `${clusters.length} clusters are more than ${LIMITS.clusters}`
  const twice =
    repeated(clusters.map(({ cluster }) => cluster)) ?? repeated(clusters.flatMap((c) => c.nodes.map((n) => n.node)))
  if (twice !== undefined) return `the name ${twice} is given twice`
  for (const { cluster, nodes, arbiter } of clusters) {
    if (nodes.length === 0) return `cluster ${cluster} has no node`
    if (arbiter === 'majority' && nodes.length < 3) {
      return `cluster ${cluster} has ${nodes.length} nodes: a majority of them must survive the loss of one, so it needs at least three (MJ1)`
    }
    if (nodes.length > LIMITS.nodesPerCluster) {
      return `cluster ${cluster} has ${nodes.length} nodes, more than ${LIMITS.nodesPerCluster}`
    }
  }
  return null
}

export interface NamedSites {
  readonly preferredSite?: string | undefined
  readonly controlPlaneSite?: string | undefined
}

/** A node must be at each of these sites. */
export function namedSitesProblem(named: NamedSites, clusters: readonly ClusterPlan[]): string | null {
  const { preferredSite: preferred, controlPlaneSite: site } = named
  const sites = [...new Set(clusters.flatMap(({ nodes }) => nodes.map(({ site }) => site)))].sort()
  if (preferred !== undefined && !sites.includes(preferred)) {
    return `no node is at the preferred site ${preferred}: the sites are ${sites.join(', ')}`
  }
  if (site === undefined || site === OUTSIDE || sites.includes(site)) return null
  return `no node is at ${quoted(site)}, the site of the control plane: give one of ${sites.join(', ')}, or ${OUTSIDE}`
}

function refuse(why: string): never {
  throw new BatonError('BAD_REQUEST', why, { remedy: 'see `baton network init --help`' })
}

function repeated(names: readonly string[]): string | undefined {
  return names.find((name, at) => names.indexOf(name) !== at)
}
