/** Prints the goals and whether they were met. A missed goal is not a failure. */
import type { BulkFigures } from './bulk.ts'
import type { BusyHostFigures } from './busy-host.ts'
import type { CometbftFigures } from './cometbft.ts'
import type { CometbftFaultsFigures } from './cometbft-faults.ts'
import type { FootprintFigures } from './footprint.ts'
import type { GrowthFigures } from './growth.ts'
import type { JoinFigures } from './join.ts'
import type { Machine } from './machine.ts'
import type { OutageFigures, OutageKind } from './outage.ts'
import type { PeersFigures } from './peers.ts'
import type { PressureFigures } from './pressure.ts'
import type { RegistryFigures } from './registry/measure.ts'
import type { StageFigures } from './stages.ts'
import type { BlockRates, Span, StandbyFigures } from './standby.ts'
import { round } from './statistics.ts'
import type { RateFigures, ThroughputFigures } from './throughput.ts'

/** All results of one pass. Parts that were not requested are missing. */
export interface Figures {
  readonly injectFsyncMs: number
  readonly outage: Partial<Record<OutageKind, OutageFigures>>
  readonly throughput?: ThroughputFigures
  readonly stages?: { readonly alone: StageFigures; readonly running: RateFigures }
  /** Records per second. */
  readonly bundles?: number
  readonly bulk?: BulkFigures
  readonly footprint?: FootprintFigures
  readonly growth?: readonly GrowthFigures[]
  readonly standby?: StandbyFigures
  readonly pressure?: PressureFigures
  readonly busyHost?: BusyHostFigures
  readonly join?: JoinFigures
  readonly registry?: RegistryFigures
  readonly cometbft?: CometbftFigures
  readonly cometbftFaults?: CometbftFaultsFigures
  readonly peers?: PeersFigures
}

export interface Row {
  readonly what: string
  readonly measured: string
  readonly goal: string
  readonly met: 'goal' | 'accepted' | 'missed' | ''
}

export function rows(figures: Figures, machine: Machine): Row[] {
  const { outage, throughput, bulk, footprint, growth = [], standby, pressure, busyHost, join, registry } = figures
  return [
    ...(outage.kill === undefined ? [] : killRows(outage.kill)),
    ...(outage['member-kill'] === undefined ? [] : memberKillRows(outage['member-kill'])),
    ...(outage.freeze === undefined
      ? []
      : [atMost('freeze → voting again, median', outage.freeze.outageMs.median, 1_500, 'ms')]),
    ...(outage.site === undefined
      ? []
      : [atMost('site lost → next block, median', outage.site.networkStallMs.median, 2_000, 'ms')]),
    ...(throughput === undefined ? [] : throughputRows(throughput, machine, figures.injectFsyncMs)),
    ...(figures.stages === undefined ? [] : stageRows(figures.stages)),
    ...(figures.bundles === undefined
      ? []
      : [higher('records in bundles of 100, 4 × 1 nodes', figures.bundles, '/s', 10_000, 5_000)]),
    ...(bulk === undefined ? [] : bulkRows(bulk)),
    ...(footprint === undefined ? [] : footprintRows(footprint)),
    ...growth.flatMap(growthRows),
    ...(standby === undefined ? [] : standbyRows(standby)),
    ...(pressure === undefined ? [] : pressureRows(pressure)),
    ...(busyHost === undefined ? [] : busyHostRows(busyHost)),
    ...(join === undefined ? [] : joinRows(join)),
    ...(registry === undefined ? [] : registryRows(registry)),
    ...(figures.cometbft === undefined ? [] : cometbftRows(figures.cometbft)),
    ...(figures.cometbftFaults === undefined ? [] : cometbftFaultRows(figures.cometbftFaults)),
    ...(figures.peers === undefined ? [] : peersRows(figures.peers)),
  ]
}

/** MJ1 has no goal of its own. Its cost shows in comparison with an authority, which on one machine has no network distance. */
function memberKillRows({ outageMs, detectMs, grantMs }: OutageFigures): Row[] {
  return [
    plain('its own arbiter: kill -9 → voting again, median, p99', `${outageMs.median} ms, ${outageMs.p99} ms`),
    plain('its own arbiter: kill -9: detected, granted, median', `${detectMs.median} ms, ${grantMs.median} ms`),
  ]
}

function killRows({ outageMs, detectMs, grantMs }: OutageFigures): Row[] {
  return [
    graded('kill -9 → voting again, median', outageMs.median, 'ms', [
      outageMs.median <= 140,
      outageMs.median <= 300,
      '≤ 140 ms (accepted ≤ 300 ms)',
    ]),
    atMost('kill -9 → voting again, p99', outageMs.p99, 1_000, 'ms'),
    plain('kill -9: detected, granted, median', `${detectMs.median} ms, ${grantMs.median} ms`),
  ]
}

function throughputRows({ perSecond, latencyMs }: ThroughputFigures, machine: Machine, injectFsyncMs: number): Row[] {
  const [goal, accepted] = injectFsyncMs === 0 ? [10, 25] : [40, 60]
  return [
    graded('signed 256 B transactions, 4 clusters × 2 nodes', perSecond, '/s', [
      perSecond >= 2_000,
      perSecond >= 1_000,
      '≥ 2,000/s (accepted ≥ 1,000/s)',
    ]),
    plain('this machine verifies, per core', `${machine.verifyPerSecond}/s`),
    lower('latency at 100/s, median', latencyMs.p50, 'ms', goal, accepted),
    plain('latency at 100/s, p99', `${latencyMs.p99} ms`),
  ]
}

function stageRows({ alone, running }: NonNullable<Figures['stages']>): Row[] {
  return [
    ...Object.entries(alone).flatMap(([workload, stages]) =>
      Object.entries(stages).map(([stage, us]) => plain(`${workload}: ${stage}`, `${us} µs`)),
    ),
    lower(`a master at ${running.perSecond}/s: main thread for each transaction`, running.mainThreadUs, 'µs', 50, 75),
    plain('… its other threads', `${running.otherThreadsUs} µs`),
    lower('… its resident memory', running.residentMB, 'MB', 180, 240),
    atMost('… time for a block, median', running.blockMs.p50, 250, 'ms'),
    atMost('… time for a block, 90th percentile', running.blockMs.p90, 250, 'ms'),
  ]
}

function bulkRows({ singlePerSecond, sharedPerSecond }: BulkFigures): Row[] {
  const times = round(sharedPerSecond / singlePerSecond, 1)
  return [
    plain('`baton submit`, one transaction for each record', `${singlePerSecond} records/s`),
    graded('`baton submit`, records that share transactions', sharedPerSecond, 'records/s', [
      times >= 4,
      true,
      `4 times as many (${times} times)`,
    ]),
  ]
}

function footprintRows({ idleMB, afterLoadMB, idleCpuPercent, growthPercent, loadMinutes }: FootprintFigures): Row[] {
  return [
    atMost('resident per node, idle', idleMB.max, 150, 'MB'),
    atMost(`resident per node after ${loadMinutes} min of load`, afterLoadMB.max, 220, 'MB'),
    atMost('growth over the second half of the load', growthPercent, 5, '%'),
    atMost('idle node, of one core', idleCpuPercent.max, 5, '%'),
  ]
}

/** Measured over some seconds. A million transactions take hours at these rates, so their size is extrapolated. */
function growthRows({ perSecond, blocksPerSecond, bytesPerTransaction, latencyMs }: GrowthFigures): Row[] {
  const what = `single transactions at ${perSecond}/s`
  return [
    plain(`${what}: blocks, latency median and p99`, `${blocksPerSecond}/s, ${latencyMs.p50} ms, ${latencyMs.p99} ms`),
    plain(`${what}: database for a million, extrapolated`, `${round(bytesPerTransaction / 1_000, 2)} GB`),
  ]
}

function standbyRows({ alone, withStandby, blocksAlone, blocksWithStandby }: StandbyFigures): Row[] {
  return [
    plain('cost of the standby: throughput', `${alone.perSecond}/s alone, ${withStandby.perSecond}/s with it`),
    lower('… less', round(100 - (100 * withStandby.perSecond) / alone.perSecond), '%', 5, 15),
    plain('cost of the standby: latency', `${alone.latencyMs.p50} ms alone, ${withStandby.latencyMs.p50} ms with it`),
    plain('master dead for good, alone', change(blocksAlone)),
    plain('master dead for good, with standby', change(blocksWithStandby)),
  ]
}

/** Half of `suspectAfter` of the preset `lan`. */
const HEARTBEAT_MS = 250

function pressureRows({ readers, posts, switches, heartbeatMs, delayMs, proofs, posted }: PressureFigures): Row[] {
  const what = `${readers} readers of proofs and ${posts} of the largest posts at once`
  return [
    lower(`${readers} readers of proofs: longest delay of a heartbeat, at most`, delayMs, 'ms', 5, 20),
    atMost(`${what}: switches`, switches, 0, ''),
    atMost(`${what}: latest heartbeat`, heartbeatMs, HEARTBEAT_MS, 'ms'),
    plain(`${what}: answers by status`, `proofs ${JSON.stringify(proofs)}, posts ${JSON.stringify(posted)}`),
  ]
}

function busyHostRows({ minutes, switches, acknowledged, failures }: BusyHostFigures): Row[] {
  const what = `${minutes} min of load beside other work on every core`
  return [
    atMost(`${what}: switches`, switches, 0, ''),
    plain(`${what}: transactions`, `${acknowledged} acknowledged, ${failures} failed`),
  ]
}

function cometbftRows({ signatureMs, silentMs, missed, rates, evidence, migrations }: CometbftFigures): Row[] {
  return [
    ...Object.entries(signatureMs).map(([signer, { runs, median, p99 }]) =>
      plain(`${runs} signatures for CometBFT, ${signer}: median, 99th percentile`, `${median} ms, ${p99} ms`),
    ),
    atMost('… added by Baton at the 99th percentile', round(signatureMs.baton.p99 - signatureMs.plain.p99), 5, 'ms'),
    atMost('kill → next vote of the CometBFT validator, median', silentMs.median, 2_000, 'ms'),
    plain('… 99th percentile', `${silentMs.p99} ms`),
    plain('blocks without its vote, median and most', `${missed.median}, ${missed.max}`),
    ...Object.entries(rates).flatMap(([kind, { transactionsPerSecond, blocksPerSecond }]) => [
      plain(`CometBFT, ${kind}: transactions under full load`, `${transactionsPerSecond} /s`),
      plain(`CometBFT, ${kind}: blocks after a validator has lost its host`, `${blocksPerSecond} /s`),
    ]),
    ...migrations.map(({ pauseMs, missed }) =>
      atMost(`adopt, ${pauseMs} ms between blocks: most missed`, Math.max(...missed), 1, ''),
    ),
    atMost('proofs of two votes for one place', evidence, 0, ''),
  ]
}

function cometbftFaultRows({ minutes, faults, notHealed, found }: CometbftFaultsFigures): Row[] {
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
    atMost('places signed twice with another content', signedTwice, 0, ''),
    atMost(`confirmed writes that were lost, of ${written.confirmed}`, written.lost, 0, ''),
    atMost('checks that were not possible', unknown.length, 0, ''),
  ]
}

function peersRows({ turns, outageMs, perSecond }: PeersFigures): Row[] {
  const outage = round(outageMs.baton / outageMs.etcd, 2)
  const rate = round(perSecond.baton / perSecond.cometbft, 2)
  return [
    plain(`kill → voting again, Baton; → a write, etcd; ${turns} turns`, `${outageMs.baton} ms; ${outageMs.etcd} ms`),
    lower('… Baton against etcd', outage, 'times', 1, 1.2),
    plain(
      '… a network of one cluster, three nodes like etcd',
      `${outageMs.oneCluster} ms; ${round(outageMs.oneCluster / outageMs.etcd, 2)} times`,
    ),
    plain('transactions of 4 × 1 nodes, Baton; CometBFT', `${perSecond.baton} /s; ${perSecond.cometbft} /s`),
    higher('… Baton against CometBFT', rate, 'times', 1.5, 1),
  ]
}

function joinRows({ blocks, records, electableSeconds, peakMB, latencyMs, blockMs }: JoinFigures): Row[] {
  const what = `a fresh node, ${records} records and ${blocks} blocks`
  const times = round(blockMs.all / blockMs.tenth, 2)
  return [
    atMost(`${what}: can be elected after`, electableSeconds, 120, 's'),
    atMost(`${what}: its memory at most`, peakMB, 400, 'MB'),
    atMost(
      `latency of others meanwhile (${latencyMs.before} ms before)`,
      latencyMs.meanwhile,
      2 * latencyMs.before,
      'ms',
    ),
    atMost(`a block with ten times the records (${round(blockMs.tenth, 2)} ms with a tenth)`, times, 1.5, 'times'),
  ]
}

/** Goals in US dollars per month, by the number of nodes. Other sizes have no goal. */
const COST_GOALS: Readonly<Record<number, number>> = { 100: 10, 1000: 100 }

function registryRows(figures: RegistryFigures): Row[] {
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
    ...figures.monthly.map(({ nodes: size, cost }) => {
      const [what, dollars] = [`control plane of ${size} nodes, a month`, round(cost.total, 2)] as const
      const goal = COST_GOALS[size]
      return goal === undefined ? plain(what, `${dollars} US dollars`) : below(what, dollars, goal, 'US dollars')
    }),
  ]
}

function change({ before, after }: BlockRates): string {
  const show = ({ perSecond, longestGapMs, latencyMs }: Span) =>
    `${perSecond} blocks/s, longest gap ${longestGapMs} ms, latency ${latencyMs} ms`
  return `${show(before)} → ${show(after)}`
}

function atMost(what: string, value: number, bound: number, unit: string): Row {
  return graded(what, value, unit, [value <= bound, value <= bound, `≤ ${bound.toLocaleString('en')} ${unit}`])
}

function below(what: string, value: number, bound: number, unit: string): Row {
  return graded(what, value, unit, [value < bound, value < bound, `< ${bound.toLocaleString('en')} ${unit}`])
}

function lower(what: string, value: number, unit: string, goal: number, accepted: number): Row {
  return graded(what, value, unit, [value <= goal, value <= accepted, `≤ ${goal} ${unit} (accepted ≤ ${accepted})`])
}

function higher(what: string, value: number, unit: string, goal: number, accepted: number): Row {
  return graded(what, value, unit, [value >= goal, value >= accepted, `≥ ${goal} ${unit} (accepted ≥ ${accepted})`])
}

function graded(what: string, value: number, unit: string, [goal, accepted, text]: [boolean, boolean, string]): Row {
  return { what, measured: `${value} ${unit}`, goal: text, met: goal ? 'goal' : accepted ? 'accepted' : 'missed' }
}

function plain(what: string, measured: string): Row {
  return { what, measured, goal: '', met: '' }
}
