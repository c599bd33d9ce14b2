import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { nowMs } from '../../../node-runtime/src/trial/local-network/now.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

/** Longer than every time after which a node acts on silence: twice `masterTtl`, and more than the interval of reports. */
const OUTAGE_MS = 10_000
const PER_SECOND = 40
/**
 * A request to the control plane times out after 2 s, so transactions that waited for one would take longer. The median does not depend on
 * short stalls of the machine. `npm run bench -- --only without-control-plane` compares the slowest transactions.
 */
const MEDIAN_LATENCY_MS_MAX = 1_000
/** A master that is killed during the outage has no successor for at least this long, which is longer than masterTtl. */
const LEADERLESS_MS = 8_000

let network: E2eNetwork
beforeAll(async () => {
  // Slower than `lan`: on a busy machine, a paused master must not be taken for a dead one.
  network = await E2eNetwork.start({ clusters: [2, 2, 1, 1], preset: 'wan' })
})
afterAll(() => network?.stop())

test('[RG2, RG3, GU2] an outage of the control plane changes nothing, and a master lost meanwhile is replaced afterwards', {
  timeout: 240_000,
}, async () => {
  const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
  await load.more(PER_SECOND)

  const epochs = await network.epochs()
  await network.killAuthority()
  const before = load.acknowledged.length
  await sleep(OUTAGE_MS)
  await load.more(PER_SECOND)
  const latencies = load.acknowledged
    .slice(before)
    .map(({ latencyMs }) => latencyMs)
    .sort((a, b) => a - b)
  expect(latencies.length).toBeGreaterThan((PER_SECOND * OUTAGE_MS) / 1_000 / 4)
  expect(latencies[latencies.length >> 1]).toBeLessThan(MEDIAN_LATENCY_MS_MAX)
  expect(await network.epochs()).toEqual(epochs)
  for (const { files } of network.nodes) {
    expect((await network.status(files.node))?.authority.connected, files.node).toBe(false)
  }

  // A restart needs no arbiter: the node continues with every node of its cluster (RG2).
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
  // The restarted master has claimed the next epoch, now that it reaches its arbiter (RG2).
  expect(await network.master('c1', restarted.epoch + 1)).toMatchObject({ name: restarted.name })
  const after = { c1: restarted.epoch + 1, c2: lost.epoch + 1 }
  expect(await network.epochs(), network.electionOf('c2')).toEqual({ ...epochs, ...after })
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})
