/** The conditions of the problems that concern more than one cluster. */

import type { ClusterId } from '../base/ids.ts'
import { quorum } from '../base/quorum.ts'
import type { HealthReason } from '../formats/health.ts'
import { controlPlaneSiteOf } from './control-plane-site.ts'
import { ARCHIVE_GAP, continuing } from './lost-log-remedies.ts'
import { hasLostLog, hasProcess, hasRunningMaster, nodesOf, unheardOf } from './node-state.ts'
import {
  alertWith,
  type ClusterFacts,
  hasAlert,
  knowsRegistry,
  type NodeFacts,
  type Overview,
  sitesOf,
  votersOf,
} from './overview.ts'
import type { Found, InNetwork } from './problem.ts'
import { mastersApart } from './split.ts'
import { names } from './steps.ts'
import { validatorOf } from './voting.ts'

export function byCause(overview: Overview, cause: HealthReason['cause']): Found | false {
  const reasonIn = (node: NodeFacts) => alertWith(node, cause)
  const telling = nodesOf(overview.clusters).filter(reasonIn)
  const nodes = names(telling)
  return nodes.length > 0 && { subject: nodes.join(', '), nodes, detail: `${nodes[0]}: ${reasonIn(telling[0]!)!.why}` }
}

/** Whether the control plane has said which nodes it hears. Nodes alone may see only their side of a cut. */
export function hasWholeView({ clusters, split, isSplitTold }: Overview): boolean {
  return isSplitTold === true || Boolean(split) || clusters.some(({ source }) => source === 'control-plane')
}

/** A cluster of which nothing is known may have a running node at any site, so nothing counts as lost then. */
function heardIn({ clusters }: Overview) {
  const all = clusters.some(({ source }) => source === 'nobody') ? [] : nodesOf(clusters)
  const [up, down] = [all.filter(hasProcess), all.filter((node) => !hasProcess(node))]
  return { up, down, sites: sitesOf(down).filter((site) => !sitesOf(up).includes(site)) }
}

export function nobodyHeard({ overview }: InNetwork): Found | boolean {
  const { up, down } = heardIn(overview)
  return overview.clusters.length === 0 || (up.length === 0 && down.length > 0 && { unheard: names(down) })
}

export function isAlone({ overview }: InNetwork): Found | false {
  const { up, down, sites } = heardIn(overview)
  const isOneSite = sites.length === 1 && sitesOf(down).length === 1
  const heard = overview.clusters.filter(({ nodes }) => nodes.some(hasProcess))
  // A voter that misses only observers is not the one that is cut off.
  const isOneMember = heard.length === 1 && votersOf(overview).some((facts) => facts !== heard[0])
  const is = isOneMember && !isOneSite && !hasWholeView(overview) && !unheardOf(down).isDown
  return is && { subject: names(up).join(', '), unheard: names(down) }
}

export function lostSites(place: InNetwork, withControlPlane: boolean): readonly Found[] {
  const { overview, hasControlPlane, lacksVotes } = place
  const { up, down, sites } = heardIn(overview)
  if (up.length === 0 || isAlone(place)) return []
  return sites
    .filter((site) => withControlPlane === (!hasControlPlane && site === controlPlaneSiteOf(overview)))
    .map((site) => ({ subject: site, broken: lacksVotes, ...unheardOf(down.filter((node) => node.site === site)) }))
}

/** While the chain moves, its certificates show who is wrong, and that node has an alert. */
export function differingResults({ overview: { chain, clusters } }: InNetwork): Found | false {
  const telling = clusters
    .flatMap(({ nodes }) => nodes)
    .filter(({ up, otherResults = [] }) => up && otherResults.length > 0)
  const groups = [...Map.groupBy(telling, ({ otherResults }) => otherResults!.toSorted().join(', '))]
  const [largest] = groups.sort(([, a], [, b]) => b.length - a.length)
  if (chain?.stands !== true || largest === undefined) return false
  const { otherResults: nodes = [], differsAt } = largest[1][0]!
  const detail = `block ${chain.height}${differsAt === undefined ? '' : `, first in transaction ${differsAt}`}`
  return { subject: `${names(largest[1]).join(', ')} ≠ ${largest[0]}`, nodes, detail }
}

export function unlinkedMasters({ overview, lacksVotes }: InNetwork): Found | false {
  const { pairs, cutOff } = mastersApart(overview)
  if (overview.split || pairs.length === 0 || cutOff !== null) return false
  const subject = pairs.map((pair) => names(pair).join(' ↔ ')).join(', ')
  return { subject, broken: lacksVotes, nodes: [...new Set(names(pairs.flat()))] }
}

/** Null: no control plane is missing. */
export function waitingForControlPlane(place: InNetwork): readonly ClusterId[] | null {
  const { overview, outcomes, hasControlPlane } = place
  if (hasControlPlane || overview.noControlPlane === true) return null
  const waiting = overview.clusters.filter((facts, at) =>
    knowsRegistry(facts)
      ? outcomes[at]!.reasons.includes('no-control-plane')
      : facts.arbiters === null && !hasRunningMaster(facts) && facts.nodes.some(({ up }) => up),
  )
  return waiting.map(({ cluster }) => cluster)
}

/** RC4: a cluster without a complete log recovers by the blocks of the others, unless these are too few to decide one. */
export function lacksLogs(overview: Overview): boolean {
  const voters = votersOf(overview)
  const lost = voters.filter(hasLostLog).length
  return lost > 0 && !validatorOf(overview) && voters.length - lost < quorum(voters.length)
}

export function lostLogs({ overview }: InNetwork): Found | false {
  if (!lacksLogs(overview)) return false
  const lost = votersOf(overview).filter(hasLostLog)
  const members = lost.map(({ cluster }) => cluster)
  const ofFolder = (node: NodeFacts) => alertWith(node, ...ARCHIVE_GAP) ?? alertWith(node, 'rolled-forward')
  const gaps = Map.groupBy(nodesOf(lost).filter(ofFolder), (node) => ofFolder(node)!.why)
  const detail = [...gaps].map(([why, gapped]) => `${names(gapped).join(', ')}: ${why}`).join('; ') || null
  return {
    subject: members.join(', '),
    ...continuing(members),
    nodes: names(lost.flatMap(({ nodes }) => nodes)),
    detail,
  }
}

/** Its recovery has not begun. Nodes that wait for something else, or have wrong results, have problems of their own. */
export function awaitsRecovery(facts: ClusterFacts): boolean {
  const hasOwnProblem = (node: NodeFacts) => node.waits !== undefined || hasAlert(node, 'differs-from-network')
  return hasLostLog(facts) && !facts.recovering && !facts.nodes.some(hasOwnProblem)
}
