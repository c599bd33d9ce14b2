/** What TLS and tokens cost a client: writes and failovers of a closed and a plain network, in turns. */
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { type Failover, timeFailover } from './against-release.ts'
import { pairedRatio } from './paired-ratio.ts'
import { publishedProgram } from './program.ts'
import type { Row } from './rows.ts'
import { median, round } from './statistics.ts'

export type ClosedApi = readonly Record<'closed' | 'plain', Failover>[]

/** The first writes of a new client wait for its handshakes, and for a node that has just started. */
const WARM_UP_WRITES = 150

export async function measureClosedApi(runs: number): Promise<ClosedApi> {
  const program = await publishedProgram()
  const start = (isApiClosed: boolean) =>
    E2eNetwork.start({ clusters: [2], preset: 'fast', isApiClosed, programOf: () => program })
  const starts = [start(true), start(false)] as const
  try {
    const [closed, plain] = await Promise.all(starts)
    const time = (network: E2eNetwork) => timeFailover({ network, Client: BatonClient }, 'kill', WARM_UP_WRITES)
    const pairs = []
    for (let run = 0; run <= runs; run++) pairs.push({ closed: await time(closed), plain: await time(plain) })
    // The first pair does not count: the clients are cold, and the arbiters are in their start-up grace.
    return pairs.slice(1)
  } finally {
    await Promise.allSettled(starts.map(async (started) => (await started).stop()))
  }
}

export function closedApiRows(pairs: ClosedApi): Row[] {
  const row = (what: string, figure: keyof Failover): Row => {
    const [closed, plain] = [pairs.map(({ closed }) => closed[figure]), pairs.map(({ plain }) => plain[figure])]
    const { ratio, low, high } = pairedRatio(closed.map((presentMs, at) => ({ presentMs, releaseMs: plain[at]! })))
    return {
      what: `${what}, median of ${pairs.length}: closed, plain; ratio`,
      measured: `${median(closed)} ms, ${median(plain)} ms; ${round(ratio, 2)} (${round(low, 2)} to ${round(high, 2)})`,
    }
  }
  return [row('usual wait of a write', 'usualWaitMs'), row('longest wait when the master is killed', 'longestWaitMs')]
}
