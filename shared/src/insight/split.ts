/** Whether a network is split, and what that means for the chain. Needs an overview with the links of all nodes. */

import type { SiteId } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import type { LostSide, Split } from '../wire/split.ts'
import { NO_LOSS, type StopReason } from './cluster-outcome.ts'
import { explainLoss, type LossExplanation } from './loss.ts'
import { runsRevoked } from './node-state.ts'
import { type NodeFacts, type Overview, reachEachOther, sitesOf, votersOf } from './overview.ts'

export function splitOf(overview: Overview): Split | null {
  const now = explainLoss(overview, NO_LOSS)
  const running = overview.clusters.flatMap(({ nodes }) => nodes.filter(({ up }) => up))
  const lost = now.chain === 'stops' ? lostSide(overview, now, running) : null
  if (lost !== null) return lost
  const parted = partedSites(running.filter((node) => !runsRevoked(node)))
  const isCut = now.clusters.some(({ outcome, reasons }) => outcome === 'moves' || reasons.includes('no-side'))
  const { pairs, cutOff } = mastersApart(overview)
  // One host, or one link, is no split.
  const isLocal = cutOff !== null || pairs.length === 1
  // A master that has just died counts as running for some seconds, but names no links.
  const isOneSided = pairs.length > 0 && pairs.every((pair) => pair.some(({ links }) => links === undefined))
  if (parted.length === 0 && (!isCut || isOneSided || isLocal || now.chain === 'continues')) return null
  return {
    state: now.chain === 'unknown' ? 'stalls' : now.chain,
    sites: parted.length > 0 ? parted : sitesOf(running.filter(({ role }) => role === 'master')),
    side: now.side,
    running: running.map(({ node }) => node),
  }
}

export interface MastersApart {
  /** Running masters of voters that have no link with each other. */
  readonly pairs: readonly (readonly [NodeFacts, NodeFacts])[]
  /** The one master that all of several pairs have. */
  readonly cutOff: NodeFacts | null
}

export function mastersApart(overview: Overview): MastersApart {
  const masters = votersOf(overview).flatMap(({ nodes }) => nodes.filter(({ role, up }) => role === 'master' && up))
  const pairs = masters.flatMap((a, at) =>
    masters.slice(at + 1).flatMap((b) => (reachEachOther(a, b) ? [] : [[a, b] as const])),
  )
  const inAll = masters.find((master) => pairs.every((pair) => pair.includes(master)))
  return { pairs, cutOff: pairs.length > 1 ? (inAll ?? null) : null }
}

/** The sites that have no link with another site. Only nodes count that tell their links now: a site that is silent is lost, not parted. */
function partedSites(running: readonly NodeFacts[]): readonly SiteId[] {
  const telling = running.filter(({ links, isLinking }) => links !== undefined && !isLinking)
  const sites = [...Map.groupBy(telling, ({ site }) => site).values()]
  const isParted = (here: readonly NodeFacts[]) =>
    sites.some((there) => !here.some((a) => there.some((b) => reachEachOther(a, b))))
  return sitesOf(sites.filter(isParted).flat())
}

/** The obstacles that an operator overrules with `baton recovery continue`. */
const OVERRULED: readonly StopReason[] = ['recovery-needs-chain', 'needs-fencing']

/** Null while any of the lost nodes shows a sign of life, and if the clusters that could continue without them are too few. */
function lostSide(overview: Overview, now: LossExplanation, running: readonly NodeFacts[]): LostSide | null {
  const stuck = overview.clusters.filter(({ observer }, at) => {
    const { reasons } = now.clusters[at]!
    return observer !== true && reasons.length > 0 && reasons.every((reason) => OVERRULED.includes(reason))
  })
  // The sync set that a recovering cluster has lost is no longer in its registry view.
  const lost = stuck.flatMap(({ nodes, recovering }) =>
    nodes.filter(({ role, up }) => (recovering ? !up : role !== 'ordinary')),
  )
  const isGone = (node: NodeFacts) =>
    !node.up && (node.unheardMs ?? 0) >= LIMITS.lostAfterMs && !running.some(({ links }) => mayReach(links, node))
  if (lost.length === 0 || !lost.every(isGone) || now.votes.after + stuck.length < now.votes.needed) return null
  const clusters = stuck.map(({ cluster }) => cluster)
  return { state: 'side-lost', sites: sitesOf(lost), clusters, lost: lost.map(({ node }) => node) }
}

/** A node that names no links reaches every master, or has not said whether it does. */
function mayReach(links: NodeFacts['links'], { node, role }: NodeFacts): boolean {
  return links?.includes(node) ?? role === 'master'
}
