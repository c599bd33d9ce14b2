/** Layouts in short: the sites of each cluster's nodes, its master first. */
import { type ClusterPolicy, POLICY_DEFAULTS, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { type Layout, overviewOfLayout } from '@baton/shared/insight/layout'
import type { NodeFacts, Overview } from '@baton/shared/insight/overview'

const POLICY: ClusterPolicy = {
  ...TIMING_PRESETS.lan,
  ...POLICY_DEFAULTS,
  startupGraceMs: 2_000,
  durability: 'preferred',
  syncReplicas: 1,
}

export const TWO_SITES = ['xyx', 'xyx', 'yxy', 'yxy']

export function laidOut(sites: readonly string[], policy: Partial<ClusterPolicy> = {}): Overview {
  const clusters = sites.map((letters, at) => {
    const cluster = `c${at + 1}`
    const nodes = [...letters].map((site, index) => ({ node: `${cluster}-n${index + 1}`, site, priority: 50 }))
    return { cluster, ownerKeys: [], founder: nodes[0]!.node, policy: { ...POLICY, ...policy }, nodes }
  })
  return overviewOfLayout({ network: 'trade', clusters, controlPlaneSite: 'outside' } as unknown as Layout)
}

export function withNodes(overview: Overview, names: RegExp, change: Partial<NodeFacts>): Overview {
  const clusters = overview.clusters.map((facts) => {
    return { ...facts, nodes: facts.nodes.map((one) => (names.test(one.node) ? { ...one, ...change } : one)) }
  })
  return { ...overview, clusters }
}

export function withCluster(overview: Overview, name: string, change: object): Overview {
  const clusters = overview.clusters.map((facts) => (facts.cluster === name ? { ...facts, ...change } : facts))
  return { ...overview, clusters }
}
