/** The layouts of `docs/network/deployment.md`: which node is at which site, so that the loss of a site stalls the chain as little as possible. */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { ClusterPlan } from './plan.ts'

export const LAYOUTS = ['two-company', 'four-company', 'custom'] as const
export type LayoutName = (typeof LAYOUTS)[number]

export interface LayoutOptions {
  readonly layout: LayoutName
  readonly clusters?: readonly string[]
  readonly sites?: readonly string[]
  readonly nodesPerCluster: number
}

/**
 * Node n1 (founder) is at the home site, n2 (preferred standby) at the next site, and the others where the layout says.
 * @throws BatonError BAD_REQUEST when sites or clusters do not fit the layout
 */
export function planLayout({ layout, clusters, sites, nodesPerCluster }: LayoutOptions): ClusterPlan[] {
  if (nodesPerCluster > LIMITS.nodesPerCluster) {
    throw new BatonError('BAD_REQUEST', `--nodes-per-cluster ${nodesPerCluster} is more than ${LIMITS.nodesPerCluster}`)
  }
  switch (layout) {
    case 'two-company':
      return place(names(clusters, 4, layout), names(sites, 2, layout, ['x', 'y']), nodesPerCluster)
    case 'four-company':
      return place(names(clusters, 8, layout), names(sites, 4, layout, ['w', 'x', 'y', 'z']), nodesPerCluster)
    case 'custom':
      if (clusters === undefined || sites === undefined) {
        throw new BatonError('BAD_REQUEST', 'the custom layout needs --clusters and --sites', {
          remedy: 'for example: --clusters c1,c2,c3,c4 --sites x,y',
        })
      }
      return place(clusters, sites, nodesPerCluster)
  }
}

/**
 * Consecutive clusters share a home site (c1 and c2 the first site, c3 and c4 the second). With two sites, the nodes of a cluster alternate: home,
 * other, home. With more sites they take them in turn: home, next, the one after.
 */
function place(clusters: readonly string[], sites: readonly string[], nodesPerCluster: number): ClusterPlan[] {
  const perSite = Math.ceil(clusters.length / sites.length)
  return clusters.map((cluster, at) => {
    const home = Math.floor(at / perSite)
    const nodes = Array.from({ length: nodesPerCluster }, (_, index) => ({
      node: `${cluster}-n${index + 1}`,
      site: sites[(home + index) % sites.length]!,
      priority: priorityAt(index),
    }))
    return { cluster, nodes }
  })
}

/** Founder and standby have a higher priority than ordinary nodes, so the mastership stays with these two while one of them is up. */
export function priorityAt(index: number): number {
  return index === 0 ? 90 : index === 1 ? 100 : 50
}

function names(
  given: readonly string[] | undefined,
  count: number,
  layout: LayoutName,
  fallback = Array.from({ length: count }, (_, index) => `c${index + 1}`),
): readonly string[] {
  if (given === undefined) return fallback
  if (given.length === count) return given
  throw new BatonError(
    'BAD_REQUEST',
    `the ${layout} layout needs ${count} names, not ${given.length}: ${given.join(', ')}`,
    {
      remedy: 'give that many, or use --layout custom',
    },
  )
}
