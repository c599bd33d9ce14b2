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
import { statusesOf, type Told } from './ask-node.ts'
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
import { networkTable, nodeTable, problemLines } from './render.ts'
import type { Survey } from './survey.ts'

type Shown = Omit<Survey, 'own' | 'foreign'> & Partial<Pick<Survey, 'own'>>

export interface View {
  readonly lines: readonly string[]
  /** Nodes whose silence is an error. */
  readonly silent: readonly Told[]
  /** The clusters of the asked nodes that do not vote in the chain of their engine, or may not. */
  readonly absent: readonly string[]
  readonly diagnosis: Diagnosis
}

function judge({ asked, own = [], overview }: Shown, isSilenceAnError: boolean): Omit<View, 'lines'> {
  return {
    silent: isSilenceAnError ? asked.filter(({ answer }) => answer === null) : [],
    absent: absentOf(votingsIn(overview), [...own, ...statusesOf(asked)]),
    diagnosis: diagnose(overview),
  }
}

/** A host can have nodes of several networks. The table shows one, and each other one gets its diagnosis. */
export function viewForeign(network: string, survey: Shown, json: boolean): View {
  const { asked, nodes, own = [] } = survey
  const found = judge(survey, false)
  const names = new Set([...statusesOf(asked), ...own].map(({ node }) => node))
  const url = nodes.find(({ answer }) => answer !== null)?.url
  const line = `Another network, ${network}, has ${[...names].join(', ')}.${url ? ` To see that one: baton status --url ${url}` : ''}`
  return { lines: json ? [] : ['', line, ...headLines(found.diagnosis, statusesOf(nodes))], ...found }
}

/** The named nodes only. */
export function viewNodes(survey: Shown, json: boolean): View {
  const { asked: told, nodes, overview } = survey
  const statuses = statusesOf(nodes)
  const found = judge(survey, true)
  const { diagnosis } = found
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

/** @param isNamed the operator has named the addresses */
export function viewNetwork(survey: Shown, isNamed: boolean, json: boolean): View {
  const { asked, nodes, overview } = survey
  const statuses = statusesOf(nodes)
  const members = membersLines(statusesOf([...nodes, ...asked]))
  const found = judge(survey, isNamed || statuses.length === 0)
  const { diagnosis } = found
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
  const effect = [...votingLines(votingsIn(diagnosis.overview)), ...ofChain]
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

/** One object for each node that was asked. The first one also has the whole network. */
function networkJson({ asked, nodes }: Shown, diagnosis: Diagnosis): readonly string[] {
  const voting = votingsIn(diagnosis.overview)
  const network = {
    ...(Object.keys(voting).length === 0 ? {} : { voting }),
    diagnosis: summaryOf(diagnosis),
    chain: chainOf(statusesOf(nodes)),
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
