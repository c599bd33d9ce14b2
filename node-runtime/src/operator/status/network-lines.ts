/** The lines of `baton status` that concern the whole network. */

import { isoDate } from '@baton/shared/base/iso-date'
import { span } from '@baton/shared/core/mastership/registry/operators/explain'
import { describeLag, describePolicy } from '@baton/shared/formats/genesis/cluster-policy'
import { NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { controlPlaneSiteOf, describePlace, HOW_TO_SAY_THE_SITE } from '@baton/shared/insight/control-plane-site'
import type { Diagnosis } from '@baton/shared/insight/diagnosis'
import { effectText } from '@baton/shared/insight/diagnosis-sentences'
import { DIAGNOSIS_TEXTS } from '@baton/shared/insight/diagnosis-texts'
import { explainLoss } from '@baton/shared/insight/loss'
import type { Overview } from '@baton/shared/insight/overview'
import { sitesOf } from '@baton/shared/insight/overview'
import { type Voting, validatorOf, votes, votingIn } from '@baton/shared/insight/voting'
import { votingLine } from '@baton/shared/insight/voting-lines'
import type { LostSide, Split } from '@baton/shared/wire/split'
import { splitSchema } from '@baton/shared/wire/split-schema'
import { type MemberTally, shareOfVotes } from '../../api/availability.ts'
import type { ChainProgress, NodeStatus } from '../../api/node-service.ts'
import type { Answer } from './ask-node.ts'
import { problemsOf } from './render.ts'
import type { Surveyed } from './survey.ts'

interface Progress<Stands> {
  readonly lastBlockMsAgo: number | null
  readonly stands: Stands | null
}

interface Chain<Stands = NonNullable<ChainProgress['stands']>> extends Progress<Stands> {
  /** The highest height of all nodes that answer. */
  readonly height: number
}

/**
 * Whether the chain moves, from the answers of several nodes.
 * Only nodes at the highest height can tell. The masters among them notice first that a block is late, and see who does not vote. One master alone may
 * be cut off, so the others decide.
 *
 * @returns null when no node answers
 */
export function chainOf<Stands extends { readonly missing: readonly unknown[] }>(
  statuses: readonly { readonly role: string; readonly height: number; readonly chain?: Progress<Stands> }[],
): Chain<Stands> | null {
  const height = Math.max(...statuses.map((status) => status.height))
  const top = statuses.filter((status) => status.height === height && status.chain !== undefined)
  const masters = top.filter(({ role }) => role === 'master')
  const telling = (masters.length === 0 ? top : masters).map(({ chain }) => chain!)
  if (telling.length === 0) return null
  const ages = telling.flatMap(({ lastBlockMsAgo }) => lastBlockMsAgo ?? [])
  const lastBlockMsAgo = ages.length === 0 ? null : Math.max(0, Math.min(...ages))
  const stalled = telling.map(({ stands }) => stands).filter((stands) => stands !== null)
  // The one that misses the fewest members sees most.
  const [best] = stalled.sort((a, b) => a.missing.length - b.missing.length)
  return { height, lastBlockMsAgo, stands: best === undefined || stalled.length * 2 < telling.length ? null : best }
}

/** What the diagnosis says of the chain, with the figures that the nodes have. */
export function chainLine(found: Diagnosis, chain: Chain | null, now: number): string {
  const said = effectText(found, DIAGNOSIS_TEXTS).slice(0, -1)
  if (found.chain === 'stands') {
    const { height, stands = null } = chain ?? {}
    const figures =
      stands && ` since ${timeOf(stands.since, now)} (${age(now - stands.since)}) at height ${height}: ${stands.why}`
    return `${said.toUpperCase()}${figures ?? ''}.`
  }
  if (chain === null || found.side.length > 0) return `${said}.`
  const { height, lastBlockMsAgo } = chain
  if (lastBlockMsAgo === null) return `${found.hasEngine ? 'Baton’s own' : 'The'} chain has no block yet.`
  return `${said}: height ${height}, last block ${age(lastBlockMsAgo)} ago.`
}

/** DG1. None for a network at one site. */
export function controlPlaneLines(overview: Overview): readonly string[] {
  const site = controlPlaneSiteOf(overview)
  const sites = sitesOf(overview.clusters.flatMap(({ nodes }) => nodes))
  if (overview.noControlPlane === true || sites.length < 2) return []
  if (site === null) {
    const how = overview.controlPlaneUp ? ` ${HOW_TO_SAY_THE_SITE}` : ''
    return [`It is unknown where the control plane runs.${how}`]
  }
  if (!overview.controlPlaneUp) return []
  const isFatal = sites.includes(site) && explainLoss(overview, { ...NO_LOSS, sites: [site] }).chain === 'stops'
  const stopped = validatorOf(overview) === null ? 'the chain' : 'the votes of the validator'
  return [
    `The control plane runs ${describePlace(site)}.${isFatal ? ` The loss of that site would stop ${stopped}.` : ''}`,
  ]
}

/** A cluster whose nodes are all at one site has no choice, and `baton network check` says what that risks. */
export function oneSiteLines({ clusters }: Overview): readonly string[] {
  return clusters.flatMap(({ cluster, nodes }) => {
    const syncSet = nodes.filter(({ role }) => role === 'master' || role === 'standby')
    const [site, other] = sitesOf(syncSet)
    if (
      syncSet.length < 2 ||
      syncSet.some((one) => one.site === null) ||
      other !== undefined ||
      sitesOf(nodes).length < 2
    )
      return []
    return `Master and standby of ${cluster} are both at site ${site}, so the loss of that site would need a recovery.`
  })
}

const DAY_MS = 86_400_000

function timeOf(at: number, now: number): string {
  const [day, time] = isoDate(at).split(/[T.]/)
  return now - at < DAY_MS ? `${time} UTC` : `${day} ${time} UTC`
}

function age(ms: number): string {
  if (ms < 10_000) return `${(Math.max(0, ms) / 1_000).toFixed(1)} s`
  if (ms < 180_000) return `${Math.round(ms / 1_000)} s`
  if (ms < 3 * 3_600_000) return `${Math.round(ms / 60_000)} min`
  return ms < 3 * DAY_MS ? `${Math.round(ms / 3_600_000)} h` : `${Math.round(ms / DAY_MS)} days`
}

type Seen = Pick<Surveyed, 'node' | 'answer' | 'linked'>

/**
 * What the control plane has told the nodes about a split.
 * Nodes ask at different times. Those without a quorum ask most often, so their word counts first, and of it the least alarming.
 */
export function splitIn(nodes: readonly Seen[]): Split | null {
  const told = nodes.flatMap(({ answer }) => {
    const { success, data } = splitSchema.nullable().safeParse(answer?.status.split)
    return success ? [{ split: data, isFresh: !has(answer!, ['split']) }] : []
  })
  const fresh = told.filter(({ isFresh }) => isFresh)
  const splits = (fresh.some(({ split }) => split !== null) ? fresh : told).map(({ split }) => split)
  for (const state of ['continues', 'stalls', 'stops']) {
    const found = splits.find((split) => split?.state === state)
    if (found) return found
  }
  const [first] = splits
  return first?.state === 'side-lost' && !splits.includes(null) && isSilent(first, nodes) ? first : null
}

/** This host may reach nodes that the control plane does not: lost ones, or one that still reaches a quorum. */
function isSilent({ lost }: LostSide, nodes: readonly Seen[]): boolean {
  return nodes.every(({ node, answer, linked }) =>
    lost.some((one) => one === node)
      ? answer === null && linked === null
      : answer === null || has(answer, ['side-lost', 'no-quorum', 'revoked']),
  )
}

function has({ health }: Answer, codes: readonly string[]): boolean {
  return problemsOf(health).some(({ code }) => codes.includes(code))
}

/** By cluster. */
type Votings = Readonly<Record<string, Voting>>

/** SG8: whether the clusters with an engine vote in its chain. */
export function votingsIn({ clusters }: Overview): Votings {
  return Object.fromEntries(clusters.map((facts) => [facts.cluster, votingIn(facts)]).filter(([, voting]) => voting))
}

export function votingLines(votings: Votings): readonly string[] {
  return Object.keys(votings)
    .sort()
    .map((cluster) => votingLine(cluster, votings[cluster]!))
}

/** The clusters of these nodes that do not vote, or may not. */
export function absentOf(votings: Votings, nodes: readonly { readonly cluster: string }[]): readonly string[] {
  return Object.keys(votings).filter((name) => !votes(votings[name]!) && nodes.some(({ cluster }) => cluster === name))
}

/** PO6: the policy of each cluster whose owner has changed it, and the nodes that lack it. */
export function policyLines(statuses: readonly NodeStatus[]): readonly string[] {
  const numberOf = ({ policy }: NodeStatus) => policy.number
  return [...Map.groupBy(statuses, ({ cluster }) => cluster)].flatMap(([cluster, nodes]) => {
    const newest = nodes.reduce((a, b) => (numberOf(b) > numberOf(a) ? b : a)).policy
    if (newest === undefined || newest.number === 0) return []
    const behind = nodes.filter((node) => numberOf(node) < newest.number)
    return [
      `${cluster}  policy ${newest.number}: ${describePolicy(newest)}`,
      ...behind.map(({ node, policy }) => describeLag(node, policy.number)),
    ]
  })
}

/**
 * AV5: each member's share of the votes in the last day.
 * By the node that knows most of that day. None before the first vote or outage.
 */
export function voteShareLines(statuses: readonly NodeStatus[]): readonly string[] {
  const [best] = statuses
    .flatMap(({ node, lastDay }) => (lastDay.knownMs > 0 ? { node, ...lastDay } : []))
    .sort((a, b) => b.knownMs - a.knownMs)
  if (best === undefined || best.members.every((one) => shareOfVotes(one) === null && one.outageMs < 1_000)) return []
  const shares = best.members.map(shareOf).join(', ')
  return [`Votes in the last day, of which ${best.node} has seen ${span(best.knownMs)}: ${shares}.`]
}

function shareOf(member: MemberTally): string {
  const outage = member.outageMs >= 1_000 ? ` (out for ${span(member.outageMs)})` : ''
  return `${member.cluster} ${shareOfVotes(member) ?? 'unknown'}${outage}`
}
