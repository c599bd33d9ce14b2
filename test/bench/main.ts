/**
 * `npm run bench` runs the parts in `parts.ts`, prints a table in Markdown for each, and writes `bench-results/TIME.json`.
 *
 *     npm run bench -- --runs 20 --only kill,member-kill,freeze,site,throughput,bulk,footprint,growth,standby,pressure --load-minutes 10 --fsync 0,5
 *     npm run bench -- --only client --runs 9
 *     npm run bench -- --only against-release --without-dalek
 *     npm run bench -- --only losses --runs 4 --losses none,silent,site --loss-nodes 2 --turns c1,c3 --against ../other --without-return --without-etcd
 *     npm run bench -- --only closed-api --runs 20
 *     npm run bench -- --only steady --load-minutes 10
 *     npm run bench -- --only age --age-minutes 120
 *     npm run bench -- --only busy-host --load-minutes 30
 *     npm run bench -- --only without-control-plane
 *     npm run bench -- --only join --blocks 200000 --records 1000000
 *     npm run bench -- --only backup --blocks 200000 --records 1000000
 *     npm run bench -- --only roll-forward --blocks 10000 --records 500000
 *     npm run bench -- --only large-state --records 1000000 --large-records 40000000 --seconds 60
 *     npm run bench -- --only reads --records 1000000 --runs 5
 *     npm run bench -- --only cometbft --runs 10
 *     npm run bench -- --only cometbft-faults --fault-minutes 60 --fault-preset metro
 *     npm run bench -- --only beside-cometbft,beside-cometbft-16,beside-etcd --runs 5
 *     npm run bench -- --only rate --members 16 --cluster-nodes 1 --preset metro --requests 96 --keys 64 --seconds 30
 *     npm run bench -- --only registry --nodes 1000 --count-seconds 120
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { TIMING_PRESETS, type TimingPreset } from '@baton/shared/formats/genesis/genesis'
import { lockMachine } from '../checks/lock.ts'
import { LOSSES, MEMBERS } from './losses.ts'
import { measureMachine } from './machine.ts'
import { FOREIGN, ON_EACH_DISK, ONCE } from './parts.ts'
import { publishedProgram } from './program.ts'
import { SATURATING } from './throughput.ts'

const PARTS = { ...ON_EACH_DISK, ...ONCE, ...FOREIGN }

const {
  values: {
    'without-dalek': withoutDalek,
    'without-return': withoutReturn,
    'without-etcd': withoutEtcd,
    against,
    ...values
  },
} = parseArgs({
  options: {
    'without-dalek': { type: 'boolean', default: false },
    'without-return': { type: 'boolean', default: false },
    'without-etcd': { type: 'boolean', default: false },
    against: { type: 'string' },
    losses: {
      type: 'string',
      default: Object.keys(LOSSES)
        .filter((name) => !LOSSES[name]!.lastsMs)
        .join(','),
    },
    'loss-nodes': { type: 'string', default: '2,3' },
    turns: { type: 'string', default: MEMBERS.join(',') },
    runs: { type: 'string', default: '20' },
    only: { type: 'string', default: Object.keys({ ...ON_EACH_DISK, ...ONCE }).join(',') },
    'load-minutes': { type: 'string', default: '10' },
    'age-minutes': { type: 'string', default: '120' },
    'fault-minutes': { type: 'string', default: '60' },
    'fault-preset': { type: 'string', default: 'metro' },
    fsync: { type: 'string', default: '0,5' },
    nodes: { type: 'string', default: '1000' },
    'count-seconds': { type: 'string', default: '120' },
    blocks: { type: 'string', default: '200000' },
    records: { type: 'string', default: '1000000' },
    'large-records': { type: 'string', default: '40000000' },
    members: { type: 'string', default: '4' },
    'cluster-nodes': { type: 'string', default: '1' },
    preset: { type: 'string', default: 'lan' },
    requests: { type: 'string', default: String(SATURATING.requests) },
    keys: { type: 'string', default: String(SATURATING.keys) },
    seconds: { type: 'string', default: '10' },
  },
})
const parts = values.only.split(',')
const unknown = parts.filter((part) => !Object.hasOwn(PARTS, part))
if (unknown.length > 0) refuse(`no part ${unknown.join(', ')}; there are: ${Object.keys(PARTS).join(', ')}`)

function refuse(problem: string): never {
  console.error(problem)
  process.exit(2)
}

function preset(option: 'preset' | 'fault-preset'): TimingPreset {
  const name = values[option]
  if (!Object.hasOwn(TIMING_PRESETS, name))
    refuse(`no preset ${name}; there are: ${Object.keys(TIMING_PRESETS).join(', ')}`)
  return name as TimingPreset
}

function count(option: keyof typeof values): number {
  const value = Number(values[option])
  if (!Number.isSafeInteger(value) || value <= 0) refuse(`--${option} must be a whole number above 0`)
  return value
}

function chosen(option: keyof typeof values, known: readonly string[]): string[] {
  const names = values[option].split(',')
  if (!names.every((name) => known.includes(name))) refuse(`--${option} takes a list of: ${known.join(', ')}`)
  return names
}

const runs = count('runs')
const ageMinutes = Number(values['age-minutes'])
if (!(ageMinutes > 0 && Number.isFinite(ageMinutes))) refuse('--age-minutes must be a number above 0')
const faultPreset = preset('fault-preset')
const chain = { blocks: count('blocks'), records: count('records') }
const largeRecords = count('large-records')
const registry = { nodes: count('nodes'), seconds: count('count-seconds') }
const rate = {
  network: { clusters: count('members'), nodesPerCluster: count('cluster-nodes'), preset: preset('preset') },
  load: { requests: count('requests'), keys: count('keys'), seconds: count('seconds') },
}
if (against !== undefined && !existsSync(join(against, 'node_modules/@baton')))
  refuse('--against must be the folder of a checkout in which `npm ci` has run')
const losses = {
  names: chosen('losses', Object.keys(LOSSES)),
  layouts: chosen('loss-nodes', ['2', '3']).map(Number),
  turns: chosen('turns', MEMBERS),
  against: against === undefined ? null : resolve(against),
  withReturn: !withoutReturn,
  withEtcd: !withoutEtcd,
}

await lockMachine('npm run bench')
const machine = measureMachine(await publishedProgram(!withoutDalek))
console.log(`${machine.cores} × ${machine.model}, ${machine.memoryMB} MB, Node ${machine.node}`)
console.log(
  `${machine.verifier} verifies ${machine.verifyPerSecond} signatures of one key a second on a core, fsync p50 ${machine.fsyncMs.p50} ms, p99 ${machine.fsyncMs.p99} ms`,
)

const [loadMinutes, faultMinutes] = [Number(values['load-minutes']), Number(values['fault-minutes'])]
const settings = {
  runs,
  ageMinutes,
  loadMinutes,
  faultMinutes,
  faultPreset,
  chain,
  largeRecords,
  registry,
  rate,
  losses,
  machine,
}
const folder = join(import.meta.dirname, '../../bench-results')
mkdirSync(folder, { recursive: true })
const file = join(folder, `${new Date().toISOString().replaceAll(':', '-').slice(0, 19)}.json`)
const results: { readonly part: string; readonly injectFsyncMs: number; readonly figures: unknown }[] = []
for (const part of parts) {
  for (const injectFsyncMs of Object.hasOwn(ON_EACH_DISK, part) ? values.fsync.split(',').map(Number) : [0]) {
    const { figures, rows, hasPassed } = await PARTS[part]!({ ...settings, injectFsyncMs })
    const heading = injectFsyncMs === 0 ? part : `${part}, with ${injectFsyncMs} ms added to every fsync`
    console.log(
      [
        '',
        `| ${heading} | measured |`,
        '|---|---|',
        ...rows.map(({ what, measured }) => `| ${what} | ${measured} |`),
      ].join('\n'),
    )
    if (!hasPassed) process.exitCode = 1
    results.push({ part, injectFsyncMs, figures })
    // After each part, so that a failure of a later one loses nothing.
    writeFileSync(file, `${JSON.stringify({ machine, results }, null, 2)}\n`)
  }
}
console.log(`\nwritten to ${file}`)
