/** What a relay adds: the same load on the same network, once with direct links, and once with every link through one relay. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type BenchOptions, withNetwork } from './bench-network.ts'
import { steadyWriter } from './client-outage.ts'
import { processorMs } from './processor-time.ts'
import { quantile, round, type Summary, summarize } from './statistics.ts'

export interface WayFigures {
  /** The median of what the nodes measure on their links. */
  readonly roundTripMs: number
  readonly waitMs: Summary
  /** Of one core; 0 without a relay. */
  readonly relayPercent: number
}

export interface RelayFigures {
  readonly direct: WayFigures
  readonly relayed: WayFigures
}

const WRITES_PER_SECOND = 10
const WARM_UP_MS = 5_000
const MEASURED_MS = 20_000

export async function measureRelay(): Promise<RelayFigures> {
  return { direct: await measure({}), relayed: await measure({ relayed: { dialOnly: ['all'], relays: 1 } }) }
}

/** Without `gatherMs`, a write waits for nothing but the rounds of its block. */
function measure(way: Pick<BenchOptions, 'relayed'>): Promise<WayFigures> {
  return withNetwork({ nodesPerCluster: 1, injectFsyncMs: 0, gatherMs: 0, ...way }, async ({ network }) => {
    const urls = network.files.nodes.map(({ apiAddress }) => apiAddress)
    const relayMs = () => [...network.relays.values()].reduce((sum, { pid }) => sum + processorMs(pid!), 0)
    const writer = await steadyWriter(network, urls, WRITES_PER_SECOND)
    await sleep(WARM_UP_MS)
    const [since, usedBefore] = [performance.now(), relayMs()]
    await sleep(MEASURED_MS)
    const relayPercent = round((100 * (relayMs() - usedBefore)) / MEASURED_MS)
    await writer.stop()
    const roundTrips = [...(await network.statuses()).values()].flatMap((status) => status?.roundTrips?.sites ?? [])
    const waits = writer.writes
      .filter(({ beganAt }) => beganAt >= since)
      .map(({ beganAt, endedAt }) => endedAt - beganAt)
    return {
      roundTripMs: round(
        quantile(
          roundTrips.map(({ ms }) => ms),
          0.5,
        ),
        2,
      ),
      waitMs: summarize(waits),
      relayPercent,
    }
  })
}
