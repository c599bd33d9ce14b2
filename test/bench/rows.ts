/** The figures of each part, as rows of the table that the bench prints. */

import type { BackupFigures } from './backup.ts'
import type { BulkFigures } from './bulk.ts'
import type { BusyHostFigures } from './busy-host.ts'
import { type ClientOutageFigures, MASTER_FAULTS } from './client-outage.ts'
import type { CometbftFigures } from './cometbft.ts'
import type { CometbftFaultsFigures } from './cometbft-faults.ts'
import type { SharesFigures } from './cometbft-shares.ts'
import type { CostFigures } from './cost.ts'
import type { FootprintFigures } from './footprint.ts'
import type { GrowthFigures } from './growth.ts'
import type { JoinFigures } from './join.ts'
import type { LargeStateFigures } from './large-state.ts'
import type { Machine } from './machine.ts'
import type { MemberChangeFigures } from './member-changes.ts'
import { ALERT_MS_MAX, isSilent, STRETCH_BLOCKS } from './missed-stretches.ts'
import type { NarrowLinkFigures } from './narrow-link.ts'
import type { OutageFigures } from './outage.ts'
import { type BesideCometbft, type BesideEtcd, type BesideManyCometbft, MANY_MEMBERS, OVERLOAD } from './peers.ts'
import type { PressureFigures } from './pressure.ts'
import type { ProcessCost } from './process-cost.ts'
import type { ProvenReadFigures } from './proven-reads.ts'
import type { RegistryFigures } from './registry/measure.ts'
import type { RelayFigures } from './relay.ts'
import type { RollForwardFigures } from './roll-forward.ts'
import type { StageFigures } from './stages.ts'
import type { BlockRates, Span, StandbyFigures } from './standby.ts'
import { median, round, summarize } from './statistics.ts'
import type { SteadyFigures } from './steady.ts'
import type { RateFigures, ThroughputFigures } from './throughput.ts'
import type { VerifierFigures } from './verifier.ts'
import type { WithoutControlPlaneFigures } from './without-control-plane.ts'
import type { WorkFigures } from './work.ts'

export interface Row {
  readonly what: string
  readonly measured: string
}

/** The cost of MJ1 shows in comparison with an authority, which on one machine has no network distance. */
export function memberKillRows({ outageMs, detectMs, grantMs }: OutageFigures): Row[] {
  return [
    plain('its own arbiter: kill -9 → voting again, median, p99', `${outageMs.median} ms, ${outageMs.p99} ms`),
    plain('its own arbiter: kill -9: detected, granted, median', `${detectMs.median} ms, ${grantMs.median} ms`),
  ]
}

export function killRows({ outageMs, detectMs, grantMs }: OutageFigures): Row[] {
  return [
    amount('kill -9 → voting again, median', outageMs.median, 'ms'),
    amount('kill -9 → voting again, p99', outageMs.p99, 'ms'),
    plain('kill -9: detected, granted, median', `${detectMs.median} ms, ${grantMs.median} ms`),
  ]
}

export function throughputRows({ perSecond, latencyMs }: ThroughputFigures, machine: Machine): Row[] {
  return [
    amount('signed 256 B transactions, 4 clusters × 2 nodes', perSecond, '/s'),
    plain(`${machine.verifier} verifies, per core`, `${machine.verifyPerSecond}/s`),
    amount('latency at 100/s, median', latencyMs.p50, 'ms'),
    plain('latency at 100/s, p99', `${latencyMs.p99} ms`),
  ]
}

export function manyMembersRows({ perSecond, latencyMs, blockMs }: ThroughputFigures): Row[] {
  return [
    plain('16 × 1 nodes under full load: transactions, time for a block', `${perSecond} /s, ${blockMs.p50} ms`),
    plain('16 × 1 nodes: latency at 100/s, median and p99', `${latencyMs.p50} ms, ${latencyMs.p99} ms`),
  ]
}

export function costRows({ nodesPerCluster, perSecond, latencyMs, roles }: CostFigures): Row[] {
  const what = `4 × ${nodesPerCluster} nodes, ${perSecond === 0 ? 'idle' : `${perSecond} /s`}`
  return [
    ...(perSecond === 0 ? [] : [amount(`${what}: latency, median`, latencyMs, 'ms')]),
    ...Object.entries(roles).map(([role, { corePercent, residentMB, blockMs, writtenKB }]) => {
      const work = perSecond === 0 ? '' : `, ${blockMs} ms for a block, ${writtenKB} kB written for a transaction`
      return plain(`${what}: ${role}`, `${corePercent} % of a core, ${residentMB} MB${work}`)
    }),
  ]
}

export function memberChangeRows(figures: MemberChangeFigures): Row[] {
  return Object.entries(figures).map(([change, ms]) =>
    amount(`${change} while a master is killed: longest wait of a write`, ms, 'ms'),
  )
}

export function stageRows({ alone, running }: { readonly alone: StageFigures; readonly running: RateFigures }): Row[] {
  return [
    ...Object.entries(alone).flatMap(([workload, stages]) =>
      Object.entries(stages).map(([stage, us]) => plain(`${workload}: ${stage}`, `${us} µs`)),
    ),
    amount(`a master at ${running.perSecond}/s: main thread for each transaction`, running.mainThreadUs, 'µs'),
    plain('… its other threads', `${running.otherThreadsUs} µs`),
    amount('… its resident memory', running.residentMB, 'MB'),
    amount('… time for a block, median', running.blockMs.p50, 'ms'),
    amount('… time for a block, 90th percentile', running.blockMs.p90, 'ms'),
  ]
}

export function bulkRows({
  singlePerSecond,
  sharedPerSecond,
  paymentsPerSecond,
  referencedPerSecond,
}: BulkFigures): Row[] {
  const times = round(sharedPerSecond / singlePerSecond, 1)
  return [
    plain('`baton submit`, one transaction for each record', `${singlePerSecond} records/s`),
    plain('`baton submit`, records that share transactions', `${sharedPerSecond} records/s, ${times} times as many`),
    plain('`baton submit`, payments', `${paymentsPerSecond} rows/s`),
    plain('`baton submit`, payments with references', `${referencedPerSecond} rows/s`),
  ]
}

export function footprintRows({
  idleMB,
  afterLoadMB,
  idleCpuPercent,
  growthPercent,
  loadMinutes,
}: FootprintFigures): Row[] {
  return [
    amount('resident per node, idle', idleMB.max, 'MB'),
    amount(`resident per node after ${loadMinutes} min of load`, afterLoadMB.max, 'MB'),
    amount('growth over the second half of the load', growthPercent, '%'),
    amount('idle node, of one core', idleCpuPercent.max, '%'),
  ]
}

/** Measured over some seconds. A million transactions take hours at these rates, so their size is extrapolated. */
export function growthRows({ perSecond, blocksPerSecond, bytesPerTransaction, latencyMs }: GrowthFigures): Row[] {
  const what = `single transactions at ${perSecond}/s`
  return [
    plain(`${what}: blocks, latency median and p99`, `${blocksPerSecond}/s, ${latencyMs.p50} ms, ${latencyMs.p99} ms`),
    plain(`${what}: database for a million, extrapolated`, `${round(bytesPerTransaction / 1_000, 2)} GB`),
  ]
}

export function standbyRows({ alone, withStandby, blocksAlone, blocksWithStandby }: StandbyFigures): Row[] {
  return [
    plain('cost of the standby: throughput', `${alone.perSecond}/s alone, ${withStandby.perSecond}/s with it`),
    amount('… less', round(100 - (100 * withStandby.perSecond) / alone.perSecond), '%'),
    plain('cost of the standby: latency', `${alone.latencyMs.p50} ms alone, ${withStandby.latencyMs.p50} ms with it`),
    plain('master dead for good, alone', change(blocksAlone)),
    plain('master dead for good, with standby', change(blocksWithStandby)),
  ]
}

export function pressureRows({
  readers,
  posts,
  switches,
  heartbeatMs,
  delayMs,
  proofs,
  posted,
}: PressureFigures): Row[] {
  const what = `${readers} readers of proofs and ${posts} of the largest posts at once`
  return [
    amount(`${readers} readers of proofs: longest delay of a heartbeat, at most`, delayMs, 'ms'),
    amount(`${what}: switches`, switches),
    amount(`${what}: latest heartbeat`, heartbeatMs, 'ms'),
    plain(`${what}: answers by status`, `proofs ${JSON.stringify(proofs)}, posts ${JSON.stringify(posted)}`),
  ]
}

export function busyHostRows({ minutes, switches, acknowledged, failures }: BusyHostFigures): Row[] {
  const what = `${minutes} min of load beside other work on every core`
  return [
    amount(`${what}: switches`, switches),
    plain(`${what}: transactions`, `${acknowledged} acknowledged, ${failures} failed`),
  ]
}

export function withoutControlPlaneRows({ up, down }: WithoutControlPlaneFigures): Row[] {
  return [
    plain('latency with and without the control plane, p99', `${up.latencyMs} ms, ${down.latencyMs} ms`),
    plain('longest time without a block, with and without the control plane', `${up.gapMs} ms, ${down.gapMs} ms`),
  ]
}

export function sharesRows({ signatureMs, missed }: SharesFigures): Row[] {
  return [
    ...Object.entries(signatureMs).map(([key, { runs, median, p99 }]) =>
      plain(`${runs} signatures on three hosts, ${key}: median, 99th percentile`, `${median} ms, ${p99} ms`),
    ),
    plain('blocks of 1 s that a lost master costs with shares, median and most', `${missed.median}, ${missed.max}`),
  ]
}

export function cometbftRows({ signatureMs, silentMs, missed, rates, evidence, migrations }: CometbftFigures): Row[] {
  return [
    ...Object.entries(signatureMs).map(([signer, { runs, median, p99 }]) =>
      plain(`${runs} signatures for CometBFT, ${signer}: median, 99th percentile`, `${median} ms, ${p99} ms`),
    ),
    amount('… added by Baton at the 99th percentile', round(signatureMs.baton.p99 - signatureMs.plain.p99), 'ms'),
    amount('kill → next vote of the CometBFT validator, median', silentMs.median, 'ms'),
    plain('… 99th percentile', `${silentMs.p99} ms`),
    plain('blocks without its vote, median and most', `${missed.median}, ${missed.max}`),
    ...Object.entries(rates).flatMap(([kind, { transactionsPerSecond, blocksPerSecond }]) => [
      plain(`CometBFT, ${kind}: transactions under full load`, `${transactionsPerSecond} /s`),
      plain(`CometBFT, ${kind}: blocks after a validator has lost its host`, `${blocksPerSecond} /s`),
    ]),
    ...migrations.map(({ pauseMs, missed }) =>
      amount(`adopt, ${pauseMs} ms between blocks: most missed`, Math.max(...missed)),
    ),
    amount('proofs of two votes for one place', evidence),
  ]
}

export function cometbftFaultRows({ minutes, faults, notHealed, found, stretches }: CometbftFaultsFigures): Row[] {
  const raised = summarize(stretches.flatMap(({ alertMs }) => alertMs ?? []))
  const { height, written, signed, signedTwice, unknown } = found
  return [
    ...Object.entries(faults).flatMap(([kind, { missed, silentMs }]) => [
      plain(
        `${kind}: clusters hit; blocks without their vote, median and most`,
        `${missed.runs}; ${missed.median}, ${missed.max}`,
      ),
      plain(`${kind}: next vote, median and longest`, `${silentMs.median} ms, ${silentMs.max} ms`),
    ]),
    plain(`${minutes} min of faults: blocks, signatures seen`, `${height}, ${signed}`),
    ...(notHealed === null ? [] : [plain('the network did not recover', notHealed)]),
    plain(
      `stretches of ${STRETCH_BLOCKS} missed blocks; with a new alert; from the last block to it, median and longest`,
      `${stretches.length}; ${raised.runs}; ${raised.runs === 0 ? 'none' : `${raised.median} ms, ${raised.max} ms`}`,
    ),
    amount(`stretches without an alert within ${ALERT_MS_MAX / 1_000} s`, stretches.filter(isSilent).length),
    amount('places signed twice with another content', signedTwice),
    amount(`confirmed writes that were lost, of ${written.confirmed}`, written.lost),
    amount('checks that were not possible', unknown.length),
  ]
}

export function clientRows(figures: ClientOutageFigures): Row[] {
  const away = figures.controlPlaneMs === undefined ? '' : `, ${figures.controlPlaneMs} ms away`
  const layout = `${figures.clusters} × 3 nodes, ${figures.preset}, ${figures.majority ? 'own arbiter' : 'control plane'}${away}`
  return MASTER_FAULTS.map((fault) => {
    const { firstWriteMs, longestWaitMs } = figures[fault]
    const what = `${layout}: ${fault} → a write; longest wait of a write; medians`
    return plain(what, `${firstWriteMs.median} ms; ${longestWaitMs.median} ms`)
  })
}

export function steadyRows({ minutes, suspicions, switches, waitMs }: SteadyFigures): Row[] {
  return [
    plain(`fast, ${waitMs.runs} writes in ${minutes} minutes: suspicions, switches`, `${suspicions}, ${switches}`),
    plain('… wait of a write: median, p99, longest', `${waitMs.median} ms, ${waitMs.p99} ms, ${waitMs.max} ms`),
  ]
}

export function relayRows({ direct, relayed }: RelayFigures): Row[] {
  return [
    plain(
      '4 × 1 nodes, direct and through a relay: round trip of a link',
      `${direct.roundTripMs} ms, ${relayed.roundTripMs} ms`,
    ),
    plain('… median wait of a write', `${direct.waitMs.median} ms, ${relayed.waitMs.median} ms`),
    plain('… p99', `${direct.waitMs.p99} ms, ${relayed.waitMs.p99} ms`),
    plain('… processor time of the relay', `${relayed.relayPercent} % of a core`),
  ]
}

export function narrowLinkRows(figures: NarrowLinkFigures): Row[] {
  return [
    plain(`${figures.megabits} Mbit/s between the sites: a burst takes`, `${figures.burstSeconds} s`),
    plain('… longest wait of a small write', `${figures.longestWaitSeconds} s`),
    plain('… bytes between the sites', `${figures.megabytes} MB`),
    plain('… switches, and failed writes or processes', `${figures.switches}, ${figures.problems}`),
  ]
}

export function provenReadRows({ writeMs, afterWriteMs, laterMs, blocksPerWrite }: ProvenReadFigures): Row[] {
  return [
    plain('proven read right after a write: median, longest', `${afterWriteMs.median} ms, ${afterWriteMs.max} ms`),
    plain('… ÷ the median wait of a write', `${round(afterWriteMs.median / writeMs.median, 2)} (${writeMs.median} ms)`),
    plain('… later, on the idle chain', `${laterMs.median} ms, ${laterMs.max} ms`),
    plain('… blocks for each write, with all these reads', String(round(blocksPerWrite, 2))),
  ]
}

export function besideEtcdRows(outageMs: BesideEtcd): Row[] {
  return Object.entries(outageMs).flatMap(([fault, { baton, etcd }]) => [
    plain(`${fault} → a write, Baton with fast; etcd`, `${baton} ms; ${etcd} ms`),
    amount('… Baton against etcd', round(baton / etcd, 2), 'times'),
  ])
}

export function besideCometbftRows(figures: BesideCometbft): Row[] {
  const { baton, cometbft, freshCometbft, withStandby, overloaded } = figures
  return [
    rateRow('CometBFT, 4 validators', cometbft),
    rateRow('CometBFT, 4 validators, during its warm-up', freshCometbft),
    ...rateRows('4 × 1 nodes', baton),
    against('CometBFT', baton, cometbft),
    ...rateRows('4 × 2 nodes', withStandby),
    against('4 × 1', withStandby, ratesOf(baton)),
    ...rateRows(`4 × 1 nodes at ${OVERLOAD} times the load`, overloaded),
    against('the load that saturates', overloaded, ratesOf(baton)),
  ]
}

export function besideManyCometbftRows({ baton, cometbft }: BesideManyCometbft): Row[] {
  const [better] = Object.values(cometbft).sort((a, b) => median(b) - median(a))
  return [
    ...Object.entries(cometbft).map(([timeouts, rates]) =>
      rateRow(`CometBFT, ${MANY_MEMBERS} validators, ${timeouts} timeouts`, rates),
    ),
    ...rateRows(`${MANY_MEMBERS} × 1 nodes`, baton),
    against('CometBFT at its better setting', baton, better!),
  ]
}

/** Medians of the runs; of memory the most, and of switches the sum. */
export function rateRows(what: string, runs: readonly RateFigures[]): Row[] {
  const middle = (figure: (run: RateFigures) => number) => median(runs.map(figure))
  const [all, main] = [middle((run) => run.mainThreadUs + run.otherThreadsUs), middle((run) => run.mainThreadUs)]
  return [
    rateRow(what, ratesOf(runs)),
    plain('… verifier', [...new Set(runs.flatMap((run) => run.verifiers))].join(', ')),
    plain('… processor time of a master for a transaction; of its main thread', `${all} µs; ${main} µs`),
    amount(
      '… written to its disk for a transaction',
      middle((run) => run.writtenKB),
      'kB',
    ),
    amount(
      '… time for a block',
      middle((run) => run.blockMs.p50),
      'ms',
    ),
    amount('… memory of a node, at most', Math.max(...runs.map((run) => run.peakMB)), 'MB'),
    amount(
      '… switches',
      runs.reduce((sum, run) => sum + run.switches, 0),
    ),
  ]
}

function rateRow(what: string, rates: readonly number[]): Row {
  return plain(`${what}: transactions`, `${median(rates)} /s${rates.length > 1 ? ` (${rates.join(', ')})` : ''}`)
}

function against(what: string, runs: readonly RateFigures[], rates: readonly number[]): Row {
  return amount(`… against ${what}`, round(median(ratesOf(runs)) / median(rates), 2), 'times')
}

function ratesOf(runs: readonly RateFigures[]): readonly number[] {
  return runs.map(({ perSecond }) => perSecond)
}

export function joinRows(figures: JoinFigures): Row[] {
  const { blocks, records, megabytes, start, replay, electableSeconds, peakMB, latencyMs, blockMs, verify } = figures
  const times = round(blockMs.all / blockMs.tenth, 2)
  return [
    amount(`${records} records in ${blocks} blocks: database`, megabytes, 'MB'),
    plain('… a block, with a tenth of them and with all', `${blockMs.tenth} ms, ${blockMs.all} ms: ${times} times`),
    plain('… a node starts after kill -9, and then has', `${start.seconds} s, ${start.residentMB} MB`),
    plain(`… the same with ${replay.writes} writes in its redo file`, `${replay.seconds} s`),
    plain('… a fresh node can be elected after, and has at most', `${electableSeconds} s, ${peakMB} MB`),
    plain('… latency of others, before and meanwhile', `${latencyMs.before} ms, ${latencyMs.meanwhile} ms`),
    plain('… `baton verify`', cost(verify)),
  ]
}

export function largeStateRows([small, large]: readonly [LargeStateFigures, LargeStateFigures]): Row[] {
  const both = (what: string, show: (figures: LargeStateFigures) => string) =>
    plain(what, `${show(small)} → ${show(large)}`)
  const block = (what: string, kind: 'single' | 'bundled') => [
    both(
      `a block of 100 changes in ${what}`,
      ({ block }) => `${block[kind].processorMs} ms, ${block[kind].writtenKB} kB written`,
    ),
    plain(
      '… its processor time grows',
      `${round(large.block[kind].processorMs / small.block[kind].processorMs, 2)} times`,
    ),
  ]
  return [
    both(
      'records',
      ({ records, megabytes, generateSeconds }) => `${records} (${megabytes} MB, made in ${generateSeconds} s)`,
    ),
    ...block('100 transactions', 'single'),
    ...block('one transaction', 'bundled'),
    both('a proof: mean, largest', ({ proofBytes }) => `${proofBytes.mean}, ${proofBytes.max} bytes`),
    both('a node starts after kill -9', ({ startSeconds }) => `${startSeconds} s`),
    both('a fresh node can be elected after, and has at most', ({ join }) => `${join.seconds} s, ${join.peakMB} MB`),
    both('`baton verify`', ({ verify }) => cost(verify)),
  ]
}

function cost({ seconds, processorSeconds, peakMB }: ProcessCost): string {
  return `${seconds} s, ${processorSeconds} s of a core, ${peakMB} MB of memory`
}

export function backupRows({ megabytes, backup, without, meanwhile }: BackupFigures): Row[] {
  const both = (what: keyof typeof without, unit: string) => `${without[what]}${unit}, ${meanwhile[what]}${unit}`
  return [
    plain(`backup of a master under load, ${megabytes} MB`, cost(backup)),
    plain('longest gap between heartbeats at most: without, with backups', both('heartbeatMs', ' ms')),
    plain('latency of a transaction, p99: without, with backups', both('latencyMs', ' ms')),
    plain('longest journal: without, with backups', both('journalMB', ' MB')),
    plain('switches: without, with backups', both('switches', '')),
  ]
}

export function rollForwardRows(figures: RollForwardFigures): Row[] {
  const { blocks, records, blocksPerSecond, processorMsPerBlock, peakMB, runningPeakMB } = figures
  return [
    plain(`rolling forward, ${blocks} blocks with ${records} records`, `${blocksPerSecond} blocks/s`),
    plain('processor time for a block', `${processorMsPerBlock} ms`),
    plain('most memory: rolling forward, a master under load', `${peakMB} MB, ${runningPeakMB} MB`),
  ]
}

export function registryRows(figures: RegistryFigures): Row[] {
  const { nodes, clusters, networks, grantMs, cpuPercent, perNodeHour, perSwitch, sessionsLost, heardPercent } = figures
  const { requests, messages, rowsRead, rowsWritten, activeSeconds } = perNodeHour
  const shape = `${nodes} nodes, ${clusters} clusters, ${networks} networks`
  const under = [
    plain(
      `registry, ${shape}: claim → grant, median and p99`,
      `${grantMs.p50} ms, ${grantMs.p99} ms of ${grantMs.grants}`,
    ),
    plain('registry: workerd, of one core', `${cpuPercent} %`),
    plain('registry: reports answered, sessions lost', `${heardPercent} %, ${sessionsLost.inAll}`),
  ]
  if (!figures.sound) {
    return [
      ...under,
      plain('registry: counted', 'nothing that counts: reports went unanswered, the machine is too busy'),
    ]
  }
  return [
    ...under,
    plain('counted per node and hour: frames in, requests', `${round(messages)}, ${round(requests)}`),
    plain('counted per node and hour: rows written, rows read', `${round(rowsWritten)}, ${round(rowsRead)}`),
    plain('counted per node and hour: objects at work', `${round(activeSeconds)} s`),
    plain('counted per planned switch: requests, rows written', `${perSwitch.requests}, ${perSwitch.rowsWritten}`),
    ...figures.monthly.map(({ nodes: size, cost }) =>
      amount(`control plane of ${size} nodes, a month`, round(cost.total, 2), 'US dollars'),
    ),
  ]
}

function change({ before, after }: BlockRates): string {
  const show = ({ perSecond, longestGapMs, latencyMs }: Span) =>
    `${perSecond} blocks/s, longest gap ${longestGapMs} ms, latency ${latencyMs} ms`
  return `${show(before)} → ${show(after)}`
}

export function amount(what: string, value: number, unit = ''): Row {
  return plain(what, `${value} ${unit}`.trim())
}

function plain(what: string, measured: string): Row {
  return { what, measured }
}

export function workRow({ kind, actions, transactionMs, blockMs, trialMs }: WorkFigures): Row {
  return plain(
    `${kind} (${actions}): transaction, block, its trial`,
    `${transactionMs} ms, ${blockMs} ms, ${trialMs} ms`,
  )
}

export function verifierRow({ load, dalekUs, sodiumUs }: VerifierFigures): Row {
  return plain(
    `${load}: curve25519-dalek; libsodium`,
    `${dalekUs} µs; ${sodiumUs} µs: ${round(dalekUs / sodiumUs, 2)} times`,
  )
}
