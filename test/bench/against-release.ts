/**
 * Times failovers of this checkout and of the last release in turns, as a client sees them, and fails if the checkout is slower. Each side has its own
 * nodes, control plane and client library, and the same bundler has built both.
 */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterId } from '@baton/shared/base/ids'
import { build } from 'esbuild'
import { ROOT } from '../../node-runtime/scripts/bundle.ts'
import type { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { BUNDLERS } from '../support/released/bundle-programs.ts'
import { readPacked } from '../support/released/packed.ts'
import { RELEASES, releasedPath } from '../support/released/releases.ts'
import { MASTER_FAULTS, type MasterFault, steadyWriter } from './client-outage.ts'
import { isSettled, type Pair, pairedRatio, RATIO_MAX, verdictOf } from './paired-ratio.ts'
import type { Row } from './rows.ts'
import { median, round } from './statistics.ts'

export type AgainstRelease = Record<MasterFault, Pair[]>

type ProgramName = keyof typeof BUNDLERS

interface Side {
  readonly network: E2eNetwork
  readonly Client: typeof BatonClient
}

const RELEASE = RELEASES.at(-1)!
/** No pair begins later than this after the start. */
const RUN_MS_MAX = 170_000
const WRITES_PER_SECOND = 50
/** A new client checks a node for silence only 500 ms after its first call. An earlier fault would measure that wait, and not the failover. */
const WARM_UP_WRITES = 30
const WAIT_MS_MAX = 30_000
const ATTEMPTS_MAX = 10
/** Bundled packages call `require`. A killed node writes no compile cache at its exit, and without one its restarts take most of the run. */
const BANNER = `const require = process.getBuiltinModule('node:module').createRequire(import.meta.url)
require('node:module').flushCompileCache();`

export async function measureAgainstRelease(): Promise<AgainstRelease> {
  const endAt = performance.now() + RUN_MS_MAX
  // Below `node_modules`, so that the programs find their packages.
  const parent = join(ROOT, 'node_modules/.cache')
  mkdirSync(parent, { recursive: true })
  const folder = mkdtempSync(join(parent, 'baton-bench-'))
  const starts = [
    startSide(join(folder, 'present'), (name) => BUNDLERS[name]()),
    startSide(join(folder, 'release'), async (name) => readPacked(releasedPath(RELEASE, name))),
  ] as const
  try {
    const [present, release] = await Promise.all(starts)
    const timePair = async (fault: MasterFault): Promise<Pair> => ({
      presentMs: await timeFailover(present, fault),
      releaseMs: await timeFailover(release, fault),
    })
    // The first pair does not count: the clients are cold, and the arbiters are in their start-up grace.
    await timePair('kill')
    const pairs: AgainstRelease = { kill: [], freeze: [] }
    for (;;) {
      const open = MASTER_FAULTS.filter((fault) => !isSettled(pairs[fault]))
      if (open.length === 0 || performance.now() > endAt) return pairs
      for (const fault of open) pairs[fault].push(await timePair(fault))
    }
  } finally {
    await Promise.allSettled(starts.map(async (start) => (await start).network.stop()))
    rmSync(folder, { recursive: true, force: true })
  }
}

export function isAsFastAsRelease(figures: AgainstRelease): boolean {
  return MASTER_FAULTS.every((fault) => verdictOf(figures[fault]) === 'passed')
}

export function againstReleaseRows(figures: AgainstRelease): Row[] {
  return MASTER_FAULTS.flatMap((fault) => {
    const pairs = figures[fault]
    const { ratio, low, high } = pairedRatio(pairs)
    const medianOf = (side: keyof Pair) => `${median(pairs.map((pair) => pair[side]))} ms`
    return [
      {
        what: `${fault} → next write, median of ${pairs.length}: this checkout, ${RELEASE.version}`,
        measured: `${medianOf('presentMs')}, ${medianOf('releaseMs')}`,
      },
      {
        what: `${fault}: ratio, at most ${RATIO_MAX}`,
        measured: `${round(ratio, 3)} (${round(low, 2)} to ${round(high, 2)}): ${verdictOf(pairs)}`,
      },
    ]
  })
}

async function startSide(folder: string, programOf: (name: ProgramName) => Promise<Uint8Array>): Promise<Side> {
  mkdirSync(folder)
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  for (const name of Object.keys(BUNDLERS) as ProgramName[]) writeFileSync(join(folder, name), await programOf(name))
  const program = join(folder, 'node.js')
  await build({
    entryPoints: [join(folder, 'run.js')],
    outfile: program,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node24',
    external: ['sodium-native', 'esbuild', 'miniflare'],
    banner: { js: BANNER },
  })
  // A node looks for these threads beside its program.
  for (const thread of ['copy-thread.js', 'flush-thread.js']) symlinkSync(program, join(folder, thread))
  const { BatonClient: Client } = await import(join(folder, 'client.js'))
  const network = await E2eNetwork.start({
    clusters: [2],
    preset: 'fast',
    rules: RELEASE.rules,
    programOf: () => program,
    workerOf: () => join(folder, 'worker.js'),
  })
  return { network, Client }
}

/**
 * The time from the fault to the first acknowledgement of a write that began after it. The old master stays dead until the next turn of its side, so it
 * takes no processor time from the other side. A frozen master is killed too: after three thaws, the nodes would wait longer for heartbeats (EL10).
 */
async function timeFailover({ network, Client }: Side, fault: MasterFault): Promise<number> {
  for (const { running, files } of network.nodes) if (!running) network.start(files.node)
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    await network.whole()
    const { name, epoch } = await network.master('c1')
    const master = network.node(name)
    const urls = [master, ...network.nodes.filter((node) => node !== master)].map(({ files }) => files.apiAddress)
    const { writes, stop } = await steadyWriter(network, urls, WRITES_PER_SECOND, Client)
    try {
      await waitFor('the first writes', WAIT_MS_MAX, () => writes.length >= WARM_UP_WRITES)
      if (network.timeline.isPromotedAbove('c1' as ClusterId, epoch)) continue
      const struckAt = performance.now()
      if (fault === 'kill') await master.kill()
      else master.freeze()
      const first = await waitFor('a write', WAIT_MS_MAX, () => writes.find(({ beganAt }) => beganAt > struckAt))
      await master.kill()
      return round(first.endedAt - struckAt)
    } finally {
      await stop()
    }
  }
  throw new Error('the master changes without a fault: this machine is too busy')
}
