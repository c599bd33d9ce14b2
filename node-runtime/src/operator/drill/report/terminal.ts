/** A plan, a step and a report as the commands print them. */

import { isoDate } from '@baton/shared/base/iso-date'
import { withoutInvisible } from '../../../platform/text/invisible.ts'
import { formatTable } from '../../../platform/text/table.ts'
import type { Part, Step } from '../format.ts'
import type { Planned } from '../plan.ts'
import { span } from '../span.ts'
import { en } from './en.ts'
import type { Moment, Proven } from './proven.ts'
import { scenarioLine, signerLine, stepLine, verdictLines } from './sentences.ts'
import type { Report } from './signed-file.ts'

export function describePlan({ plan, stallMs }: Planned): string {
  const { crash, holdMs, bounds, leftOut } = plan
  const at = ({ node, site }: Part['home']) => `${node} at ${site ?? 'an unknown site'}`
  const rows = plan.parts.map(({ cluster, home, heir }) => [cluster, at(home), heir === null ? 'stays' : at(heir)])
  return [
    `${scenarioLine(plan, en)}, in network ${plan.network}`,
    formatTable([['CLUSTER', 'MASTER', 'MOVES TO'], ...rows]),
    leftOut.length > 0 && `Not in the drill, although at the site: ${leftOut.join(', ')}.`,
    crash !== null && `The stop command must stop ${crash.nodes.join(', ')}, and no other node.`,
    stallMs !== null &&
      `If these fall silent, the chain ${stallMs === 0 ? 'continues' : `stalls for about ${span(stallMs)}`}.`,
    `The drill runs on the standbys for ${span(holdMs)}. It gives up when a probe waits ${span(bounds.outageMs)}, or a switch takes ${span(bounds.switchMs)}. The return may take ${span(bounds.returnMs)}.`,
  ]
    .filter((line) => line !== false)
    .join('\n')
}

export function describeStep(step: Step): string {
  return `${new Date(step.at).toISOString().slice(11, 19)}  ${withDetail({ text: stepLine(step, en), detail: step.detail })}`
}

export function describeReport(report: Report): string {
  const rows = report.findings.clusters.map(({ cluster, before, away, after, acknowledged, lost, outageMs }) => [
    cluster,
    [before, away, after].map((moment) => moment?.master ?? '?').join(' > '),
    String(acknowledged),
    String(lost?.length ?? 'unknown'),
    span(outageMs),
  ])
  return [
    `${en.verdicts[report.findings.verdict].toUpperCase()}. ${verdictLines(report, en).map(withDetail).join(' ')}`,
    formatTable([['CLUSTER', 'PROVEN MASTERS', 'ACKNOWLEDGED', 'LOST', 'LONGEST WAIT'], ...rows]),
    `${signerLine(report, en)} ${report.key}`,
  ].join('\n')
}

/** What the chain proves of a drill, without any word of the signer. */
export function describeProven(
  { plan, key }: Report,
  { clusters, blocks, members, keyState }: Proven,
): readonly string[] {
  const shown = (when: string, moment: Moment | null) =>
    moment === null
      ? `no proof ${when}`
      : `${moment.master ?? 'no master'} ${when} (block ${moment.height}, ${isoDate(blocks.get(moment.probe)!.time)})`
  const ofClusters = clusters.map(({ before, away, after, executed }, at) => {
    const masters = [shown('before', before), shown('during', away), shown('after', after)].join(', ')
    return `${plan.parts[at]!.cluster}: ${masters}; ${executed ?? 'an unknown number of'} probes in the chain`
  })
  const admitted = `admitted by ${members.join(', ') || 'no member'} at block ${keyState.height} (${isoDate(keyState.time)})`
  return [`the key ${key}, ${admitted}, has put the plan on the chain`, ...ofClusters]
}

/** The detail may be anybody's text. */
function withDetail({ text, detail }: { readonly text: string; readonly detail?: string | undefined }): string {
  return detail === undefined ? text : `${text} (${withoutInvisible(detail).replace(/\s+/g, ' ')})`
}
