/** What the nodes that answer say about their links: whom they do not reach, and how far the sites are apart. */
import { betweenSites, type Overview } from '@baton/shared/insight/overview'
import type { NodeStatus } from '../../api/node-service.ts'
import { statusesOf } from './ask-node.ts'
import type { Surveyed } from './survey.ts'

const NO_CAUSE = 'check the network between them, and the peer ports'

/** The nodes that run without a link: they have shown that to a node that answers (RL7), or the control plane hears them beyond a cut. */
export function runningUnheard(nodes: readonly Surveyed[], split: Overview['split']): readonly string[] {
  const unreached = statusesOf(nodes).flatMap(({ peers }) => peers.unreached)
  const shown = unreached.filter(({ runs }) => runs === true).map(({ node }) => node)
  return split && split.state !== 'side-lost' ? [...shown, ...split.running] : shown
}

/** First the nodes that nobody reaches, then one line for each group of nodes that lack the same links. */
export function unreachedLines(nodes: readonly Surveyed[], running: readonly string[]): readonly string[] {
  // LM7, ID8: such a node has no link, so the network is not at fault.
  const stopped = nodes.flatMap(({ node, answer }) =>
    answer?.health.reasons.some(({ code }) => code === 'disk-stopped' || code === 'revoked') ? node : [],
  )
  const telling = nodes.flatMap(({ node, answer }) => {
    const unreached = answer?.status.peers?.unreached?.filter((one) => !stopped.includes(one.node))
    return unreached === undefined || stopped.includes(node)
      ? []
      : [{ node, unreached: new Map(unreached.map((one) => [one.node as string, one.why])) }]
  })
  const isUnreached = ({ node }: Surveyed) => telling.some(({ unreached }) => unreached.has(node))
  const lost = nodes.filter(
    (one) => one.answer === null && one.linked === null && isUnreached(one) && !running.includes(one.node),
  )
  const groups = new Map<string, string[]>()
  for (const { node, unreached } of telling) {
    const others = nodes.filter((one) => unreached.has(one.node) && (!lost.includes(one) || unreached.get(one.node)))
    for (const [why, some] of Map.groupBy(others, (one) => unreached.get(one.node) ?? NO_CAUSE)) {
      const line = `no link with ${namesOf(some, nodes)}: ${why}`
      groups.set(line, [...(groups.get(line) ?? []), node])
    }
  }
  const ofLost = `No node that answers has a link with ${namesOf(lost, nodes)}: down, or cut off.`
  return [...(lost.length === 0 ? [] : [ofLost]), ...[...groups].map(([line, names]) => `${names.join(', ')}  ${line}`)]
}

/** `site x (c1-n1, c2-n1), c3-n2`: a site is named if `some` has all nodes that are or may be there. */
function namesOf(some: readonly Surveyed[], all: readonly Surveyed[]): string {
  const names = (nodes: readonly Surveyed[]) => nodes.map(({ node }) => node).join(', ')
  return [...Map.groupBy(some, ({ site }) => site)]
    .map(([site, there]) => {
      const isWhole = site !== null && all.every((one) => some.includes(one) || (one.site ?? site) !== site)
      return isWhole ? `site ${site} (${names(there)})` : names(there)
    })
    .join(', ')
}

/** RL7: a line for each relay that a node uses. */
export function relayLines(statuses: readonly NodeStatus[]): readonly string[] {
  const sessions = statuses.flatMap(({ node, links }) => links.relays.map((relay) => ({ node, ...relay })))
  const relayed = statuses.flatMap(({ node, links }) =>
    links.relayed.map((link) => ({ ...link, pair: [node, link.node].sort().join() })),
  )
  const count = (links: typeof relayed) => new Set(links.map(({ pair }) => pair)).size
  return [...Map.groupBy(sessions, ({ address }) => address)].map(([address, ofRelay]) => {
    const links = relayed.filter(({ relay }) => relay === address)
    const around = count(links.filter(({ aroundCut }) => aroundCut))
    const carries = `carries ${count(links)} ${count(links) === 1 ? 'link' : 'links'}${around === 0 ? '' : `, ${around} around a cut`}.`
    const problems = Map.groupBy(
      ofRelay.filter(({ problem }) => problem !== null),
      ({ problem }) => problem,
    )
    const lost = [...problems].map(
      ([why, some]) => `No session with ${some.map(({ node }) => node).join(', ')}: ${why}.`,
    )
    return [`Relay ${address} ${carries}`, ...lost].join(' ')
  })
}

/** None if no node has measured one. */
export function roundTripLines(statuses: readonly NodeStatus[]): readonly string[] {
  const ways = betweenSites(statuses.flatMap(({ site, roundTrips }) => (roundTrips ? [{ site, ...roundTrips }] : [])))
  const said = ways.map(({ from, to, ms }) => {
    const way = to === from ? `within ${from}` : `${from} to ${to ?? 'the control plane'}`
    return `${way} ${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`
  })
  return said.length === 0 ? [] : [`Round trips: ${said.join(', ')}.`]
}
