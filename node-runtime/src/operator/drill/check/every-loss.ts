/** DR7: goes through every loss of one host, two hosts, a site, a link between sites, a relay and the control plane. */

import { linkSilenceMs } from '@baton/shared/formats/genesis/waits'
import { type Loss, NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { explainLoss, type LossExplanation } from '@baton/shared/insight/loss'
import { type NodeFacts, type Overview, sitesOf } from '@baton/shared/insight/overview'
import { HEAD_START_MS } from '../../../daemon/links/transport/constants.ts'
import { isLoopback, parseAddress } from '../../../platform/sockets/address.ts'

export const LOSS_KINDS = ['host', 'two-hosts', 'site', 'link', 'relay', 'control-plane'] as const

interface NamedLoss {
  readonly kind: (typeof LOSS_KINDS)[number]
  /** Hosts, by their nodes; sites; or a relay. */
  readonly names: readonly string[]
  /** How many losses it stands for: more than one, if other hosts have the same part in the same cluster and site. */
  readonly count: number
  readonly loss: Loss
  /** The network in which it happens, if that lacks links too. */
  readonly within?: Overview
  /** Until links have found another way. */
  readonly detourMs?: number
}

export interface CheckedLoss
  extends Omit<NamedLoss, 'loss' | 'within' | 'detourMs'>,
    Pick<LossExplanation, 'chain' | 'stallMs'> {
  /** The clusters that do not vote again by themselves, or of which that is unknown. */
  readonly silent: readonly Pick<LossExplanation['clusters'][number], 'cluster' | 'reasons'>[]
}

/** The nodes on it. */
type Host = readonly string[]

/** What no node knows. */
export interface Surroundings {
  /** All nodes have a relay at a third place. */
  readonly relayApart?: boolean | undefined
}

export function checkLosses(given: Overview, surroundings: Surroundings = {}): readonly CheckedLoss[] {
  const overview = withoutRelays(given, [])
  const losses = [...hostLosses(overview), ...siteLosses(overview, surroundings), ...relayLosses(overview)]
  if (overview.noControlPlane !== true) {
    losses.push({ kind: 'control-plane', names: [], count: 1, loss: { ...NO_LOSS, controlPlane: true } })
  }
  return losses.map(({ loss, within = overview, detourMs = 0, ...named }) => {
    const { chain, stallMs, clusters } = explainLoss(within, loss)
    const silent = clusters.flatMap(({ cluster, silentMs, reasons }) => (silentMs === null ? { cluster, reasons } : []))
    if (stallMs === null || detourMs === 0) return { ...named, chain, stallMs, silent }
    return { ...named, chain: 'stalls', stallMs: stallMs + detourMs, silent }
  })
}

/** Unknown is not good enough. */
export function isSurvived({ chain }: Pick<CheckedLoss, 'chain'>): boolean {
  return chain === 'continues' || chain === 'stalls'
}

function hostLosses(overview: Overview): readonly NamedLoss[] {
  const groups = equalHosts(overview)
  const lose = (count: number, ...hosts: Host[]): NamedLoss => {
    const kind = hosts.length === 1 ? 'host' : 'two-hosts'
    return { kind, names: hosts.map((nodes) => nodes.join('+')), count, loss: { ...NO_LOSS, nodes: hosts.flat() } }
  }
  return [
    ...groups.map((hosts) => lose(hosts.length, hosts[0]!)),
    ...pairsOf(groups).map(([a, b]) => lose(a.length * b.length, a[0]!, b[0]!)),
    ...groups.flatMap(({ length, 0: a, 1: b }) => (b === undefined ? [] : lose((length * (length - 1)) / 2, a!, b))),
  ]
}

/** The running hosts, in groups whose members can take each other's place. That keeps the number of pairs small in large clusters. */
function equalHosts({ clusters }: Overview): readonly (readonly Host[])[] {
  const running = clusters.flatMap(({ cluster, arbiters, nodes }) =>
    nodes
      .filter(({ up }) => up)
      .map((facts) => {
        const { node, site, role, obstacles, links, waits } = facts
        const missed = links && nodes.filter((other) => other !== facts && !links.includes(other.node))
        return {
          node,
          host: hostOf(facts),
          part: [cluster, site, role, obstacles, waits, missed, arbiters?.includes(node)],
        }
      }),
  )
  const hosts = [...Map.groupBy(running, ({ host }) => host).values()]
  const groups = Map.groupBy(hosts, (nodes) => JSON.stringify(nodes.map(({ part }) => part)))
  return [...groups.values()].map((equal) => equal.map((nodes) => nodes.map(({ node }) => node)))
}

/** Nodes with one host name fail together. A network on loopback is a model of one with a host for each node. */
function hostOf({ node, site, apiAddress }: NodeFacts): string {
  const host = parseAddress(apiAddress ?? '')?.host
  return host === undefined || isLoopback(host) ? node : `${site} ${host}`
}

function siteLosses(overview: Overview, { relayApart }: Surroundings): readonly NamedLoss[] {
  const sites = sitesOf(overview.clusters.flatMap(({ nodes }) => nodes))
  const lost = sites.map(
    (site): NamedLoss => ({ kind: 'site', names: [site], count: 1, loss: { ...NO_LOSS, sites: [site] } }),
  )
  const cut = pairsOf(sites).map((pair): NamedLoss => {
    const link = { kind: 'link', names: pair, count: 1 } as const
    if (relayApart) return { ...link, loss: NO_LOSS, detourMs: detourMsIn(overview) }
    return { ...link, loss: { ...NO_LOSS, cut: pair } }
  })
  return [...lost, ...cut]
}

function relayLosses(overview: Overview): readonly NamedLoss[] {
  const relays = relaysOf(overview)
  // Any one relay may carry all links, and the chain waits while they move, unless it can do without them.
  const isNeeded = explainLoss(withoutRelays(overview, relays), NO_LOSS).chain !== 'continues'
  const detourMs = isNeeded ? detourMsIn(overview) : 0
  return relays.map((relay) => {
    return {
      kind: 'relay',
      names: [relay],
      count: 1,
      loss: NO_LOSS,
      within: withoutRelays(overview, [relay]),
      detourMs,
    }
  })
}

/** RL5: a link looks for another way after a third of its silence. */
function detourMsIn(overview: Overview): number {
  return Math.ceil(linkSilenceMs(overview) / 3) + HEAD_START_MS
}

function pairsOf<One>(all: readonly One[]): readonly (readonly [One, One])[] {
  return all.flatMap((a, at) => all.slice(at + 1).map((b) => [a, b] as const))
}

/** RL2: two nodes of different members that both only dial have a link only through a relay that one of them names. */
function relaysOf({ dialers = [] }: Overview): readonly string[] {
  return [...new Set(dialers.flatMap(({ relays }) => relays))].sort()
}

/** The network without the links that no other relay carries. */
function withoutRelays(overview: Overview, lost: readonly string[]): Overview {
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
