/**
 * `node test/console/measure.ts` measures how long the page of a master takes to open under full load, with an empty cache, and what requests of pages
 * do to the gaps between its heartbeats.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { consoleFiles } from '../../node-runtime/src/api/console-files.ts'
import { steadyLoad, withNetwork } from '../bench/bench-network.ts'
import { quantile } from '../bench/statistics.ts'
import { launch } from './browser.ts'

const OPENS = 9
const PHASE_MS = 5_000
const ROUNDS = 3

const paths = [
  ...Object.keys(await consoleFiles()).map((name) => `console/${name}`),
  'v1/overview',
  'v1/blocks/summaries?limit=12',
]

await withNetwork({ nodesPerCluster: 2, injectFsyncMs: 0 }, async (bench) => {
  const { files } = (await bench.network.master('c1')).node
  const standby = bench.network.files.nodes.find(({ cluster, node }) => cluster === 'c1' && node !== files.node)!
  const began = performance.now()
  const { load, stop } = await steadyLoad(bench, 1e6)
  await sleep(PHASE_MS)
  for (let phase = 0; phase < 2 * ROUNDS; phase++) {
    const before = await gaps(standby.apiAddress)
    const times: number[] = []
    for (const end = performance.now() + PHASE_MS; performance.now() < end; await sleep(250)) {
      if (phase % 2 === 1) times.push(await fetchAll(files.apiAddress))
    }
    const counts = (await gaps(standby.apiAddress)).map(
      ([limit, count], index) => `≤${limit}: ${count - before[index]![1]}`,
    )
    console.log(
      `${times.length} loads${times.length > 0 ? ` (${spread(times)})` : ''}; heartbeat gaps in s ${counts.join(', ')}`,
    )
  }
  console.log(`${Math.round((load.acknowledged.length * 1_000) / (performance.now() - began))} transactions per second`)
  console.log(`in Chromium, until the verdict is there: ${spread(await opens(files.apiAddress))}`)
  await stop()
})

async function gaps(address: string): Promise<(readonly [string, number])[]> {
  const metrics = await (await fetch(`http://${address}/metrics`)).text()
  return [...metrics.matchAll(/^baton_heartbeat_gap_seconds_bucket\{le="(.+)"\} (\d+)/gm)].map(([, limit, count]) => [
    limit!,
    Number(count),
  ])
}

async function fetchAll(address: string): Promise<number> {
  const began = performance.now()
  await Promise.all(paths.map(async (path) => (await fetch(`http://${address}/${path}`)).arrayBuffer()))
  return performance.now() - began
}

async function opens(address: string): Promise<number[]> {
  await using browser = await launch()
  const page = await browser.newPage()
  const session = await page.context().newCDPSession(page)
  await page.addInitScript(
    "window.shown = new Promise((done) => new MutationObserver(() => document.querySelector('.verdict') && done(performance.now())).observe(document, { subtree: true, childList: true }))",
  )
  const times: number[] = []
  while (times.length < OPENS) {
    await session.send('Network.clearBrowserCache')
    await page.goto(`http://${address}/console/`)
    times.push(await page.evaluate<number>('shown'))
  }
  return times
}

function spread(times: readonly number[]): string {
  return `median ${Math.round(quantile(times, 0.5))} ms, longest ${Math.round(Math.max(...times))} ms`
}
