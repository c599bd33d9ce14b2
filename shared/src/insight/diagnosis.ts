/** DG2: what is wrong in a network, cause first, and what that means for the chain. Every view of an operator shows this. */

import type { ClusterId, NodeId, SiteId } from '../base/ids.ts'
import { quorum } from '../base/quorum.ts'
import { hasTrait } from './alerts.ts'
import { type ClusterOutcome, NO_LOSS } from './cluster-outcome.ts'
import { clusterProblems, hasLostLog, hasRunningMaster, nodesOf } from './cluster-problems.ts'
import { explainLoss } from './loss.ts'
import { hasWholeView, networkProblems } from './network-problems.ts'
import { type ClusterFacts, controlPlaneAnswers, hasAlert, type Overview, votersOf } from './overview.ts'
import { causeFirst, type Finding, type Problem, problem } from './problem.ts'
import { advise } from './remedies.ts'
import { mastersApart } from './split.ts'
import { type Voting, validatorOf, votes } from './voting.ts'
import { isWarning } from './well.ts'

export interface Diagnosis {
  /** Of Baton's own chain, or with `validator` of that validator's chain. It `moves` only if a node says so, and enough masters can vote. */
  readonly chain: 'moves' | 'stands' | 'unknown'
  /** In a split: where the chain moves. */
  readonly side: readonly SiteId[]
  /** The nodes that are not heard are enough for a chain, and the control plane has not said whether they run. */
  readonly mayMoveElsewhere: boolean
  /** The voters that are known not to vote now. */
  readonly silent: readonly ClusterId[]
  /** A cluster has an engine, with a chain of its own. */
  readonly hasEngine: boolean
  /** SG10: only in a network that exists for one validator. Nothing else here is then about Baton's own chain. */
  readonly validator?: 'votes' | 'absent' | 'unknown'
  /** The first one is the cause. Without any, all is well only if the chain moves. */
  readonly problems: readonly Problem[]
  /** What they were found in. */
  readonly overview: Overview
}

export function diagnose(overview: Overview): Diagnosis {
  const found = diagnoseNetwork(overview)
  const voting = validatorOf(overview)
  return voting === null ? found : ofValidator(found, overview.clusters[0]!.cluster, voting)
}

/** DG5: the chain moves, and nothing is left to do or to wait for. */
export function isWell({ chain, validator = 'votes', problems }: Diagnosis): boolean {
  return chain === 'moves' && validator === 'votes' && problems.every(({ plan }) => plan.steps.length === 0)
}

/**
 * DG4: a problem that would end by itself may be held up by a fault that will not, in its own cluster or, while the chain has stalled or the problem costs no vote, in any.
 * That fault goes before it. So does what a silent node has shown, before the problems that only say that the node is not heard.
 */
function rootsFirst(problems: readonly Problem[], moves: boolean): readonly Problem[] {
  const needsOperator = ({ plan }: Problem) => plan.steps.some(({ kind }) => kind !== 'wait')
  const explains = (root: Problem, effect: Problem) => {
    if (isSeenOnHost(root) && concerns(effect, root.nodes[0]!) && !effect.code.startsWith('control-plane')) return true
    if (!needsOperator(root) || needsOperator(effect) || root.repeats || root.code === 'no-failover') return false
    if (isWarning(root) && !hasTrait(root.alert ?? '', 'holds-up')) return false
    // A wait that costs no vote need not keep an operator from the fault of another member.
    return !moves || !effect.broken || root.cluster === null || root.cluster === effect.cluster
  }
  const [met, ordered] = [new Set<Problem>(), [] as Problem[]]
  // A root can have a root of its own.
  const place = (effect: Problem) => {
    if (met.has(effect)) return
    met.add(effect)
    for (const root of problems) if (explains(root, effect) && !explains(effect, root)) place(root)
    ordered.push(effect)
  }
  for (const one of problems) place(one)
  return ordered.sort((a, b) => Number(a.plan.steps.length === 0) - Number(b.plan.steps.length === 0))
}

/** A remedy may also need a node of another cluster. */
function concerns({ nodes, plan }: Problem, node: NodeId): boolean {
  return (
    nodes.includes(node) ||
    [...plan.steps, ...plan.otherwise].some((step) => step.kind === 'act' && step.on.includes(node))
  )
}

/** Why a node has no links, as the node or its host has shown. */
function isSeenOnHost({ code, alert }: Finding): boolean {
  return code === 'node-cannot-start' || code === 'node-hangs' || alert === 'disk-stopped'
}

/** LM7: a node that has stopped for its disk opens no connection. If only such nodes answer, nothing is known of the others or of the control plane. */
function isBlind(overview: Overview): boolean {
  const heard = nodesOf(overview.clusters).filter(({ up }) => up)
  return !hasWholeView(overview) && heard.length > 0 && heard.every((node) => hasAlert(node, 'disk-stopped'))
}

function ofValidator({ problems, overview }: Diagnosis, cluster: ClusterId, voting: Voting): Diagnosis {
  const validator = votes(voting) ? 'votes' : voting.state === 'unknown' ? 'unknown' : 'absent'
  return {
    chain: voting.chain === null ? 'unknown' : voting.chain.stalled ? 'stands' : 'moves',
    side: [],
    mayMoveElsewhere: false,
    silent: validator === 'absent' ? [cluster] : [],
    hasEngine: true,
    overview,
    validator,
    problems: problems
      // The master describes a recovery only if that waits for an operator.
      .filter(({ code, detail }) => code !== 'chain-stands' && (code !== 'recovering' || detail !== null))
      .map((one) => (one.remedy === 'recovering' ? { ...one, remedy: 'validator-recovering' } : one)),
  }
}

function diagnoseNetwork(overview: Overview): Diagnosis {
  const { clusters, split } = overview
  const now = explainLoss(overview, NO_LOSS).clusters
  const { cutOff } = mastersApart(overview)
  const voters = votersOf(overview)
  const silent = clusters.filter(
    (facts, at) =>
      voters.includes(facts) && (cannotVote(facts, now[at]!) || cutOff?.node === (facts.master?.node ?? '')),
  )
  const able = voters.filter((facts) => facts.source !== 'nobody' && !silent.includes(facts))
  const chain = chainOf(overview, able.length >= quorum(voters.length))
  const network = { chainMoves: chain === 'moves', controlPlaneAnswers: controlPlaneAnswers(overview) }
  const all = [
    ...networkProblems(overview, now, silent.length > 0 || chain === 'stands'),
    ...clusters.flatMap((facts, at) => clusterProblems(overview, facts, now[at]!, network)),
    ...(chain === 'stands' && (split?.state ?? 'continues') === 'continues'
      ? [problem('chain-stands', null, overview.network)]
      : []),
  ]
  const found = isBlind(overview) ? all.filter(isSeenOnHost) : all
  const unheard = voters.filter(({ nodes }) => nodes.some(({ up }) => !up))
  const hasPartialView = !hasWholeView(overview) && clusters.some(({ nodes }) => nodes.some(({ up }) => up))
  const isAlone = found.some(({ code }) => code === 'alone')
  return {
    overview,
    chain,
    side: chain === 'moves' && split?.state === 'continues' ? split.side : [],
    mayMoveElsewhere: chain !== 'moves' && hasPartialView && (isAlone || unheard.length >= quorum(voters.length)),
    silent: silent.map(({ cluster }) => cluster),
    hasEngine: clusters.some(({ nodes }) => nodes.some(({ engine }) => engine !== undefined)),
    problems: rootsFirst(
      withRepeats(found.sort(causeFirst), clusters).map((one) => advise(one, overview, now)),
      chain === 'moves',
    ),
  }
}

/** An idle chain shows a stall only when a block is due. Until then, too few votes make it unknown. */
function chainOf({ chain, split }: Overview, hasQuorum: boolean): Diagnosis['chain'] {
  if (chain?.stands === true || (split?.state ?? 'continues') !== 'continues') return 'stands'
  if (split) return 'moves'
  return hasQuorum && typeof chain?.lastBlockMsAgo === 'number' ? 'moves' : 'unknown'
}

/** Alerts with which a master says that it completes no vote. */
const VOTELESS = ['stalled', 'no-quorum', 'cut-off', 'recovering', 'returning']

function cannotVote(facts: ClusterFacts, { outcome }: ClusterOutcome): boolean {
  if (facts.source === 'nobody') return false
  if (!hasRunningMaster(facts) || hasLostLog(facts) || facts.recovering || outcome === 'stops' || outcome === 'moves')
    return true
  return facts.nodes.some(({ role, health }) => role === 'master' && health.some(({ code }) => VOTELESS.includes(code)))
}

/** A lost master keeps its own line while its cluster has a running node, because its remedy says why that node does not take over. */
function withRepeats(problems: readonly Finding[], clusters: readonly ClusterFacts[]): readonly Finding[] {
  const said = new Set<string>()
  return problems.map((one) => {
    const nodes = clusters.find(({ cluster }) => cluster === one.cluster)?.nodes ?? []
    const isOfWhole =
      ['member-down', 'master-down', 'no-master', 'master-unknown'].includes(one.code) && nodes.length > 0
    const repeats =
      one.code === 'node-down' ? said.has(one.subject) : isOfWhole && nodes.every(({ node }) => said.has(node))
    for (const node of one.unheard ?? []) said.add(node)
    return repeats ? { ...one, repeats } : one
  })
}
