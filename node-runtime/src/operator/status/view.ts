/** What `baton status` prints: a few named nodes, or a whole network. */

import { quorum } from '@baton/shared/base/quorum'
import { codesWith, hasTrait } from '@baton/shared/insight/alerts'
import type { Split } from '@baton/shared/wire/split'
import { apiCredentials } from '../../client/api-credentials.ts'
import { askNode, type Told } from './ask-node.ts'
import { relayLines, roundTripLines, runningUnlinked, unreachedLines } from './link-lines.ts'
import { membersIn, membersLines } from './members-line.ts'
import {
  absentOf,
  chainLine,
  chainOf,
  policyLines,
  splitIn,
  splitLines,
  voteShareLines,
  votingLines,
  votingsIn,
} from './network-lines.ts'
import { type OwnNode, whySilent } from './own-node.ts'
import { masterlessLines, networkTable, nodeTable, problemLines, problemsOf } from './render.ts'
import { mastersElsewhere, type Start } from './start.ts'
import type { Survey, Surveyed, Surveyor } from './survey.ts'

const CUT_OFF =
  'No node of another host answers this one. Perhaps only this host is cut off: run baton status on another one too.'

const CUT_OFF_SITE =
  'The nodes that answer reach too few masters, and the control plane has not told them why. Perhaps only they are cut off, and the chain moves without them: run baton status at another site too.'

export interface View {
  readonly lines: readonly string[]
  /** Nodes whose silence is an error. */
  readonly silent: readonly Told[]
  /** The clusters of the asked nodes that do not vote in the chain of their engine, or may not. */
  readonly absent: readonly string[]
}

/** The named nodes only. */
export async function viewNodes(urls: readonly string[], json: boolean): Promise<View> {
  const credentials = apiCredentials()
  const told = await Promise.all(urls.map((url) => askNode(url, credentials)))
  const silent = told.filter(({ answer }) => answer === null)
  const statuses = told.flatMap(({ answer }) => answer?.status ?? [])
  const votings = votingsIn(statuses)
  const found = { silent, absent: absentOf(votings, statuses) }
  if (json) return { lines: told.map((one) => JSON.stringify(toJson(one))), ...found }
  const explained = told.flatMap(({ answer }) => {
    const reasons = answer?.health.reasons.filter(({ code }) => hasTrait(code, 'quoted')) ?? []
    return reasons.map(({ why }) => `${answer?.status.node}: ${why}`)
  })
  const chain = chainOf(statuses)
  const ofEngines = votingLines(votings)
  const split = splitIn(
    told.flatMap(({ answer }) => (answer === null ? [] : [{ node: answer.status.node, answer, linked: null }])),
  )
  const last =
    split !== null ? splitLines(split) : chain === null ? [] : [chainLine(chain, Date.now(), ofEngines.length > 0)]
  return {
    lines: [
      ...ofEngines,
      nodeTable(told),
      ...explained,
      ...policyLines(statuses),
      ...voteShareLines(statuses),
      ...last,
    ],
    ...found,
  }
}

export async function viewNetwork(surveyor: Surveyor, start: Start, json: boolean): Promise<View> {
  const survey = withReasons(await surveyFrom(surveyor, start), start.own)
  const { asked, nodes } = survey
  const statuses = nodes.flatMap(({ answer }) => answer?.status ?? [])
  const members = membersLines([...statuses, ...asked.flatMap(({ answer }) => answer?.status ?? [])])
  const isError = start.named || statuses.length === 0
  const silent = isError ? asked.filter(({ answer }) => answer === null) : []
  const votings = votingsIn(statuses)
  const own = [...start.own, ...asked.flatMap(({ answer }) => answer?.status ?? [])]
  const found = { silent, absent: absentOf(votings, own) }
  if (json) return { lines: networkJson(survey), ...found }
  if (statuses.length === 0) return { lines: [nodeTable(asked), ...members], ...found }
  const isHostAlone = start.own.length > 0 && othersOf(nodes, start.own).length > 0 && isAlone(nodes, start.own)
  const doubt = isHostAlone ? CUT_OFF : mayGoOnElsewhere(nodes) ? CUT_OFF_SITE : null
  const chain = chainOf(statuses)
  const stands = (chain?.stands ?? null) !== null
  // Nodes without a quorum know only what was before.
  const isKnown = stands || !(isHostAlone || allHave(nodes, 'no-quorum'))
  const split = splitIn(nodes)
  const ofEngines = votingLines(votings)
  const ofChain = [
    chainLine(isKnown ? chain : null, Date.now(), ofEngines.length > 0),
    ...(doubt === null ? [] : [doubt]),
  ]
  const first = split === null ? ofChain : splitLines(split)
  const saidAbove = [
    ...codesWith('of-voting'),
    ...(stands ? ['no-quorum'] : []),
    ...(split === null ? [] : ['split', 'cut-off', 'side-lost']),
  ]
  // If the chain should continue and has stalled, the split is not the cause.
  if (stands && split?.state !== 'continues') saidAbove.push('chain-stands')
  const beyond = split === null || split.state === 'side-lost' ? [] : split.running
  const running = [...beyond, ...runningUnlinked(nodes)]
  const problems = [
    ...unreachedLines(nodes, beyond),
    ...(isHostAlone ? [] : masterlessLines(inSight(nodes, split), isKnown && doubt === null)),
    ...problemLines(nodes, saidAbove, running),
  ]
  const table = networkTable(nodes, Math.max(...statuses.map(({ height }) => height)), running)
  const parts = [
    ofEngines,
    [...first, ...members],
    [table],
    problems,
    policyLines(statuses),
    [...voteShareLines(statuses), ...relayLines(statuses), ...roundTripLines(statuses)],
  ].filter((part) => part.length > 0)
  return { lines: [parts.map((part) => part.join('\n')).join('\n\n')], ...found }
}

/** Without the clusters whose master may be beyond the cut, or is named as lost. */
function inSight(nodes: readonly Surveyed[], split: Split | null): readonly Surveyed[] {
  const elsewhere: readonly string[] = split === null ? [] : split.state === 'side-lost' ? split.lost : split.running
  const unseen = [...elsewhere, ...runningUnlinked(nodes)]
  const hidden = nodes.filter(({ node, answer }) => answer === null && unseen.includes(node))
  return nodes.filter(({ cluster }) => !hidden.some((one) => one.cluster === cluster))
}

/** The silent nodes are enough for a chain of their own, and may have the control plane on their side. */
function mayGoOnElsewhere(all: readonly Surveyed[]): boolean {
  const observers: readonly string[] = membersIn(all.flatMap(({ answer }) => answer?.status ?? []))?.observers ?? []
  const nodes = all.filter(({ cluster }) => !observers.includes(cluster))
  const clustersOf = (some: readonly Surveyed[]) => new Set(some.map(({ cluster }) => cluster)).size
  const silent = nodes.filter(({ answer, linked }) => answer === null && linked === null)
  const isUntold = nodes.every(({ answer }) => answer?.status.split === undefined)
  return clustersOf(silent) >= quorum(clustersOf(nodes)) && allHave(nodes, 'no-quorum') && isUntold
}

/** Of the nodes that answer. */
function allHave(nodes: readonly Surveyed[], code: string): boolean {
  return nodes.every(({ answer }) => answer === null || problemsOf(answer.health).some((one) => one.code === code))
}

async function surveyFrom(surveyor: Surveyor, { urls, own }: Start): Promise<Survey> {
  const survey = await surveyor.survey(urls)
  if (own.length === 0 || !isAlone(survey.nodes, own)) return survey
  const masters = await mastersElsewhere(own)
  if (masters.length === 0) return survey
  const { nodes } = await surveyor.survey(masters)
  return { asked: survey.asked, nodes }
}

/** No node of another host answers. Either all are down, or this host is cut off, or its node is refused by the others and does not know them. */
function isAlone(nodes: readonly Surveyed[], own: readonly OwnNode[]): boolean {
  const others = othersOf(nodes, own)
  return (others.length === 0 ? nodes : others).every(({ answer, linked }) => answer === null && linked === null)
}

function othersOf(nodes: readonly Surveyed[], own: readonly OwnNode[]): readonly Surveyed[] {
  return nodes.filter(({ node, cluster }) => !own.some((one) => one.node === node && one.cluster === cluster))
}

/** Adds what this host shows about its own silent nodes. */
function withReasons({ asked, nodes }: Survey, own: readonly OwnNode[]): Survey {
  const explain = (why: string, node: OwnNode | undefined) =>
    node === undefined ? why : [why, ...whySilent(node, Date.now())].join('; ')
  return {
    asked: asked.map((told) => {
      const node = own.find(({ url }) => url === told.url)
      return told.answer === null ? { ...told, why: explain(told.why, node) } : told
    }),
    nodes: nodes.map((one) => {
      const node = own.find(({ node, cluster }) => node === one.node && cluster === one.cluster)
      return one.answer === null ? { ...one, why: explain(one.why, node) } : one
    }),
  }
}

/** One object for each node that was asked. The first one also has the whole network. */
function networkJson({ asked, nodes }: Survey): readonly string[] {
  const statuses = nodes.flatMap(({ answer }) => answer?.status ?? [])
  const voting = votingsIn(statuses)
  const network = {
    ...(Object.keys(voting).length === 0 ? {} : { voting }),
    chain: chainOf(statuses),
    split: splitIn(nodes),
    nodes: nodes.map(({ cluster, node, site, url, answer, why, linked }) => ({
      cluster,
      node,
      site,
      url,
      ...(answer === null ? { error: why, linked } : answer),
    })),
  }
  return asked.map((told, index) => JSON.stringify({ ...toJson(told), ...(index === 0 ? { network } : {}) }))
}

function toJson({ url, answer, why }: Told): object {
  return answer === null ? { url, error: why } : { url, ...answer }
}
