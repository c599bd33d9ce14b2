/** The site at which the master of a cluster belongs. After a failover to another site it returns when nothing is wrong (EL9). */
import type { NodeId, SiteId } from '../../base/ids.ts'
import type { NodeView } from '../../formats/registry-view.ts'

/** As configured, or else the site of the founder that genesis names. */
export type Home = { readonly site: SiteId } | { readonly founder: NodeId }

/** Null: the cluster has no home, or its founder is not registered yet. */
export function homeSite(home: Home | null, nodes: readonly Pick<NodeView, 'node' | 'site'>[]): SiteId | null {
  if (home === null) return null
  if ('site' in home) return home.site
  return nodes.find(({ node }) => node === home.founder)?.site ?? null
}
