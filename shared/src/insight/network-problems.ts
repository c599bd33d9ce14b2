/** The problems that concern more than one cluster. */

import type { NodeId } from '../base/ids.ts'
import { quorum } from '../base/quorum.ts'
import { type HealthReason } from '../formats/health.ts'
import type { ClusterOutcome } from './cluster-outcome.ts'
import { hasLostLog, hasProcess, hasRunningMaster, nodesOf, unheardOf } from './cluster-problems.ts'
import { controlPlaneSiteOf } from './control-plane-site.ts'
import { archiveGapOf } from './lost-log-remedies.ts'
import {
  type ClusterFacts,
  controlPlaneAnswers,
  hasAlert,
  knowsRegistry,
  type NodeFacts,
  type Overview,
  sitesOf,
  votersOf,
} from './overview.ts'
import { type Finding, problem } from './problem.ts'
import { mastersApart } from './split.ts'
import { validatorOf } from './voting.ts'

const OF_SPLIT = { continues: 'split', stalls: 'split-stalls', stops: 'split-stops' } as const

/** @param now of each cluster, without a further loss @param lacksVotes some voter does not vote */
export function networkProblems(
  overview: Overview,
  now: readonly ClusterOutcome[],
  lacksVotes: boolean,
): readonly Finding[] {
  const lost = ofLostLogs(overview)
  return [
    ...ofCause(overview, 'fork', 'forked'),
    ...(lost.some(({ code }) => code === 'logs-lost')
      ? []
      : ofCause(overview, 'archive-unexecuted', 'blocks-at-stake')),
    ...ofUnheard(overview, lacksVotes),
    ...ofResults(overview),
    ...ofLinks(overview, lacksVotes),
    ...ofControlPlane(overview, now),
    ...lost,
  ]
}

function ofCause(overview: Overview, cause: HealthReason['cause'], code: Finding['code']): readonly Finding[] {
  const reasonIn = ({ health }: NodeFacts) => health.find((one) => one.cause === cause)
  const telling = nodesOf(overview.clusters).filter(reasonIn)
  if (telling.length === 0) return []
  const nodes = names(telling)
  return [problem(code, null, nodes.join(', '), { nodes, detail: `${nodes[0]}: ${reasonIn(telling[0]!)!.why}` })]
}

/** Whether the control plane has said which nodes it hears. Nodes alone may see only their side of a cut. */
export function hasWholeView({ clusters, split, isSplitTold }: Overview): boolean {
  return isSplitTold === true || Boolean(split) || clusters.some(({ source }) => source === 'control-plane')
}

function ofUnheard(overview: Overview, broken: boolean): readonly Finding[] {
  const { network, clusters } = overview
  const all = nodesOf(clusters)
  const [up, down] = [all.filter(hasProcess), all.filter((node) => !hasProcess(node))]
  if (clusters.length === 0) return [problem('nobody-heard', null, network)]
  // A cluster of which nothing is known may have a running node at any site.
  if (down.length === 0 || clusters.some(({ source }) => source === 'nobody')) return []
  if (up.length === 0) return [problem('nobody-heard', null, network, { unheard: names(down) })]
  const sites = sitesOf(down).filter((site) => !sitesOf(up).includes(site))
  const isOneSite = sites.length === 1 && sitesOf(down).length === 1
  const heard = clusters.filter(({ nodes }) => nodes.some(hasProcess))
  // A voter that misses only observers is not the one that is cut off.
  const isOneMember = heard.length === 1 && votersOf(overview).some((facts) => facts !== heard[0])
  if (isOneMember && !isOneSite && !hasWholeView(overview) && !unheardOf(down).isDown) {
    return [problem('alone', null, names(up).join(', '), { unheard: names(down) })]
  }
  return sites.flatMap((site) => {
    const code =
      !controlPlaneAnswers(overview) && site === controlPlaneSiteOf(overview) ? 'control-site-down' : 'site-down'
    const unheard = down.filter((node) => node.site === site)
    // One silent node shows nothing about its site, and its own problem says more.
    if (code === 'site-down' && unheard.length === 1) return []
    return problem(code, null, site, { broken, ...unheardOf(unheard) })
  })
}

/** While the chain moves, its certificates show who is wrong, and that node has an alert. */
function ofResults({ chain, clusters }: Overview): readonly Finding[] {
  const telling = clusters
    .flatMap(({ nodes }) => nodes)
    .filter(({ up, otherResults = [] }) => up && otherResults.length > 0)
  const groups = [...Map.groupBy(telling, ({ otherResults }) => otherResults!.toSorted().join(', '))]
  const [largest] = groups.sort(([, a], [, b]) => b.length - a.length)
  if (chain?.stands !== true || largest === undefined) return []
  const { otherResults: nodes = [], differsAt } = largest[1][0]!
  const detail = `block ${chain.height}${differsAt === undefined ? '' : `, first in transaction ${differsAt}`}`
  return [problem('results-differ', null, `${names(largest[1]).join(', ')} ≠ ${largest[0]}`, { nodes, detail })]
}

function ofLinks(overview: Overview, lacksVotes: boolean): readonly Finding[] {
  const { split } = overview
  if (split?.state === 'side-lost') {
    const commands = split.clusters.map((cluster) => `baton recovery continue ${cluster}`)
    return [problem('side-lost', null, split.lost.join(', '), { commands, nodes: split.lost })]
  }
  if (split) return [problem(OF_SPLIT[split.state], null, split.sites.join(', '))]
  const { pairs, cutOff } = mastersApart(overview)
  if (pairs.length === 0 || cutOff !== null) return []
  const subject = pairs.map((pair) => names(pair).join(' ↔ ')).join(', ')
  return [problem('masters-unlinked', null, subject, { broken: lacksVotes, nodes: [...new Set(names(pairs.flat()))] })]
}

function ofControlPlane(overview: Overview, now: readonly ClusterOutcome[]): readonly Finding[] {
  const { network, clusters, noControlPlane } = overview
  if (controlPlaneAnswers(overview) || noControlPlane === true) return []
  const waiting = clusters.filter((facts, at) =>
    knowsRegistry(facts)
      ? now[at]!.reasons.includes('no-control-plane')
      : facts.arbiters === null && !hasRunningMaster(facts) && facts.nodes.some(({ up }) => up),
  )
  if (waiting.length === 0) return [problem('control-plane-down', null, network)]
  return [problem('control-plane-needed', null, waiting.map(({ cluster }) => cluster).join(', '))]
}

/** RC4: a cluster without a complete log recovers by the blocks of the others, unless these are too few to decide one. */
function ofLostLogs(overview: Overview): readonly Finding[] {
  const voters = votersOf(overview)
  const lost = voters.filter(hasLostLog)
  if (lost.length === 0 || validatorOf(overview)) return []
  if (voters.length - lost.length >= quorum(voters.length)) {
    const detail = 'no node of its sync set has a complete log'
    return lost.filter(awaitsRecovery).map(({ cluster }) => problem('recovering', cluster, cluster, { detail }))
  }
  const commands = lost.map(({ cluster }) => `baton recovery continue ${cluster}`)
  const nodes = names(lost.flatMap((facts) => facts.nodes))
  const ofFolder = (node: NodeFacts) => archiveGapOf(node) ?? node.health.find(({ cause }) => cause === 'rolled-forward')
  const gaps = Map.groupBy(nodesOf(lost).filter(ofFolder), (node) => ofFolder(node)!.why)
  const detail = [...gaps].map(([why, gapped]) => `${names(gapped).join(', ')}: ${why}`).join('; ') || null
  return [problem('logs-lost', null, lost.map(({ cluster }) => cluster).join(', '), { commands, nodes, detail })]
}

/** Its recovery has not begun. Nodes that wait for something else, or have wrong results, have problems of their own. */
export function awaitsRecovery(facts: ClusterFacts): boolean {
  const hasOwnProblem = (node: NodeFacts) => node.waits !== undefined || hasAlert(node, 'differs-from-network')
  return hasLostLog(facts) && !facts.recovering && !facts.nodes.some(hasOwnProblem)
}

function names(nodes: readonly NodeFacts[]): readonly NodeId[] {
  return nodes.map(({ node }) => node)
}
