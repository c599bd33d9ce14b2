/** Counts the work of a real master and its standby from outside the product: see `traced-node.ts`. */
import { mkdtempSync, readFileSync, realpathSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { quantile } from '../../bench/statistics.ts'
import { E2eNetwork } from '../e2e/network.ts'
import type { Counts } from './golden-counts.ts'

/** The period of the heartbeat block, so that the window has one at any phase. */
const IDLE_MS = 10_000
/** The number of immediates varies with the load, because a busy node takes more inputs in one batch. So it has only a ceiling, at three times the usual count. */
const IDLE_IMMEDIATES_MAX = 500
const WRITES = 41
/** A line of strace, such as `7 pwrite64(21</data/node.db-redo>, ""..., 512, 0) = 512`. */
const TRACED_CALL = /^\d+ +(\w+)\(\d+<([^>]*)>.* = (\d+)$/gm

export async function countNodeWork(): Promise<Counts> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-counts-'))
  try {
    const network = await E2eNetwork.start({
      clusters: [2],
      // Its timers are long beside the delays of a busy machine, and no master is replaced by mistake.
      preset: 'wan',
      programOf: () => join(import.meta.dirname, 'traced-node.ts'),
      environmentOf: (node) => ({ BATON_TEST_COUNTS: join(folder, node) }),
    })
    return await countIn(network, folder).finally(() => network.stop())
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

async function countIn(network: E2eNetwork, folder: string): Promise<Counts> {
  const { name: master, epoch } = await network.master('c1')
  const standby = network.nodes.find(({ files }) => files.node !== master)!.files.node
  const counts: Record<string, number> = {}
  const nodes = Object.entries({ master, standby }).map(([role, node]) => ({
    role,
    timers: join(folder, `${node}.timers`),
    immediates: join(folder, `${node}.immediates`),
    trace: join(folder, `${node}.strace`),
  }))

  const [idleFrom, before] = [performance.now(), nodes.map(({ timers }) => statSync(timers).size)]
  const immediatesBefore = nodes.map(({ immediates }) => statSync(immediates).size)
  await sleep(IDLE_MS)
  const windows = (performance.now() - idleFrom) / IDLE_MS
  for (const [at, { role, timers }] of nodes.entries())
    counts[`${role}, timers in ten idle seconds`] = Math.round((statSync(timers).size - before[at]!) / windows)
  for (const [at, { role, immediates }] of nodes.entries()) {
    const count = Math.round((statSync(immediates).size - immediatesBefore[at]!) / windows)
    if (count > IDLE_IMMEDIATES_MAX) throw new Error(`the idle ${role} has run ${count} immediates in ten seconds`)
  }

  const [client, pair] = [network.client([master]), await generateKeyPair()]
  const ends = [nodes.map(({ trace }) => statSync(trace).size)]
  for (let number = 0; number < WRITES; number++) {
    await client.execute(pair, [{ kind: 'put', key: `key-${number}`, value: '.'.repeat(150) }])
    ends.push(nodes.map(({ trace }) => statSync(trace).size))
  }
  for (const [at, { role, trace }] of nodes.entries()) {
    const text = readFileSync(trace, 'latin1')
    const writes = ends.slice(1).map((end, number) => diskWork(text.slice(ends[number]![at], end[at]), network.folder))
    // The median leaves out what the clock causes: flushes, the search index and empty blocks. How many of these fall into the series depends on the load.
    const median = (kind: 'syncs' | 'bytes') =>
      quantile(
        writes.map((work) => work[kind]),
        0.5,
      )
    counts[`${role}, syncs for a write`] = median('syncs')
    counts[`${role}, bytes written for a write`] = median('bytes')
  }
  if ((await network.master('c1')).epoch !== epoch) throw new Error('the master has changed during the count')
  return counts
}

/** The syncs and written bytes that a piece of a trace shows for files below `folder`. */
function diskWork(trace: string, folder: string): { syncs: number; bytes: number } {
  const [work, root] = [{ syncs: 0, bytes: 0 }, realpathSync(folder)]
  for (const [, call, path, result] of trace.matchAll(TRACED_CALL)) {
    if (!path!.startsWith(root)) continue
    if (call!.endsWith('sync')) work.syncs += 1
    else work.bytes += Number(result)
  }
  return work
}
