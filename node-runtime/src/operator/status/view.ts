/** What `baton status` prints: a few named nodes, or a whole network. */

import { span } from '@baton/shared/core/mastership/registry/operators/explain'
import { errorLines } from '@baton/shared/core/mastership/registry/operators/explain-errors'
import { codesWith, hasTrait } from '@baton/shared/insight/alerts'
import { diagnosisLines, problemLine, remedyLines, summaryOf } from '@baton/shared/insight/describe-diagnosis'
import type { Diagnosis } from '@baton/shared/insight/diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { takeoverTexts } from '@baton/shared/insight/diagnosis-sentences'
import { DIAGNOSIS_TEXTS } from '@baton/shared/insight/diagnosis-texts'
import type { Problem } from '@baton/shared/insight/find-problems'
import type { Overview } from '@baton/shared/insight/overview'
import { lastResorts } from '@baton/shared/insight/to-do'
import { plain } from '@baton/shared/insight/voting-lines'
import type { NodeStatus } from '../../api/node-service.ts'
import { apiCredentials } from '../../client/api-credentials.ts'
import { ApiToken } from '../../client/api-token.ts'
import { nameLookups } from '../../platform/program/name-lookups.ts'
import { askNode, type Told } from './ask-node.ts'
import { diskLines } from './disk-line.ts'
import { historyLines } from './history-lines.ts'
import { relayLines, roundTripLines, runningUnlinked, unreachedLines } from './link-lines.ts'
import { membersLines } from './members-line.ts'
import {
  absentOf,
  chainLine,
  chainOf,
  controlPlaneLines,
  policyLines,
  splitIn,
  voteShareLines,
  votingLines,
  votingsIn,
} from './network-lines.ts'
import type { OwnNode } from './own-node.ts'
import { networkTable, nodeTable, problemLines } from './render.ts'
import type { Start } from './start.ts'
import type { Survey, Surveyed, Surveyor } from './survey.ts'
import { overviewOfSurvey } from './survey-overview.ts'

export interface View {
  readonly lines: readonly string[]
  /** Nodes whose silence is an error. */
  readonly silent: readonly Told[]
  /** The clusters of the asked nodes that do not vote in the chain of their engine, or may not. */
  readonly absent: readonly string[]
  readonly diagnosis: Diagnosis
}

/** The named nodes only. */
export async function viewNodes(urls: readonly string[], json: boolean): Promise<View> {
  const credentials = apiCredentials()
  const token = new ApiToken(credentials, urls)
  const told = await Promise.all(urls.map((url) => askNode(url, token, credentials.tls)))
  const silent = told.filter(({ answer }) => answer === null)
  const statuses = told.flatMap(({ answer }) => answer?.status ?? [])
  const nodes = told.flatMap(({ url, answer }): Surveyed[] =>
    answer === null ? [] : [{ ...answer.status, url, answer, why: '', linked: null }],
  )
  const overview = overviewOfSurvey(nodes)
  const diagnosis = diagnose(overview)
  const found = { silent, absent: absentOf(votingsIn(statuses, overview), statuses), diagnosis }
  if (json) return { lines: told.map((one) => JSON.stringify(toJson(one))), ...found }
  const explained = told.flatMap(({ answer }) => {
    const reasons = answer?.health.reasons.filter(({ code }) => hasTrait(code, 'quoted')) ?? []
    return reasons.map(({ why }) => `${answer?.status.node}: ${why}`)
  })
  const lines = [
    ...headLines(diagnosis, statuses),
    '',
    nodeTable(told, diagnosis),
    ...explained,
    ...countedLines(overview),
    ...policyLines(statuses),
    ...ownChainLines(diagnosis, statuses),
    ...diskLines(statuses),
    ...verifierLines(statuses),
  ]
  return { lines, ...found }
}

export async function viewNetwork(surveyor: Surveyor, start: Start, json: boolean): Promise<View> {
  const survey = await withReasons(await surveyFrom(surveyor, start), start.own)
  const { asked, nodes } = survey
  const statuses = nodes.flatMap(({ answer }) => answer?.status ?? [])
  const members = membersLines([...statuses, ...asked.flatMap(({ answer }) => answer?.status ?? [])])
  const isError = start.named || statuses.length === 0
  const silent = isError ? asked.filter(({ answer }) => answer === null) : []
  const own = [...start.own, ...asked.flatMap(({ answer }) => answer?.status ?? [])]
  const overview = overviewOfSurvey(nodes)
  const diagnosis = diagnose(overview)
  const found = { silent, absent: absentOf(votingsIn(statuses, overview), own), diagnosis }
  if (json) return { lines: networkJson(survey, diagnosis), ...found }
  if (statuses.length === 0) {
    const head = nodes.length === 0 ? [] : [...diagnosisLines(diagnosis), '']
    return { lines: [...head, nodeTable(asked, diagnosis), ...members], ...found }
  }
  const { split = null } = overview
  const saidAbove = [
    ...codesWith('of-voting'),
    ...(diagnosis.chain === 'stands' ? ['no-quorum', 'chain-stands'] : []),
    ...(split === null ? [] : ['split', 'cut-off', 'side-lost']),
  ]
  const beyond = split === null || split.state === 'side-lost' ? [] : split.running
  const running = [...beyond, ...runningUnlinked(nodes)]
  const parts = [
    [...headLines(diagnosis, statuses), ...members],
    [networkTable(nodes, running, diagnosis)],
    furtherLines(diagnosis),
    countedLines(overview),
    [...unreachedLines(nodes, beyond), ...problemLines(nodes, saidAbove, running)],
    policyLines(statuses),
    [
      ...controlPlaneLines(overview),
      ...ownChainLines(diagnosis, statuses),
      ...relayLines(statuses),
      ...roundTripLines(statuses),
      ...diskLines(statuses),
      ...verifierLines(statuses),
    ],
  ].filter((part) => part.length > 0)
  return { lines: [parts.map((part) => part.join('\n')).join('\n\n')], ...found }
}

function countedLines({ clusters, at }: Overview): readonly string[] {
  return clusters.flatMap((facts) => errorLines(facts, at)).map(plain)
}

/** The line about the votes of an engine says the same as its problem, with figures. */
function isOfEngine({ code }: Problem): boolean {
  return code.startsWith('engine-')
}

function headLines(diagnosis: Diagnosis, statuses: readonly NodeStatus[]): readonly string[] {
  const ofChain = diagnosis.validator === undefined ? [chainLine(diagnosis, chainOf(statuses), Date.now())] : []
  const effect = [...votingLines(votingsIn(statuses, diagnosis.overview)), ...ofChain]
  const [cause] = diagnosis.problems
  if (cause !== undefined && isOfEngine(cause))
    return [...effect, ...(cause.broken ? remedyLines(diagnosis.problems) : [])]
  // An outage is more urgent than a switch that is over.
  const isOver = diagnosis.problems.every(({ severity }) => severity === 'risk' || severity === 'notice')
  const switches = isOver ? takeoverTexts(diagnosis.overview, DIAGNOSIS_TEXTS, span).map(plain) : []
  const unprotected = diagnosis.problems.filter((one) => one.code === 'no-failover' && one !== cause)
  if (switches.length > 0) switches.push(...unprotected.map(problemLine))
  // SG10: whether the validator votes comes first, whatever else is wrong.
  return diagnosis.validator === undefined
    ? [...switches, ...diagnosisLines(diagnosis, effect)]
    : [...effect, ...switches, ...diagnosisLines(diagnosis, [])]
}

/** SG10: beside a validator, these votes and blocks would be taken for its own. */
function ownChainLines({ validator }: Diagnosis, statuses: readonly NodeStatus[]): readonly string[] {
  return validator === undefined ? [...voteShareLines(statuses), ...historyLines(statuses)] : []
}

/** Names the nodes only if they differ. Older versions do not say. */
function verifierLines(statuses: readonly NodeStatus[]): readonly string[] {
  const groups = Map.groupBy(statuses, ({ verifier }) => verifier)
  const said = [...groups].flatMap(([verifier, same]) => {
    if (verifier === undefined) return []
    return groups.size === 1 ? verifier : `${verifier} on ${same.map(({ node }) => node).join(', ')}`
  })
  return said.length === 0 ? [] : [`Verifier of signatures: ${said.join('; ')}.`]
}

/** What else costs votes or risks safety, and how to go on without nodes that stay away. The lines of the nodes have the rest. */
function furtherLines({ problems }: Diagnosis): readonly string[] {
  const isSaid = (one: Problem) =>
    one.repeats || isOfEngine(one) || ['chain-stands', 'node-unhealthy'].includes(one.code)
  const resorts = lastResorts(problems)
  return problems
    .slice(1)
    .filter((one) => one.severity === 'unsafe' || resorts.includes(one) || (one.broken && !isSaid(one)))
    .flatMap((one) => [
      problemLine(one),
      ...(resorts.includes(one) || one.alert ? remedyLines([one], '  If this stays:') : []),
    ])
}

async function surveyFrom(surveyor: Surveyor, { urls, own }: Start): Promise<Survey> {
  const survey = await surveyor.survey(urls)
  if (own.length === 0 || !isAlone(survey.nodes, own)) return survey
  const masters = await (await loadSilentHost()).mastersElsewhere(own)
  const others = masters.length > 0 ? masters : own.flatMap(({ peerUrls }) => peerUrls)
  if (others.length === 0) return survey
  const { nodes } = await surveyor.survey(others, urls)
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

export async function loadSilentHost() {
  const loaded = await import('./silent-host.ts')
  // That bundle has its own copy of each module.
  loaded.nameLookups.resolver = nameLookups.resolver
  return loaded
}

/** Adds what this host shows about its own silent nodes. */
async function withReasons(survey: Survey, own: readonly OwnNode[]): Promise<Survey> {
  let { asked, nodes } = survey
  for (const one of own) {
    const told = asked.find(({ url }) => url === one.url)
    if (told?.answer !== null) continue
    const { blockersOf, hasProcess } = await loadSilentHost()
    const runs = hasProcess(one)
    const blockers = runs ? [] : blockersOf(one, Date.now())
    // A node opens its API only after it has recovered, or has rolled forward from an archive.
    const starts = told.silence === 'refused' && runs
    const explained = (why: string) =>
      [why, ...blockers.map((found) => found.why), 'its log says more: journalctl -u baton'].join('; ')
    const { cluster, node, url } = one
    const known = nodes.find((other) => other.node === node && other.cluster === cluster)
    const silent = known ?? { cluster, node, url, site: null, answer: null, why: told.why, linked: null }
    const seen = {
      ...silent,
      why: explained(silent.why),
      silence: starts ? 'starts' : blockers.length > 0 ? 'refused' : told.silence,
      blockers,
    } as const
    asked = asked.map((other) => (other === told ? { ...told, why: explained(told.why) } : other))
    if (silent.answer === null) nodes = known === undefined ? [...nodes, seen] : nodes.with(nodes.indexOf(known), seen)
  }
  return { asked, nodes }
}

/** One object for each node that was asked. The first one also has the whole network. */
function networkJson({ asked, nodes }: Survey, diagnosis: Diagnosis): readonly string[] {
  const statuses = nodes.flatMap(({ answer }) => answer?.status ?? [])
  const voting = votingsIn(statuses, diagnosis.overview)
  const network = {
    ...(Object.keys(voting).length === 0 ? {} : { voting }),
    diagnosis: summaryOf(diagnosis),
    chain: chainOf(statuses),
    split: diagnosis.overview.split ? splitIn(nodes) : null,
    nodes: nodes.map(({ cluster, node, site, url, answer, why, linked }) => ({
      cluster,
      node,
      site,
      url,
      ...(answer === null ? { error: why, linked } : { status: answer.status, health: answer.health }),
    })),
  }
  return asked.map((told, index) => JSON.stringify({ ...toJson(told), ...(index === 0 ? { network } : {}) }))
}

function toJson({ url, answer, why }: Told): object {
  return answer === null ? { url, error: why } : { url, status: answer.status, health: answer.health }
}
