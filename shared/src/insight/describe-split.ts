/** A split in words, for the health of a node. */
import type { LostSide, OpenSplit } from '../wire/split.ts'

export function describeSplit({ state, sites, side }: OpenSplit): string {
  const where = `the network is split ${sites.length > 1 ? 'between' : 'within'} ${nameSites(sites)}`
  if (state === 'stops') {
    return `${where}, and no side has enough clusters to vote: the chain has stalled until the connection is back`
  }
  if (state === 'stalls') {
    if (side.length === 0) return `${where}, and the control plane does not see where the chain can continue`
    return `${where}: the chain has stalled until the control plane has chosen a side, probably ${nameSites(side)}`
  }
  const without = sites.filter((site) => !side.includes(site))
  return `${where}: the chain continues at ${nameSites(side)}${without.length === 0 ? '' : `, without ${nameSites(without)}`}`
}

export function describeLostSide({ sites, clusters, lost }: LostSide): string {
  const unheard = `neither the control plane nor any node that reports to it hears ${lost.join(', ')} at ${nameSites(sites)}`
  return `${unheard}. Only these nodes have the votes of ${clusters.join(', ')}, so the chain cannot continue here by itself`
}

function nameSites(sites: readonly string[]): string {
  return sites.length > 1 ? `the sites ${sites.slice(0, -1).join(', ')} and ${sites.at(-1)}` : `site ${sites[0]}`
}
