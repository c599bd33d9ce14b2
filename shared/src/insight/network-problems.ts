/** The problems that concern more than one cluster. */

import type { NodeId } from '../base/ids.ts'
import type { ClusterOutcome } from './cluster-outcome.ts'
import { hasRunningMaster, isRetired } from './cluster-problems.ts'
import { controlPlaneSiteOf } from './control-plane-site.ts'
import { knowsRegistry, type NodeFacts, type Overview, sitesOf } from './overview.ts'
import { type Problem, problem } from './problem.ts'
import { mastersApart } from './split.ts'
import { validatorOf } from './voting.ts'

const OF_SPLIT = { continues: 'split', stalls: 'split-stalls', stops: 'split-stops' } as const

/** @param now of each cluster, without a further loss @param lacksVotes some voter does not vote */
export function networkProblems(
  overview: Overview,
  now: readonly ClusterOutcome[],
  lacksVotes: boolean,
): readonly Problem[] {
  return [
    ...ofUnheard(overview, lacksVotes),
    ...ofResults(overview),
    ...ofLinks(overview, lacksVotes),
    ...ofControlPlane(overview, now),
  ]
}

/** Whether the control plane has said which nodes it hears. Nodes alone may see only their side of a cut. */
export function hasWholeView({ clusters, split, isSplitTold }: Overview): boolean {
  return isSplitTold === true || Boolean(split) || clusters.some(({ source }) => source === 'control-plane')
}

function ofUnheard(overview: Overview, broken: boolean): readonly Problem[] {
  const { network, clusters, controlPlaneUp } = overview
  const all = clusters.flatMap(({ nodes }) => nodes).filter((node) => !isRetired(node))
  const [up, down] = [all.filter(({ up }) => up), all.filter(({ up }) => !up)]
  // A cluster of which nothing is known may have a running node at any site.
  if (down.length === 0 || clusters.some(({ source }) => source === 'nobody')) return []
  if (up.length === 0) return [problem('nobody-heard', null, network, { unheard: names(down) })]
  const sites = sitesOf(down).filter((site) => !sitesOf(up).includes(site))
  const isOneSite = sites.length === 1 && sitesOf(down).length === 1
  const isOneMember = clusters.length > 1 && clusters.filter(({ nodes }) => nodes.some(({ up }) => up)).length === 1
  if (isOneMember && !isOneSite && !hasWholeView(overview)) {
    return [problem('alone', null, names(up).join(', '), { unheard: names(down) })]
  }
  return sites.flatMap((site) => {
    const code = !controlPlaneUp && site === controlPlaneSiteOf(overview) ? 'control-site-down' : 'site-down'
    const unheard = names(down.filter((node) => node.site === site))
    // Each host of a validator is a site of its own, and the problem of its node says more.
    if (code === 'site-down' && unheard.length === 1 && validatorOf(overview) !== null) return []
    return problem(code, null, site, { broken, unheard })
  })
}

/** While the chain moves, its certificates show who is wrong, and that node has an alert. */
function ofResults({ chain, clusters }: Overview): readonly Problem[] {
  const telling = clusters
    .flatMap(({ nodes }) => nodes)
    .filter(({ up, otherResults = [] }) => up && otherResults.length > 0)
  const groups = [...Map.groupBy(telling, ({ otherResults }) => otherResults!.toSorted().join(', '))]
  const [largest] = groups.sort(([, a], [, b]) => b.length - a.length)
  if (chain?.stands !== true || largest === undefined) return []
  return [problem('results-differ', null, `${names(largest[1]).join(', ')} ≠ ${largest[0]}`)]
}

function ofLinks(overview: Overview, lacksVotes: boolean): readonly Problem[] {
  const { split } = overview
  if (split?.state === 'side-lost') {
    const commands = split.clusters.map((cluster) => `baton recovery continue ${cluster}`)
    return [problem('side-lost', null, split.lost.join(', '), { commands })]
  }
  if (split) return [problem(OF_SPLIT[split.state], null, split.sites.join(', '))]
  const { pairs, cutOff } = mastersApart(overview)
  if (pairs.length === 0 || cutOff !== null) return []
  const subject = pairs.map((pair) => names(pair).join(' ↔ ')).join(', ')
  return [problem('masters-unlinked', null, subject, { broken: lacksVotes })]
}

function ofControlPlane(overview: Overview, now: readonly ClusterOutcome[]): readonly Problem[] {
  const { network, clusters, controlPlaneUp, noControlPlane } = overview
  if (controlPlaneUp || noControlPlane === true) return []
  const waiting = clusters.filter((facts, at) =>
    knowsRegistry(facts)
      ? now[at]!.reasons.includes('no-control-plane')
      : facts.arbiters === null && !hasRunningMaster(facts) && facts.nodes.some(({ up }) => up),
  )
  if (waiting.length === 0) return [problem('control-plane-down', null, network)]
  return [problem('control-plane-needed', null, waiting.map(({ cluster }) => cluster).join(', '))]
}

function names(nodes: readonly NodeFacts[]): readonly NodeId[] {
  return nodes.map(({ node }) => node)
}
