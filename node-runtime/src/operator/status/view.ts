/** What `baton status` prints: a few named nodes, or a whole network. */

import { span } from '@baton/shared/core/mastership/registry/operators/explain'
import { errorLines } from '@baton/shared/core/mastership/registry/operators/explain-errors'
import { codesWith } from '@baton/shared/insight/alerts'
import { diagnosisLines, problemLine, remedyLines, summaryOf } from '@baton/shared/insight/describe-diagnosis'
import { type Diagnosis, diagnose } from '@baton/shared/insight/diagnosis'
import { takeoverTexts } from '@baton/shared/insight/diagnosis-sentences'
import { DIAGNOSIS_TEXTS } from '@baton/shared/insight/diagnosis-texts'
import type { Problem } from '@baton/shared/insight/find-problems'
import { lastResorts } from '@baton/shared/insight/to-do'
import { plain } from '@baton/shared/insight/voting-lines'
import type { NodeStatus } from '../../api/node-service.ts'
import { statusesOf } from './ask-node.ts'
import { diskLines } from './disk-line.ts'
import { gapLines } from './gap-lines.ts'
import { historyLines } from './history-lines.ts'
import { relayLines, roundTripLines, runningUnheard, unreachedLines } from './link-lines.ts'
import { membersLines } from './members-line.ts'
import {
  absentOf,
  chainLine,
  chainOf,
  controlPlaneLines,
  oneSiteLines,
  policyLines,
  splitIn,
  voteShareLines,
  votingLines,
  votingsIn,
} from './network-lines.ts'
import { networkTable, nodeTable, problemLines } from './render.ts'
import type { Survey, Surveyed } from './survey.ts'

export interface ViewOptions {
  readonly json: boolean
  /** The table has the asked addresses, in place of the nodes of the network. */
  readonly onlyGiven: boolean
}

export interface View {
  readonly lines: readonly string[]
  /** The clusters of the asked nodes that do not vote in the chain of their engine, or may not. */
  readonly absent: readonly string[]
  readonly diagnosis: Diagnosis
  /** Of another network, with `--json`. */
  readonly json?: object
}

function judge({ asked, own, overview }: Survey): Omit<View, 'lines'> {
  return { absent: absentOf(votingsIn(overview), [...own, ...statusesOf(asked)]), diagnosis: diagnose(overview) }
}

export function viewNetwork(survey: Survey, { json, onlyGiven }: ViewOptions, foreign: readonly View[] = []): View {
  const found = judge(survey)
  if (!json) return { ...found, lines: [networkText(survey, found.diagnosis, onlyGiven)] }
  // One object for each node that was asked. The first one also has the whole network.
  const others = foreign.length > 0 && { otherNetworks: foreign.map((view) => view.json) }
  const whole = onlyGiven && !others ? {} : { network: networkJson(survey, found.diagnosis), ...others }
  return {
    ...found,
    lines: survey.asked.map((told, at) => JSON.stringify({ ...toJson(told), ...(at === 0 && whole) })),
  }
}

/** A host can have nodes of several networks. The table shows one, and each other one gets its diagnosis. */
export function viewForeign(network: string, survey: Survey, json: boolean): View {
  const { asked, nodes, own } = survey
  const found = judge(survey)
  if (json) return { ...found, lines: [], json: { name: network, ...networkJson(survey, found.diagnosis) } }
  const names = new Set([...statusesOf(asked), ...own].map(({ node }) => node))
  const url = nodes.find(({ answer }) => answer !== null)?.url
  const line = `Another network, ${network}, has ${[...names].join(', ')}.${url ? ` To see that one: baton status --url ${url}` : ''}`
  return { ...found, lines: ['', line, ...headLines(found.diagnosis, statusesOf(nodes))] }
}

function networkText({ asked, nodes, overview }: Survey, diagnosis: Diagnosis, onlyGiven: boolean): string {
  const statuses = statusesOf(nodes)
  const members = membersLines(statusesOf([...nodes, ...asked]))
  if (statuses.length === 0) {
    const head = nodes.length === 0 && !onlyGiven ? [] : [...diagnosisLines(diagnosis), '']
    return [...head, nodeTable(asked, diagnosis), ...members].join('\n')
  }
  const saidAbove = [
    ...codesWith('of-voting'),
    ...(diagnosis.chain === 'stands' ? ['no-quorum', 'chain-stands'] : []),
    ...(overview.split ? ['split', 'cut-off', 'side-lost'] : []),
  ]
  const running = runningUnheard(nodes, overview.split)
  const parts = [
    [...headLines(diagnosis, statuses), ...members],
    [onlyGiven ? nodeTable(asked, diagnosis) : networkTable(nodes, running, diagnosis)],
    furtherLines(diagnosis),
    overview.clusters.flatMap((facts) => errorLines(facts, overview.at)).map(plain),
    [...(onlyGiven ? [] : unreachedLines(nodes, running)), ...problemLines(nodes, saidAbove, running)],
    gapLines(statuses),
    policyLines(statuses),
    [
      ...controlPlaneLines(overview),
      // SG10: beside a validator, these votes and blocks would be taken for its own.
      ...(diagnosis.validator === undefined ? [...voteShareLines(statuses), ...historyLines(statuses)] : []),
      ...relayLines(statuses),
      ...roundTripLines(statuses),
      ...diskLines(statuses),
      ...verifierLines(statuses),
    ],
  ]
  return parts.flatMap((part) => part.join('\n') || []).join('\n\n')
}

/** The line about the votes of an engine says the same as its problem, with figures. */
function isOfEngine({ code }: Problem): boolean {
  return code.startsWith('engine-')
}

export function headLines(diagnosis: Diagnosis, statuses: readonly NodeStatus[]): readonly string[] {
  const ofChain = diagnosis.validator === undefined ? [chainLine(diagnosis, chainOf(statuses), Date.now())] : []
  const effect = [...votingLines(votingsIn(diagnosis.overview)), ...ofChain]
  const [cause] = diagnosis.problems
  if (cause !== undefined && isOfEngine(cause))
    return [...effect, ...(cause.broken ? remedyLines(diagnosis.problems) : [])]
  // An outage is more urgent than a switch that is over.
  const isOver = diagnosis.problems.every(({ severity }) => severity === 'risk' || severity === 'notice')
  const switches = isOver ? takeoverTexts(diagnosis.overview, DIAGNOSIS_TEXTS, span).map(plain) : []
  const unprotected =
    switches.length > 0 ? diagnosis.problems.filter((one) => one.code === 'no-failover' && one !== cause) : []
  const after = [...unprotected.map(problemLine), ...oneSiteLines(diagnosis.overview), ...switches]
  // SG10: whether the validator votes comes first, whatever else is wrong.
  return diagnosis.validator === undefined
    ? [...diagnosisLines(diagnosis, effect), ...after]
    : [...effect, ...diagnosisLines(diagnosis, []), ...after]
}

/** Names the nodes only if they differ. */
function verifierLines(statuses: readonly NodeStatus[]): readonly string[] {
  const groups = Map.groupBy(statuses, ({ verifier }) => verifier)
  const said = [...groups].map(([verifier, same]) =>
    groups.size === 1 ? verifier : `${verifier} on ${same.map(({ node }) => node).join(', ')}`,
  )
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

function networkJson({ nodes, overview }: Survey, diagnosis: Diagnosis): object {
  const voting = votingsIn(overview)
  return {
    ...(Object.keys(voting).length === 0 ? {} : { voting }),
    diagnosis: summaryOf(diagnosis),
    chain: chainOf(statusesOf(nodes)),
    split: overview.split ? splitIn(nodes) : null,
    nodes: nodes.map((one) => {
      const { cluster, node, site, answer, linked } = one
      return { cluster, node, site, ...toJson(one), ...(answer === null && { linked }) }
    }),
  }
}

function toJson({ url, answer, why }: Pick<Surveyed, 'url' | 'answer' | 'why'>): object {
  return answer === null ? { url, error: why } : { url, status: answer.status, health: answer.health }
}
