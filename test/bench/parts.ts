/** The parts of the bench, by their names in `--only`. */

import type { TimingPreset } from '@baton/shared/formats/genesis/genesis'
import { againstReleaseRows, isAsFastAsRelease, measureAgainstRelease } from './against-release.ts'
import { ageRows, measureAge } from './age.ts'
import { measureBackup } from './backup.ts'
import type { BenchOptions } from './bench-network.ts'
import { measureBulk } from './bulk.ts'
import { measureBusyHost } from './busy-host.ts'
import { measureClientOutages } from './client-outage.ts'
import { closedApiRows, measureClosedApi } from './closed-api.ts'
import { measureCometbft } from './cometbft.ts'
import { measureCometbftFaults } from './cometbft-faults.ts'
import { measureShares } from './cometbft-shares.ts'
import { measureCosmosSdk } from './cosmos-sdk.ts'
import { measureCost } from './cost.ts'
import { engineLogRows, measureEngineLog } from './engine-log.ts'
import { firstRunRows, measureFirstRun } from './first-run.ts'
import { measureFootprint } from './footprint.ts'
import { measureGrowth } from './growth.ts'
import { type JoinOptions, measureJoin } from './join.ts'
import { measureLargeState } from './large-state.ts'
import { type LossOptions, lossRows, measureLosses } from './losses.ts'
import type { Machine } from './machine.ts'
import { measureMemberChanges } from './member-changes.ts'
import { measureNarrowLinks } from './narrow-link.ts'
import { measureOutage, type OutageKind } from './outage.ts'
import { measureBesideCometbft, measureBesideEtcd, measureBesideManyCometbft } from './peers.ts'
import { measurePressure } from './pressure.ts'
import { measureProvenReads } from './proven-reads.ts'
import { carriesAsMuchAsRelease, measureRateAgainstRelease, rateAgainstReleaseRows } from './rate-against-release.ts'
import { measureRegistry } from './registry/measure.ts'
import { measureRestore } from './registry/restore.ts'
import { measureRelay } from './relay.ts'
import { measureRollForward } from './roll-forward.ts'
import * as rows from './rows.ts'
import { measureStages } from './stages.ts'
import { measureStandby } from './standby.ts'
import { measureSteady } from './steady.ts'
import { isQuickTest, measureTestNetwork, testNetworkRows } from './test-network.ts'
import { type FullLoad, measureBundles, measureRate, measureThroughput } from './throughput.ts'
import { measureVerifiers } from './verifier.ts'
import { measureWithoutControlPlane } from './without-control-plane.ts'
import { measureWork } from './work.ts'

export interface Settings {
  readonly injectFsyncMs: number
  readonly runs: number
  readonly loadMinutes: number
  readonly ageMinutes: number
  readonly faultMinutes: number
  readonly faultPreset: TimingPreset
  readonly chain: JoinOptions
  /** Of the part `large-state`, which compares them with `chain.records`. */
  readonly largeRecords: number
  readonly registry: { readonly nodes: number; readonly seconds: number }
  /** Of the part `rate`. */
  readonly rate: { readonly network: Omit<BenchOptions, 'injectFsyncMs'>; readonly load: FullLoad }
  readonly losses: LossOptions
  readonly machine: Machine
}

export interface Measured {
  readonly figures: unknown
  readonly rows: readonly rows.Row[]
  /** If false, the bench exits with 1. */
  readonly hasPassed: boolean
}

type Part = (settings: Settings) => Promise<Measured>

/** They run once for each value of `--fsync`. */
export const ON_EACH_DISK: Readonly<Record<string, Part>> = {
  kill: part(outage('kill'), rows.killRows),
  'member-kill': part(outage('member-kill'), rows.memberKillRows),
  freeze: part(outage('freeze'), ({ outageMs }) => [
    rows.amount('freeze → voting again, median', outageMs.median, 'ms'),
  ]),
  site: part(outage('site'), ({ networkStallMs }) => [
    rows.amount('site lost → next block, median', networkStallMs.median, 'ms'),
  ]),
  throughput: part((given) => measureThroughput(nodes(2, given)), rows.throughputRows),
  bundles: part(
    (given) => measureBundles(nodes(1, given)),
    (rate) => [rows.amount('records in bundles of 100, 4 × 1 nodes', rate, '/s')],
  ),
  bulk: part((given) => measureBulk(nodes(1, given)), rows.bulkRows),
  cost: part(
    ({ injectFsyncMs }) => measureCost(injectFsyncMs),
    (all) => all.flatMap(rows.costRows),
  ),
  footprint: part((given) => measureFootprint(given.loadMinutes, nodes(3, given)), rows.footprintRows),
  growth: part(
    (given) => measureGrowth(nodes(2, given)),
    (all) => all.flatMap(rows.growthRows),
  ),
  standby: part(({ injectFsyncMs }) => measureStandby({ injectFsyncMs }), rows.standbyRows),
}

/** A slower disk makes no difference to these. */
export const ONCE: Readonly<Record<string, Part>> = {
  client: part(
    ({ runs }) => measureClientOutages(runs),
    (all) => all.flatMap(rows.clientRows),
  ),
  rate: part(
    ({ rate }) => measureRate({ ...rate.network, injectFsyncMs: 0 }, rate.load),
    (figures) => rows.rateRows('full load', [figures]),
  ),
  steady: part(({ loadMinutes }) => measureSteady(loadMinutes), rows.steadyRows),
  relay: part(measureRelay, rows.relayRows),
  'member-changes': part(measureMemberChanges, rows.memberChangeRows),
  'many-members': part(
    (given) => measureThroughput({ ...nodes(1, given), clusters: 16, preset: 'metro' }),
    rows.manyMembersRows,
  ),
  'proven-reads': part(({ runs }) => measureProvenReads(runs), rows.provenReadRows),
  stages: part(
    async (given) => ({ alone: measureStages(), running: await measureRate(nodes(1, given)) }),
    rows.stageRows,
  ),
  work: part(
    async () => measureWork(),
    (all) => all.map(rows.workRow),
  ),
  pressure: part(measurePressure, rows.pressureRows),
  'busy-host': part(({ loadMinutes }) => measureBusyHost(loadMinutes), rows.busyHostRows),
  'without-control-plane': part(measureWithoutControlPlane, rows.withoutControlPlaneRows),
  join: part(({ chain }) => measureJoin(chain), rows.joinRows),
  backup: part(({ chain }) => measureBackup(chain), rows.backupRows),
  'roll-forward': part(({ chain }) => measureRollForward(chain), rows.rollForwardRows),
  registry: part(({ registry }) => measureRegistry(registry), rows.registryRows),
  'empty-control-plane': part(
    async () => [await measureRestore(4), await measureRestore(64)],
    (all) => all.map(({ members, ms }) => rows.amount(`start → all registries grant, ${members} × 2 nodes`, ms, 'ms')),
  ),
}

/** They need programs that have to be installed first, or much time and disk, or can fail the run. They run once, when they are named. */
export const FOREIGN: Readonly<Record<string, Part>> = {
  'against-release': part(measureAgainstRelease, againstReleaseRows, isAsFastAsRelease),
  'rate-against-release': part(measureRateAgainstRelease, rateAgainstReleaseRows, carriesAsMuchAsRelease),
  'closed-api': part(({ runs }) => measureClosedApi(runs), closedApiRows),
  'first-run': part(({ runs }) => measureFirstRun(runs), firstRunRows),
  'test-network': part(({ runs }) => measureTestNetwork(runs), testNetworkRows, isQuickTest),
  age: part(({ ageMinutes }) => measureAge(ageMinutes), ageRows),
  cometbft: part(({ runs }) => measureCometbft(runs), rows.cometbftRows),
  'cometbft-shares': part(({ runs }) => measureShares(runs), rows.sharesRows),
  'cometbft-faults': part(
    ({ faultMinutes, faultPreset }) => measureCometbftFaults(faultMinutes, faultPreset),
    rows.cometbftFaultRows,
  ),
  'cosmos-sdk': part(
    ({ runs }) => measureCosmosSdk(runs),
    (all) =>
      Object.entries(all).map(([fault, missed]) =>
        rows.amount(`Cosmos SDK, ${fault} → missed, at most`, Math.max(...missed), 'blocks'),
      ),
  ),
  'engine-log': part(({ runs }) => measureEngineLog(runs), engineLogRows),
  losses: part(({ runs, losses }) => measureLosses(runs, losses), lossRows),
  'narrow-link': part(measureNarrowLinks, (all) => all.flatMap(rows.narrowLinkRows)),
  verifier: part(
    async () => measureVerifiers(),
    (all) => all.map(rows.verifierRow),
  ),
  'large-state': part(async ({ chain, largeRecords, rate: { load } }) => {
    return [
      await measureLargeState(chain.records, load.seconds),
      await measureLargeState(largeRecords, load.seconds),
    ] as const
  }, rows.largeStateRows),
  'beside-cometbft': part(({ runs }) => measureBesideCometbft(runs), rows.besideCometbftRows),
  'beside-cometbft-16': part(({ runs }) => measureBesideManyCometbft(runs), rows.besideManyCometbftRows),
  'beside-etcd': part(({ runs }) => measureBesideEtcd(runs), rows.besideEtcdRows),
}

function part<Figures>(
  measure: (settings: Settings) => Promise<Figures>,
  rowsOf: (figures: Figures, machine: Machine) => readonly rows.Row[],
  passes: (figures: Figures) => boolean = () => true,
): Part {
  return async (settings) => {
    const figures = await measure(settings)
    return { figures, rows: rowsOf(figures, settings.machine), hasPassed: passes(figures) }
  }
}

function outage(kind: OutageKind) {
  return (given: Settings) => measureOutage(kind, given.runs, nodes(3, given))
}

function nodes(nodesPerCluster: number, { injectFsyncMs }: Settings) {
  return { nodesPerCluster, injectFsyncMs }
}
