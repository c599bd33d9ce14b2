import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { nowMs } from '../../../node-runtime/src/local-network/now.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

/** Length of the measured outage, and of the time before it. */
const WINDOW_MS = 30_000
const WARM_UP_MS = 3_000
const PER_SECOND = 40
/** How much worse the figures may be without the control plane than with it. */
const FACTOR_MAX = 1.5
/**
 * Smaller differences are caused by the machine, not by the control plane: a request to it times out after 2 s, so
 * anything that waited for it would take longer. An idle machine shows about a hundred milliseconds for both.
 */
const LATENCY_FLOOR_MS = 1_000
const GAP_FLOOR_MS = 1_800
/** A master that is killed during the outage has no successor for at least this long, which is longer than masterTtl. */
const LEADERLESS_MS = 8_000

interface Window {
  readonly latencyMs: number
  readonly gapMs: number
}

let network: E2eNetwork
beforeAll(async () => {
  // Slower than `lan`: on a busy machine, a paused master must not be taken for a dead one.
  network = await E2eNetwork.start({ clusters: [2, 2, 1, 1], preset: 'wan' })
})
afterAll(() => network?.stop())

test('[RG2, RG3, GU2] half a minute without the control plane changes nothing, and a master lost meanwhile is replaced afterwards', {
  timeout: 240_000,
}, async () => {
  const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
  await load.more(PER_SECOND)
  await sleep(WARM_UP_MS)

  const before = await measured(load)
  const epochs = await network.epochs()
  await network.killAuthority()
  const during = await measured(load)
  console.log(`edge up: ${text(before)}; edge down: ${text(during)}`)
  expect(during.latencyMs).toBeLessThanOrEqual(Math.max(FACTOR_MAX * before.latencyMs, LATENCY_FLOOR_MS))
  expect(during.gapMs).toBeLessThanOrEqual(Math.max(FACTOR_MAX * before.gapMs, GAP_FLOOR_MS))
  expect(await network.epochs()).toEqual(epochs)
  for (const { files } of network.nodes) {
    expect((await network.status(files.node))?.authority.connected, files.node).toBe(false)
  }

  // A restart needs no arbiter: the node finds its required set on its disk and continues (RG2).
  const restarted = await network.master('c1')
  await network.node(restarted.name).kill()
  network.start(restarted.name)
  expect(await network.master('c1')).toEqual(restarted)
  // Its log arrives through a pipe, so the status may be known earlier.
  const promoted = () => network.events(restarted.name).findLast(({ event }) => event === 'promoted')
  await expect.poll(promoted).toMatchObject({ resumed: true })
  await load.more(PER_SECOND)
  expect(await network.epochs()).toEqual(epochs)

  const lost = await network.master('c2')
  await network.node(lost.name).kill()
  const killedAt = nowMs()
  // Three of four clusters continue. The fourth waits for its arbiter.
  await load.more(PER_SECOND)
  await sleep(Math.max(0, killedAt + LEADERLESS_MS - nowMs()))
  expect((await network.clusters()).find(({ cluster }) => cluster === 'c2')).toMatchObject({
    master: null,
    epoch: lost.epoch,
  })

  await network.startAuthority()
  const next = await network.master('c2', lost.epoch + 1)
  expect(next.name).not.toBe(lost.name)
  network.start(lost.name)
  await network.whole()
  await load.more(PER_SECOND)
  expect(await network.epochs(), network.electionOf('c2')).toEqual({ ...epochs, c2: lost.epoch + 1 })
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})

/** Measures the next window: the 99th percentile of the latency of acknowledged transactions, and the longest time without a block. */
async function measured(load: SteadyLoad): Promise<Window> {
  const from = nowMs()
  await sleep(WINDOW_MS)
  const to = nowMs()
  const latencies = load.acknowledged
    .filter(({ atMs }) => atMs >= from && atMs < to)
    .map(({ latencyMs }) => latencyMs)
    .sort((a, b) => a - b)
  expect(latencies.length).toBeGreaterThan((PER_SECOND * WINDOW_MS) / 1_000 / 4)
  const latencyMs = latencies[Math.ceil(0.99 * latencies.length) - 1]!
  return { latencyMs, gapMs: network.timeline.longestGapMs(from, to) }
}

function text({ latencyMs, gapMs }: Window): string {
  return `p99 ${Math.round(latencyMs)} ms, longest gap ${Math.round(gapMs)} ms`
}
