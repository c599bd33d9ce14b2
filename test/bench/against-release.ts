/** Times failovers of this checkout and of the last release in turns, as a client sees them, and fails if the checkout is slower. */
import type { ClusterId } from '@baton/shared/base/ids'
import { optionsOf } from '../../node-runtime/src/client/context-options.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { type ClientOutage, MASTER_FAULTS, type MasterFault, steadyWriter } from './client-outage.ts'
import { isSettled, type Pair, pairedRatio, RATIO_MAX, verdictOf } from './paired-ratio.ts'
import { RELEASE, type Side, withSides } from './release-sides.ts'
import type { Row } from './rows.ts'
import { median, round } from './statistics.ts'

export type AgainstRelease = Record<MasterFault, Pair[]>

export interface Failover extends ClientOutage {
  /** The median of the last writes before the fault. */
  readonly usualWaitMs: number
}

/** No pair begins later than this after the start. */
const RUN_MS_MAX = 170_000
const WRITES_PER_SECOND = 50
/** A new client checks a node for silence only 500 ms after its first call. An earlier fault would measure that wait, and not the failover. */
const WARM_UP_WRITES = 30
const WAIT_MS_MAX = 30_000
const ATTEMPTS_MAX = 10

export function measureAgainstRelease(): Promise<AgainstRelease> {
  const endAt = performance.now() + RUN_MS_MAX
  return withSides({ clusters: [2], preset: 'fast' }, async (present, release) => {
    const timePair = async (fault: MasterFault): Promise<Pair> => ({
      presentMs: (await timeFailover(present, fault)).firstWriteMs,
      releaseMs: (await timeFailover(release, fault)).firstWriteMs,
    })
    // The first pair does not count: the clients are cold, and the arbiters are in their start-up grace.
    await timePair('kill')
    const pairs: AgainstRelease = { kill: [], freeze: [] }
    for (;;) {
      const open = MASTER_FAULTS.filter((fault) => !isSettled(pairs[fault]))
      if (open.length === 0 || performance.now() > endAt) return pairs
      for (const fault of open) pairs[fault].push(await timePair(fault))
    }
  })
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

/**
 * The old master stays dead until the next turn of its side, so it takes no processor time from the other side. A frozen master is killed too: after three
 * thaws, the nodes would wait longer for heartbeats (EL10).
 */
export async function timeFailover(
  { network, Client }: Side,
  fault: MasterFault,
  warmUpWrites = WARM_UP_WRITES,
): Promise<Failover> {
  const { clusters } = optionsOf(network.files.context)
  const [scheme, access] = network.isApiClosed ? ['https://', { clusters }] : ['', {}]
  for (const { running, files } of network.nodes) if (!running) network.start(files.node)
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    await network.whole()
    const { name, epoch } = await network.master('c1')
    const master = network.node(name)
    const urls = [master, ...network.nodes.filter((node) => node !== master)].map(
      ({ files }) => scheme + files.apiAddress,
    )
    const { writes, stop } = await steadyWriter(network, urls, WRITES_PER_SECOND, Client, access)
    let times: { readonly struckAt: number; readonly firstWriteMs: number }
    try {
      await waitFor('the first writes', WAIT_MS_MAX, () => writes.length >= warmUpWrites)
      if (network.timeline.isPromotedAbove('c1' as ClusterId, epoch)) continue
      const struckAt = performance.now()
      if (fault === 'kill') await master.kill()
      else master.freeze()
      const first = await waitFor('a write', WAIT_MS_MAX, () => writes.find(({ beganAt }) => beganAt > struckAt))
      await master.kill()
      times = { struckAt, firstWriteMs: round(first.endedAt - struckAt) }
    } finally {
      await stop()
    }
    const waits = (isLater: boolean) =>
      writes.flatMap(({ beganAt, endedAt }) => (endedAt > times.struckAt === isLater ? endedAt - beganAt : []))
    return {
      firstWriteMs: times.firstWriteMs,
      usualWaitMs: median(waits(false).slice(-WARM_UP_WRITES)),
      longestWaitMs: round(Math.max(...waits(true))),
    }
  }
  throw new Error('the master changes without a fault: this machine is too busy')
}
