/** RL2: two nodes of different members that both only dial have a link only through a relay that one of them names. */
import type { Overview } from '@baton/shared/insight/overview'

export function relaysOf({ dialers = [] }: Overview): readonly string[] {
  return [...new Set(dialers.flatMap(({ relays }) => relays))].sort()
}

/** The network without the links that no other relay carries. */
export function withoutRelays(overview: Overview, lost: readonly string[]): Overview {
  const { dialers = [], clusters } = overview
  const alone = new Set(dialers.flatMap(({ node, relays }) => (relays.every((one) => lost.includes(one)) ? node : [])))
  const all = clusters.flatMap(({ nodes }) => nodes.map(({ node }) => node))
  return {
    ...overview,
    clusters: clusters.map((facts) => {
      const own = new Set(facts.nodes.map(({ node }) => node))
      const nodes = facts.nodes.map((one) => {
        if (!alone.has(one.node)) return one
        return { ...one, links: (one.links ?? all).filter((other) => own.has(other) || !alone.has(other)) }
      })
      return { ...facts, nodes }
    }),
  }
}
