/** The price of the preset `fast`: how often a healthy master under a steady load is suspected, and how often it is replaced. */
import { setTimeout as sleep } from 'node:timers/promises'
import { nowMs } from '../../node-runtime/src/trial/local-network/now.ts'
import { withNetwork } from './bench-network.ts'
import { steadyWriter } from './client-outage.ts'
import { LOAD_PER_SECOND } from './outage.ts'
import { type Summary, summarize } from './statistics.ts'

export interface SteadyFigures {
  readonly minutes: number
  /** Counted at each follower. */
  readonly suspicions: number
  readonly switches: number
  /** Of all writes. */
  readonly waitMs: Summary
}

export function measureSteady(minutes: number): Promise<SteadyFigures> {
  return withNetwork({ clusters: 1, nodesPerCluster: 3, preset: 'fast', injectFsyncMs: 0 }, async ({ network }) => {
    const { node, epoch } = await network.master('c1')
    const since = nowMs()
    const writer = await steadyWriter(
      network,
      [node, ...network.nodes].map(({ files }) => files.apiAddress),
      LOAD_PER_SECOND,
    )
    await sleep(minutes * 60_000)
    await writer.stop()
    return {
      minutes,
      suspicions: network.timeline.events.filter(({ name, atMs }) => name === 'suspected' && atMs >= since).length,
      switches: (await network.master('c1')).epoch - epoch,
      waitMs: summarize(writer.writes.map(({ beganAt, endedAt }) => endedAt - beganAt)),
    }
  })
}
