/**
 * What a network does when it loses sites, hosts, links or the control plane now. The times are those of the policy for hosts that fall silent: a
 * process that dies on a running host is noticed at once.
 */

import type { SiteId } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import { quorum } from '../base/quorum.ts'
import { FOLLOWER_REPORT_MS } from '../core/mastership/election/reporting.ts'
import { bestSide, type Voter } from '../core/mastership/placement/sides.ts'
import { linkSilenceMs } from '../formats/genesis/waits.ts'
import {
  type ClusterOutcome,
  clusterOutcome,
  isLeft,
  type Loss,
  stayLinked,
  stopped,
  unknown,
} from './cluster-outcome.ts'
import { controlPlaneSiteOf } from './control-plane-site.ts'
import {
  type ClusterFacts,
  knowsRegistry,
  type NodeFacts,
  type Overview,
  reachEachOther,
  sitesOf,
  votersOf,
} from './overview.ts'

export interface LossExplanation {
  readonly clusters: readonly ClusterOutcome[]
  /** Clusters that are known to vote: right after the loss, and when all switches and recoveries have ended. */
  readonly votes: { readonly total: number; readonly needed: number; readonly atOnce: number; readonly after: number }
  readonly chain: 'continues' | 'stalls' | 'stops' | 'unknown'
  /** Until enough clusters vote again. */
  readonly stallMs: number | null
  /** The sites of the masters that vote in the end. Empty unless the chain goes on. */
  readonly side: readonly SiteId[]
  /** `chain` is unknown, because nobody has said where the control plane runs. */
  readonly needsControlPlaneSite?: true
}

/** If it is unknown where the control plane runs, the answer has only what holds wherever it runs. */
export function explainLoss(overview: Overview, loss: Loss): LossExplanation {
  const known = controlPlaneSiteOf(overview)
  const places = known === null ? [undefined, ...new Set([...loss.sites, ...loss.cut])] : [known]
  return places
    .map((site) => explainWith({ ...overview, controlPlaneSite: site as SiteId | undefined }, loss))
    .reduce(common)
}

function common(a: LossExplanation, b: LossExplanation): LossExplanation {
  const clusters = a.clusters.map((one, at) => {
    const other = b.clusters[at]!
    if (one.outcome !== other.outcome || one.master !== other.master) return unknown(one.cluster)
    return (other.silentMs ?? 0) > (one.silentMs ?? 0) ? other : one
  })
  const least = (count: 'atOnce' | 'after') => Math.min(a.votes[count], b.votes[count])
  const votes = { ...a.votes, atOnce: least('atOnce'), after: least('after') }
  if (a.needsControlPlaneSite || (a.chain !== b.chain && (a.stallMs === null || b.stallMs === null))) {
    return { clusters, votes, chain: 'unknown', stallMs: null, side: [], needsControlPlaneSite: true }
  }
  const { chain, stallMs } = (b.stallMs ?? 0) > (a.stallMs ?? 0) ? b : a
  return { clusters, votes, chain, stallMs, side: a.side.join() === b.side.join() ? a.side : [] }
}

/** MB60: an observer has an outcome of its own, which does not affect the chain. */
function explainWith(overview: Overview, loss: Loss): LossExplanation {
  const ofVoters = explainVotes({ ...overview, clusters: votersOf(overview) }, loss)
  const clusters = overview.clusters.map(
    (facts) =>
      ofVoters.clusters.find(({ cluster }) => cluster === facts.cluster) ?? clusterOutcome(overview, facts, loss),
  )
  return { ...ofVoters, clusters }
}

function explainVotes(overview: Overview, loss: Loss): LossExplanation {
  const each = withFallbacks(acrossCuts(overview, loss))
  const needed = quorum(each.length)
  // RC1: a recovery ends only if the other clusters have a quorum, so it cannot end a stall.
  const returns = each.flatMap(({ outcome, silentMs }) => (outcome === 'recovers' ? [] : (silentMs ?? [])))
  const expectedMs = returns.sort((a, b) => a - b)[needed - 1] ?? null
  // If the chain has stalled although enough clusters seem to vote, the facts lack the cause.
  const stallMs = expectedMs === 0 && overview.chain?.stands === true ? null : expectedMs
  const stops = returns.length + each.filter(({ outcome }) => outcome === 'unknown').length < needed
  const clusters = each.map((one) =>
    stops && (one.outcome === 'recovers' || one.outcome === 'falls-back')
      ? stopped(one.cluster, ['recovery-needs-chain'])
      : one,
  )
  const atOnce = clusters.filter(({ outcome }) => outcome === 'unaffected').length
  const after = clusters.filter(({ silentMs }) => silentMs !== null).length
  const chain = stops ? 'stops' : stallMs === null ? 'unknown' : stallMs === 0 ? 'continues' : 'stalls'
  const masters = overview.clusters.flatMap(({ nodes }, at) =>
    nodes.filter(({ node }) => node === clusters[at]!.master),
  )
  const side = stallMs === null ? [] : sitesOf(masters)
  return { clusters, votes: { total: clusters.length, needed, atOnce, after }, chain, stallMs, side }
}

/** RC3: if too few clusters vote for a recovery to end by height, those with a log at hand go on with it. */
function withFallbacks(each: readonly ClusterOutcome[]): readonly ClusterOutcome[] {
  const voting = each.filter(({ outcome }) => outcome !== 'recovers' && outcome !== 'stops')
  if (voting.length >= quorum(each.length)) return each
  return each.map(({ fallbackMs, ...one }) =>
    fallbackMs === undefined ? one : { ...one, outcome: 'falls-back', silentMs: fallbackMs },
  )
}

/** The outcome of each cluster. If masters do not reach each other, only those vote that are on the side which the directory will choose (SP2). */
function acrossCuts(overview: Overview, loss: Loss): readonly ClusterOutcome[] {
  const clusters = overview.clusters.map((facts) => {
    const alone = clusterOutcome(overview, facts, loss)
    const left = facts.nodes.filter((node) => isLeft(node, loss))
    const master = left.find(({ node }) => node === alone.master) ?? left.find(({ role }) => role === 'master')
    return { facts, alone, master }
  })
  const masters = clusters.flatMap(({ master }) => master ?? [])
  if (masters.every((a) => masters.every((b) => stayLinked(a, b, loss)))) return clusters.map(({ alone }) => alone)

  const needed = quorum(clusters.length)
  const isStranded = (master: NodeFacts) => masters.filter((other) => stayLinked(master, other, loss)).length < needed
  const able = clusters.flatMap(({ facts, alone, master }) => {
    if (master === undefined || alone.outcome === 'recovers') return []
    // The directory knows the sites of a cluster, and its standbys, only from an authority that tells it of a cut.
    const isTold = isStranded(master) && facts.arbiters === null && facts.frozen === null && master.links !== undefined
    const nodes = [
      ...(alone.master === null ? [] : [master]),
      ...(isTold ? heirsOf(overview, facts, master, loss) : []),
    ]
    return nodes.map((one) => ({
      one,
      cluster: facts.cluster,
      site: isTold ? one.site : null,
      isMaster: one === master,
    }))
  })
  const voters = able.map(({ one, ...voter }): Voter => {
    const links = able.filter((other) => stayLinked(one, other.one, loss)).map((other) => other.one.node)
    return { ...voter, node: one.node, links }
  })
  // FL2: without a side, the masters pass the votes on from link to link. One that cannot vote does that too.
  const steady = clusters.flatMap(({ alone, master }) => (alone.outcome === 'unaffected' ? master! : []))
  const groups = steady.map((first) => {
    const reached = new Set([first])
    for (const one of reached) for (const other of masters) if (stayLinked(one, other, loss)) reached.add(other)
    return steady.filter((one) => reached.has(one))
  })
  const side =
    bestSide(voters, needed, overview.preferredSite ?? null) ?? groups.find(({ length }) => length >= needed) ?? null
  const isKnown = side !== null || overview.clusters.every(knowsRegistry)
  const onSide = able.filter(({ one }) => side?.some(({ node }) => node === one.node))
  const isNew = masters.some((a) => masters.some((b) => reachEachOther(a, b) && !stayLinked(a, b, loss)))
  // New cuts must first close their links. Beside the directory's wait, the reports take time.
  const choiceMs = ({ policy }: ClusterFacts) =>
    (isNew ? linkSilenceMs(overview) : 0) + LIMITS.splitWaitMs + Math.max(FOLLOWER_REPORT_MS, policy.masterTtlMs / 2)

  return clusters.map(({ facts, alone, master }): ClusterOutcome => {
    const { cluster } = facts
    const chosen = onSide.find((voter) => voter.cluster === cluster)
    if (chosen?.isMaster === false) {
      return { cluster, outcome: 'moves', master: chosen.one.node, silentMs: choiceMs(facts), reasons: [] }
    }
    if (master === undefined || alone.master === null) return alone
    // SP1: a stranded master keeps its standby until the others have moved.
    const keeps = alone.outcome === 'drops-standby' && isStranded(master)
    if (chosen !== undefined) return keeps ? { ...alone, silentMs: choiceMs(facts) } : alone
    if (alone.outcome === 'recovers' && onSide.every(({ one }) => stayLinked(master, one, loss))) return alone
    if (!isKnown || !knowsRegistry(facts)) return unknown(cluster)
    return stopped(cluster, [side === null ? 'no-side' : 'cut-off'])
  })
}

/** The standbys that could take over with the nodes on their side. One at a third site may reach both sides of the cut. */
function heirsOf(overview: Overview, facts: ClusterFacts, master: NodeFacts, loss: Loss): readonly NodeFacts[] {
  return facts.nodes.filter((heir) => {
    if (heir.role !== 'standby' || heir.links === undefined) return false
    const beyond = facts.nodes.filter((other) => !stayLinked(heir, other, loss)).map(({ node }) => node)
    const there = clusterOutcome(overview, facts, { ...loss, nodes: [...loss.nodes, master.node, ...beyond] })
    return there.outcome === 'fails-over' && there.master === heir.node
  })
}
