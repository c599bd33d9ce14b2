/** Measures how many signed transactions of 256 bytes the network takes per second, and the latency when it is not saturated. */
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { LIMITS } from '@baton/shared/base/limits'
import { signAction, signActions } from '../../node-runtime/src/client/sign.ts'
import { nowMs } from '../../node-runtime/src/trial/local-network/now.ts'
import { residentMB } from '../../node-runtime/src/trial/local-network/resident-memory.ts'
import type { Timeline } from '../../node-runtime/src/trial/local-network/timeline.ts'
import { type BenchNetwork, type BenchOptions, putNumber, steadyLoad, withNetwork } from './bench-network.ts'
import { peakMB, writtenBytes } from './process-cost.ts'
import { mainThreadMs, processorMs } from './processor-time.ts'
import { median, quantile, round } from './statistics.ts'

export interface FullLoad {
  /** Requests in flight, each of `BATCH` transactions. */
  readonly requests: number
  /** The keys that sign in turn. */
  readonly keys: number
  /** Of the measurement. The warm-up, in which all nodes compile their code on the cores that they share, takes as long. */
  readonly seconds: number
}

/** More requests add only to the wait. */
export const SATURATING: FullLoad = { requests: 24, keys: 64, seconds: 15 }

export interface RateFigures {
  readonly perSecond: number
  /** Processor time for each transaction, in µs: the median of the masters. */
  readonly mainThreadUs: number
  readonly otherThreadsUs: number
  /** To the disk for each transaction: the median of the masters. */
  readonly writtenKB: number
  /** Of the masters at the end, on average. */
  readonly residentMB: number
  /** The most that any node has had since its start. */
  readonly peakMB: number
  /** New masters under the load, also during the warm-up. */
  readonly switches: number
  /** What the nodes say at the end. */
  readonly verifiers: readonly string[]
  /** Time from one decision to the next. */
  readonly blockMs: { readonly p50: number; readonly p90: number }
}

export interface ThroughputFigures extends RateFigures {
  readonly transactionBytes: number
  /** Latency of single transactions at `LATENCY_PER_SECOND`. Proposers do not wait to fill blocks. */
  readonly latencyMs: { readonly p50: number; readonly p99: number }
}

const TRANSACTION_BYTES = 256
/** Transactions in one request, or records in one transaction. */
const BATCH = 100
const RAMP_MS = 2_000
/** An overloaded network can take minutes for a block, and for the requests that are still open. */
const BLOCK_MS_MAX = 10_000
const DRAIN_MS_MAX = 20_000
const LATENCY_WARM_UP_MS = 15_000
const LATENCY_PER_SECOND = 100
const LATENCY_FOR_MS = 10_000

export function measureThroughput(options: BenchOptions): Promise<ThroughputFigures> {
  return withNetwork({ ...options, gatherMs: 0 }, async (bench) => {
    const rate = await saturate(bench, await batches(bench, SATURATING.keys), SATURATING)
    return { ...rate, transactionBytes: TRANSACTION_BYTES, latencyMs: await latency(bench) }
  })
}

export function measureRate(options: BenchOptions, load = SATURATING): Promise<RateFigures> {
  return withNetwork(options, async (bench) => saturate(bench, await batches(bench, load.keys), load))
}

/** Records per second, in transactions that write a hundred of them, or none. */
export function measureBundles(options: BenchOptions): Promise<number> {
  return withNetwork(options, async (bench) => (await saturate(bench, await bundles(bench), SATURATING)).perSecond)
}

/** Signs the transactions of the next request, which writes `BATCH` records. */
type SignRequest = () => Promise<readonly Uint8Array[]>

async function batches({ network }: BenchNetwork, keys: number): Promise<SignRequest> {
  const pairs = await Promise.all(Array.from({ length: keys }, () => generateKeyPair()))
  let next = 1_000_000
  const sign = async (characters: number) => {
    const signer = { network: network.files.genesis.network, pair: pairs[next % keys]! }
    return (await signAction(signer, putNumber(next++, characters))).bytes
  }
  const overhead = (await sign(100)).length - 100
  return () => Promise.all(Array.from({ length: BATCH }, () => sign(TRANSACTION_BYTES - overhead)))
}

async function bundles({ client }: BenchNetwork): Promise<SignRequest> {
  const { network, genesis } = await client.status()
  const signer = { network, genesis: genesis!, pair: await generateKeyPair() }
  let next = 1_000_000
  return async () => {
    const puts = Array.from({ length: BATCH }, () => putNumber(next++, 100))
    return [(await signActions(signer, puts, LIMITS.transactionHeights)).bytes]
  }
}

/** The measured requests are signed before, because real clients do not sign on the cores of the nodes. */
async function saturate(bench: BenchNetwork, sign: SignRequest, load: FullLoad): Promise<RateFigures> {
  const since = nowMs()
  const warm = await underLoad(bench, sign, load)
  const signed: (readonly Uint8Array[])[] = []
  const needed = load.requests + (2 * warm.perSecond * load.seconds) / BATCH
  while (signed.length < needed) signed.push(await sign())
  const figures = await underLoad(bench, async () => signed.shift() ?? sign(), load)
  const switches = bench.network.timeline.promotions(since).length
  const statuses = [...(await bench.network.statuses()).values()]
  return { ...figures, switches, verifiers: [...new Set(statuses.flatMap((status) => status?.verifier ?? []))] }
}

async function underLoad(
  { client, network }: BenchNetwork,
  next: SignRequest,
  { requests, seconds }: FullLoad,
): Promise<Omit<RateFigures, 'switches' | 'verifiers'>> {
  const { timeline } = network
  const clusters = new Set(network.nodes.map(({ files }) => files.cluster))
  const masters = await Promise.all([...clusters].map(async (cluster) => (await network.master(cluster)).node.pid!))
  const giveUp = new AbortController()
  setMaxListeners(0, giveUp.signal)
  const options = { signal: giveUp.signal, retryForMs: 10 * seconds * 1_000 }
  let records = 0
  let running = true
  const workers = Promise.allSettled(
    Array.from({ length: requests }, async () => {
      while (running) {
        const results = await client.submitBatch(await next(), options)
        records += (BATCH * results.filter((result) => result.ok && result.value.receipt.ok).length) / results.length
      }
    }),
  )
  // Both readings follow a decision, so that a few large blocks do not make the rate jump.
  const read = async () => {
    const [height, until] = [timeline.height, nowMs() + BLOCK_MS_MAX]
    while (timeline.height === height && nowMs() < until) await sleep(1)
    const used = masters.map((pid) => ({ main: mainThreadMs(pid), all: processorMs(pid), bytes: writtenBytes(pid) }))
    return { records, height: timeline.height, at: nowMs(), used }
  }
  await sleep(RAMP_MS)
  const before = await read()
  await sleep(seconds * 1_000)
  const after = await read()
  const memory = { residentMB: residentMB(masters), peakMB: Math.max(...network.nodes.map(({ pid }) => peakMB(pid!))) }
  running = false
  const drained = setTimeout(() => giveUp.abort(), DRAIN_MS_MAX)
  const ends = await workers
  clearTimeout(drained)
  for (const end of ends) if (end.status === 'rejected' && end.reason !== giveUp.signal.reason) throw end.reason
  const done = after.records - before.records
  const each = (what: 'main' | 'all' | 'bytes') =>
    median(after.used.map((used, at) => used[what] - before.used[at]![what])) / done
  return {
    perSecond: Math.round((1_000 * done) / (after.at - before.at)),
    mainThreadUs: Math.round(1_000 * each('main')),
    otherThreadsUs: Math.round(1_000 * (each('all') - each('main'))),
    writtenKB: round(each('bytes') / 1_000),
    ...memory,
    blockMs: blockTimes(timeline, before.height, after.height),
  }
}

function blockTimes(timeline: Timeline, from: number, to: number): RateFigures['blockMs'] {
  const at = (height: number) => timeline.decidedAtMs(height)!
  const times = Array.from({ length: to - from }, (_, past) => at(from + past + 1) - at(from + past))
  return { p50: round(quantile(times, 0.5)), p90: round(quantile(times, 0.9)) }
}

async function latency(bench: BenchNetwork): Promise<ThroughputFigures['latencyMs']> {
  const background = await steadyLoad(bench, LATENCY_PER_SECOND)
  await sleep(LATENCY_WARM_UP_MS)
  const warm = background.load.acknowledged.length
  await sleep(LATENCY_FOR_MS)
  await background.stop()
  const times = background.load.acknowledged.slice(warm).map(({ latencyMs }) => latencyMs)
  return { p50: round(quantile(times, 0.5)), p99: round(quantile(times, 0.99)) }
}
