/** Where the control plane runs. Its operator says so, and nothing but explanations depends on it. */
import type { SiteId } from '../base/ids.ts'
import { type Overview, sitesOf } from './overview.ts'

/** At no site of the nodes, as at Cloudflare. */
export const OUTSIDE = 'outside' as SiteId

/** A site with nodes, or `OUTSIDE`. Null: unknown. Any other name may be a typing error, so it counts as unknown. */
export function controlPlaneSiteOf({ controlPlaneSite: said, clusters }: Overview): SiteId | null {
  if (said === undefined) return null
  return said === OUTSIDE || sitesOf(clusters.flatMap(({ nodes }) => nodes)).includes(said) ? said : null
}

/** Continues the words "the control plane runs". */
export function describePlace(site: string): string {
  return site === OUTSIDE ? 'outside the sites of the nodes' : `at site ${site}`
}

export const HOW_TO_SAY_THE_SITE =
  'Its operator says where with `baton control-plane write FOLDER --site SITE`, and starts or deploys it again.'
