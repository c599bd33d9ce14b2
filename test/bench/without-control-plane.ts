/** Compares a steady load before and during an outage of the control plane. No block waits for it, so the figures should not differ. */
import { setTimeout as sleep } from 'node:timers/promises'
import { nowMs } from '../../node-runtime/src/trial/local-network/now.ts'
import { SteadyLoad } from '../support/e2e/load.ts'
import { E2eNetwork } from '../support/e2e/network.ts'

interface Window {
  /** The 99th percentile of acknowledged transactions. */
  readonly latencyMs: number
  /** The longest time without a block. */
  readonly gapMs: number
}

export interface WithoutControlPlaneFigures {
  readonly up: Window
  readonly down: Window
}

const WARM_UP_MS = 3_000
const WINDOW_MS = 30_000
const LOAD_PER_SECOND = 40

export async function measureWithoutControlPlane(): Promise<WithoutControlPlaneFigures> {
  const network = await E2eNetwork.start({ clusters: [2, 2, 1, 1], preset: 'wan' })
  try {
    const load = await SteadyLoad.start(network, { perSecond: LOAD_PER_SECOND })
    await sleep(WARM_UP_MS)
    const up = await nextWindow(network, load)
    await network.killAuthority()
    const down = await nextWindow(network, load)
    await load.stop()
    return { up, down }
  } finally {
    await network.stop()
  }
}

async function nextWindow(network: E2eNetwork, load: SteadyLoad): Promise<Window> {
  const from = nowMs()
  const before = load.acknowledged.length
  await sleep(WINDOW_MS)
  const latencies = load.acknowledged
    .slice(before)
    .map(({ latencyMs }) => latencyMs)
    .sort((a, b) => a - b)
  const latencyMs = latencies[Math.ceil(0.99 * latencies.length) - 1]!
  return { latencyMs: Math.round(latencyMs), gapMs: Math.round(network.timeline.longestGapMs(from, nowMs())) }
}
