/** DR6: the signer can change its own record and sign again. This finds where that record contradicts the proofs or the plan, which it cannot change. */

import { isoDate } from '@baton/shared/base/iso-date'
import type { ClusterRecord } from '../format.ts'
import { pausesOf } from '../probing.ts'
import type { ProbeBlock, Proven } from './proven.ts'
import type { Report } from './signed-file.ts'

/** Between the clock of the operator's host and the date of a block. */
const CLOCKS_APART_MS = 15 * 60_000

/** The first one, or undefined. */
export function contradictionIn(report: Report, proven: Proven): string | undefined {
  const inRecords = report.records.flatMap((record, at) => {
    const { before, away, after, executed } = proven.clusters[at]!
    const [first, middle, last] = [before, away, after].map((moment) => moment && proven.blocks.get(moment.probe)!)
    const blocks = [first!, middle, last].filter((block) => block !== null && block !== undefined)
    return [
      (first!.number !== 1 || (last && last.number !== record.probes.length)) &&
        `its proofs of ${record.cluster} are not those of the first and the last probe`,
      ...ofProbes(report, record, blocks),
      ...(report.findings.verdict === 'passed' ? ofPassed(report, record, blocks, executed) : []),
    ]
  })
  return [...inRecords, ...ofResults(report)].find((found) => typeof found === 'string')
}

/** @param blocks the first is that of the first probe */
function ofProbes({ steps }: Report, { cluster, probes }: ClusterRecord, blocks: readonly ProbeBlock[]) {
  const isNear = (time: number, at: number, ms = 0) => time > at - CLOCKS_APART_MS && time < at + ms + CLOCKS_APART_MS
  const [began, ended] = [steps[0]!.at, steps.at(-1)!.at]
  return [
    probes.some(({ height }, at) => height < (probes[at - 1]?.height ?? 0)) &&
      `the probes of ${cluster} are not in order`,
    !isNear(blocks[0]!.time, began) &&
      `it begins at ${isoDate(began)}, and its first block is of ${isoDate(blocks[0]!.time)}`,
    ...blocks.map(({ number, height, time }) => {
      const probe = probes[number - 1]!
      const isAsSaid = probe.height === height && isNear(time, probe.at, probe.ms) && time < ended + CLOCKS_APART_MS
      return !isAsSaid && `probe ${number} of ${cluster} is in block ${height} of ${isoDate(time)}, not where it says`
    }),
  ]
}

/** A drill that was killed or has failed can have these honestly. */
function ofPassed(
  report: Report,
  { cluster, probes }: ClusterRecord,
  blocks: readonly ProbeBlock[],
  executed: number | null,
) {
  const { plan, results } = report
  const provenMs = blocks.at(-1)!.time - blocks[0]!.time
  const certified = blocks.find(({ height }) => height === results.height)?.result
  return [
    executed !== probes.length && `the chain has ${executed} probes of ${cluster}, and it lists ${probes.length}`,
    blocks.length > 1 &&
      provenMs + pausesOf(plan).holdMs + plan.bounds.outageMs + CLOCKS_APART_MS < plan.holdMs &&
      `the blocks of ${cluster} show less time on the standby than the plan demands`,
    certified !== undefined &&
      results.nodes.some(({ result }) => result !== null && result !== certified) &&
      `the chain has another result at height ${results.height}`,
  ]
}

function ofResults({ plan, records, results }: Report) {
  const names = (nodes: readonly { readonly node: string }[]) => nodes.map(({ node }) => node).join()
  return [
    names(results.nodes) !== names(plan.nodes) && 'its results are not those of the nodes in its plan',
    results.height !== Math.max(...records.map(({ probes }) => probes.at(-1)!.height)) &&
      'its results are not those of the block of its last probe',
  ]
}
