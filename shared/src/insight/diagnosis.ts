/** DG2: what is wrong in a network, cause first, and what that means for the chain. Every view of an operator shows this. */

import type { ClusterId, SiteId } from '../base/ids.ts'
import { quorum } from '../base/quorum.ts'
import { type ClusterOutcome, NO_LOSS } from './cluster-outcome.ts'
import { findProblems, type Problem } from './find-problems.ts'
import { explainLoss } from './loss.ts'
import { hasWholeView } from './network-findings.ts'
import { hasLostLog, hasRunningMaster } from './node-state.ts'
import { type ClusterFacts, controlPlaneAnswers, type NodeFacts, type Overview, votersOf } from './overview.ts'
import { mastersApart } from './split.ts'
import { type Voting, validatorOf, votes } from './voting.ts'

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
  const lacksVotes = silent.length > 0 || chain === 'stands'
  const hasControlPlane = controlPlaneAnswers(overview)
  const problems = findProblems({ overview, chain, lacksVotes, outcomes: now, hasControlPlane, cutOff })
  // A node whose host has refused a connection does not vote elsewhere.
  const mayRun = ({ up, silence }: NodeFacts) => !up && silence !== 'refused'
  const unheard = voters.filter(({ nodes }) => nodes.length === 0 || nodes.some(mayRun))
  const hasPartialView = !hasWholeView(overview) && clusters.some(({ nodes }) => nodes.some(({ up }) => up))
  return {
    overview,
    chain,
    side: chain === 'moves' && split?.state === 'continues' ? split.side : [],
    mayMoveElsewhere: chain !== 'moves' && hasPartialView && unheard.length >= quorum(voters.length),
    silent: silent.map(({ cluster }) => cluster),
    hasEngine: clusters.some(({ nodes }) => nodes.some(({ engine }) => engine !== undefined)),
    problems,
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
