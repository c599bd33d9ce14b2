/** The report of a run as lines for a terminal. */
import { formatTable } from '../../platform/text/table.ts'
import { busyLine } from '../local-network/machine-watch.ts'
import { CASES } from './cases/index.ts'
import type { CometbftFigures, RunReport } from './report.ts'

export function describe(report: RunReport): string[] {
  const { transactions: t } = report
  return [
    ...tableLines(report),
    `${t.acknowledged} of ${t.submitted} transactions acknowledged, ${t.lost} lost, ${t.duplicated} duplicated`,
    `${report.height} blocks, ${report.resultHashesEqual ? 'the same result on every node' : 'RESULTS DIFFER'}, ${report.conflictingVotes} conflicting votes`,
    ...(report.cometbft === undefined ? [] : cometbftLines(report.cometbft)),
    ...report.findings.map((finding) => `! ${finding}`),
    ...(report.verdict !== 'true' && report.machine.tooBusy ? [busyLine(report.machine)] : []),
    ...(report.logs === null ? [] : [`logs of the nodes: ${report.logs}`]),
    `verdict: ${report.verdict}`,
  ]
}

function cometbftLines({ height, written, votes, signed, signedTwice }: CometbftFigures): string[] {
  return [
    ...votes.map(
      ({ case: name, cluster, missedBlocks, silentMs }) =>
        `CometBFT, ${name}: ${cluster} voting again ${ms(silentMs)}, blocks without its vote: ${missedBlocks}`,
    ),
    `CometBFT: ${height} blocks, ${written.confirmed} of ${written.submitted} writes confirmed, ${written.lost} lost`,
    `CometBFT: ${signed} votes and proposals signed, ${signedTwice} of them twice with another content`,
  ]
}

function tableLines(report: RunReport): string[] {
  const rows = Object.entries(report.clientsDuring).map(([name, { longestWaitMs, lost }]) => [
    name,
    responseTo(name, report),
    seconds(longestWaitMs),
    // A checker that could not read everything has not shown that nothing was lost.
    lost === 0 && report.verdict === 'unknown' ? 'unknown' : String(lost),
  ])
  const heading = ['FAULT', 'WHAT BATON DID', 'LONGEST CLIENT WAIT', 'LOST']
  return rows.length === 0 ? [] : ['', ...formatTable([heading, ...rows]).split('\n'), '']
}

/** With the time until the last new master had its grant, or the new node could be elected. */
function responseTo(name: string, { switches, joins }: RunReport): string {
  const response = CASES.find((one) => one.name === name)?.response ?? '-'
  const times = [
    ...switches.flatMap((one) => (one.case === name ? (one.grantMs ?? []) : [])),
    ...joins.flatMap((one) => (one.case === name ? one.eligibleMs : [])),
  ]
  return times.length === 0 ? response : `${response} in ${seconds(Math.max(...times))}`
}

function seconds(valueMs: number | null): string {
  return valueMs === null ? 'not seen' : `${(valueMs / 1000).toFixed(2)} s`
}

function ms(value: number | null): string {
  return value === null ? 'not seen' : `after ${Math.round(value)} ms`
}
