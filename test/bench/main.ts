/**
 * `npm run bench` measures outages, throughput, footprint, growth of the database, and what a standby costs and saves: first on this machine's
 * disk, then with 5 ms added to every fsync. It then measures once what clients can do to a master, the effect of other work on the host, and the
 * control plane under the load of many clusters. Writes `bench-results/TIME.json` and prints a table in Markdown.
 *
 *     npm run bench -- --runs 20 --only kill,member-kill,freeze,site,throughput,bulk,footprint,growth,standby,pressure --load-minutes 10 --fsync 0,5
 *     npm run bench -- --only client --runs 9
 *     npm run bench -- --only steady --load-minutes 10
 *     npm run bench -- --only busy-host --load-minutes 30
 *     npm run bench -- --only without-control-plane
 *     npm run bench -- --only join --blocks 200000 --records 1000000
 *     npm run bench -- --only backup --blocks 200000 --records 1000000
 *     npm run bench -- --only cometbft --runs 10
 *     npm run bench -- --only cometbft-faults --fault-minutes 60 --fault-preset metro
 *     npm run bench -- --only peers --runs 20
 *     npm run bench -- --only registry --nodes 1000 --count-seconds 120
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { TIMING_PRESETS, type TimingPreset } from '@baton/shared/genesis'
import { measureBackup } from './backup.ts'
import { measureBulk } from './bulk.ts'
import { measureBusyHost } from './busy-host.ts'
import { measureClientOutages } from './client-outage.ts'
import { measureCometbft } from './cometbft.ts'
import { measureCometbftFaults } from './cometbft-faults.ts'
import { measureFootprint } from './footprint.ts'
import { measureGrowth } from './growth.ts'
import { measureJoin } from './join.ts'
import { measureMachine } from './machine.ts'
import { measureOutage, OUTAGE_KINDS, type OutageFigures, type OutageKind } from './outage.ts'
import { measurePeers } from './peers.ts'
import { measurePressure } from './pressure.ts'
import { measureProvenReads } from './proven-reads.ts'
import { measureRegistry } from './registry/measure.ts'
import { measureRelay } from './relay.ts'
import { type Figures, type Row, rows } from './rows.ts'
import { measureStages } from './stages.ts'
import { measureStandby } from './standby.ts'
import { measureSteady } from './steady.ts'
import { measureBundles, measureRate, measureThroughput } from './throughput.ts'
import { measureWithoutControlPlane } from './without-control-plane.ts'

const PARTS = [
  ...OUTAGE_KINDS,
  'client',
  'steady',
  'relay',
  'proven-reads',
  'throughput',
  'stages',
  'bundles',
  'bulk',
  'footprint',
  'growth',
  'standby',
  'pressure',
  'busy-host',
  'without-control-plane',
  'join',
  'backup',
  'registry',
  'cometbft',
  'cometbft-faults',
  'peers',
] as const
/** They need programs that have to be installed first. */
const FOREIGN: readonly string[] = ['cometbft', 'cometbft-faults', 'peers']

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '20' },
    only: { type: 'string', default: PARTS.filter((part) => !FOREIGN.includes(part)).join(',') },
    'load-minutes': { type: 'string', default: '10' },
    'fault-minutes': { type: 'string', default: '60' },
    'fault-preset': { type: 'string', default: 'metro' },
    fsync: { type: 'string', default: '0,5' },
    nodes: { type: 'string', default: '1000' },
    'count-seconds': { type: 'string', default: '120' },
    blocks: { type: 'string', default: '200000' },
    records: { type: 'string', default: '1000000' },
  },
})
const parts = new Set(values.only.split(','))
const unknown = [...parts].filter((part) => !(PARTS as readonly string[]).includes(part))
if (unknown.length > 0) {
  console.error(`no part ${unknown.join(', ')}; there are: ${PARTS.join(', ')}`)
  process.exit(2)
}

const faultPreset = values['fault-preset'] as TimingPreset
if (!Object.hasOwn(TIMING_PRESETS, faultPreset)) {
  console.error(`no preset ${faultPreset}; there are: ${Object.keys(TIMING_PRESETS).join(', ')}`)
  process.exit(2)
}

const joinOptions = { blocks: Number(values.blocks), records: Number(values.records) }
const registryOptions = { nodes: Number(values.nodes), seconds: Number(values['count-seconds']) }
const numbers = [...Object.values(registryOptions), ...Object.values(joinOptions)]
if (!numbers.every((value) => Number.isSafeInteger(value) && value > 0)) {
  console.error('--nodes, --count-seconds, --blocks and --records must be whole numbers above 0')
  process.exit(2)
}

const machine = measureMachine()
console.log(`${machine.cores} × ${machine.model}, ${machine.memoryMB} MB, Node ${machine.node}`)
console.log(
  `Ed25519 verify ${machine.verifyPerSecond}/s per core, fsync p50 ${machine.fsyncMs.p50} ms, p99 ${machine.fsyncMs.p99} ms`,
)

const passes: Figures[] = []
/** A slower disk makes no difference to these parts. */
const ONCE = new Set([
  'client',
  'relay',
  'steady',
  'proven-reads',
  'stages',
  'pressure',
  'busy-host',
  'without-control-plane',
  'join',
  'backup',
  'registry',
  ...FOREIGN,
])
const onlyOnce = [...parts].every((part) => ONCE.has(part))
for (const injectFsyncMs of onlyOnce ? [0] : values.fsync.split(',').map(Number)) {
  const figures = await measure(injectFsyncMs)
  passes.push(figures)
  console.log(`\n${injectFsyncMs === 0 ? 'this disk' : `with ${injectFsyncMs} ms added to every fsync`}\n`)
  console.log(table(rows(figures, machine)))
}

const folder = join(import.meta.dirname, '../../bench-results')
mkdirSync(folder, { recursive: true })
const file = join(folder, `${new Date().toISOString().replaceAll(':', '-').slice(0, 19)}.json`)
writeFileSync(file, `${JSON.stringify({ machine, passes }, null, 2)}\n`)
console.log(`\nwritten to ${file}`)

async function measure(injectFsyncMs: number): Promise<Figures> {
  const three = { nodesPerCluster: 3, injectFsyncMs }
  const outage: Partial<Record<OutageKind, OutageFigures>> = {}
  for (const kind of OUTAGE_KINDS) {
    if (parts.has(kind)) outage[kind] = await measureOutage(kind, Number(values.runs), three)
  }
  return {
    injectFsyncMs,
    outage,
    ...(parts.has('client') && passes.length === 0 ? { client: await measureClientOutages(Number(values.runs)) } : {}),
    ...(parts.has('steady') && passes.length === 0
      ? { steady: await measureSteady(Number(values['load-minutes'])) }
      : {}),
    ...(parts.has('relay') && passes.length === 0 ? { relay: await measureRelay() } : {}),
    ...(parts.has('proven-reads') && passes.length === 0
      ? { provenReads: await measureProvenReads(Number(values.runs)) }
      : {}),
    ...(parts.has('throughput') ? { throughput: await measureThroughput({ nodesPerCluster: 2, injectFsyncMs }) } : {}),
    ...(parts.has('bulk') ? { bulk: await measureBulk({ nodesPerCluster: 1, injectFsyncMs }) } : {}),
    ...(parts.has('footprint') ? { footprint: await measureFootprint(Number(values['load-minutes']), three) } : {}),
    ...(parts.has('growth') ? { growth: await measureGrowth({ nodesPerCluster: 2, injectFsyncMs }) } : {}),
    ...(parts.has('standby') ? { standby: await measureStandby({ injectFsyncMs }) } : {}),
    ...(parts.has('pressure') && passes.length === 0 ? { pressure: await measurePressure() } : {}),
    ...(parts.has('busy-host') && passes.length === 0
      ? { busyHost: await measureBusyHost(Number(values['load-minutes'])) }
      : {}),
    ...(parts.has('without-control-plane') && passes.length === 0
      ? { withoutControlPlane: await measureWithoutControlPlane() }
      : {}),
    ...(parts.has('join') && passes.length === 0 ? { join: await measureJoin(joinOptions) } : {}),
    ...(parts.has('backup') && passes.length === 0 ? { backup: await measureBackup(joinOptions) } : {}),
    ...(parts.has('registry') && passes.length === 0 ? { registry: await measureRegistry(registryOptions) } : {}),
    ...(parts.has('cometbft') && passes.length === 0 ? { cometbft: await measureCometbft(Number(values.runs)) } : {}),
    ...(parts.has('cometbft-faults') && passes.length === 0
      ? { cometbftFaults: await measureCometbftFaults(Number(values['fault-minutes']), faultPreset) }
      : {}),
    ...(parts.has('bundles') ? { bundles: await measureBundles({ nodesPerCluster: 1, injectFsyncMs }) } : {}),
    ...(parts.has('stages') && passes.length === 0
      ? { stages: { alone: measureStages(), running: await measureRate({ nodesPerCluster: 1, injectFsyncMs }) } }
      : {}),
    ...(parts.has('peers') && passes.length === 0 ? { peers: await measurePeers(Number(values.runs)) } : {}),
  }
}

function table(lines: readonly Row[]): string {
  const cells = lines.map(({ what, measured }) => `| ${what} | ${measured} |`)
  return ['| figure | measured |', '|---|---|', ...cells].join('\n')
}
