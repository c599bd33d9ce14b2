/** Measures how many signed transactions of 256 bytes the network takes per second, and the latency when it is not saturated. */
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { LIMITS } from '@baton/shared/base/limits'
import { signAction, signActions } from '../../node-runtime/src/client/sign.ts'
import { residentMB } from '../../node-runtime/src/trial/local-network/resident-memory.ts'
import type { Timeline } from '../../node-runtime/src/trial/local-network/timeline.ts'
import { type BenchNetwork, type BenchOptions, putNumber, steadyLoad, withNetwork } from './bench-network.ts'
import { mainThreadMs, processorMs } from './processor-time.ts'
import { quantile, round } from './statistics.ts'

export interface RateFigures {
  readonly perSecond: number
  /** Processor time of a master for each transaction, in µs. */
  readonly mainThreadUs: number
  readonly otherThreadsUs: number
  readonly residentMB: number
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
const REQUESTS_IN_FLIGHT = 24
/** All nodes compile their code on the cores that they share. */
const WARM_UP_MS = 15_000
const RAMP_MS = 2_000
const MEASURE_MS = 15_000
const LATENCY_PER_SECOND = 100
const LATENCY_FOR_MS = 10_000

export function measureThroughput(options: BenchOptions): Promise<ThroughputFigures> {
  return withNetwork({ ...options, gatherMs: 0 }, async (bench) => {
    const rate = await saturate(bench, await batches(bench))
    return { ...rate, transactionBytes: TRANSACTION_BYTES, latencyMs: await latency(bench) }
  })
}

export function measureRate(options: BenchOptions): Promise<RateFigures> {
  return withNetwork(options, async (bench) => saturate(bench, await batches(bench)))
}

/** Records per second, in transactions that write a hundred of them, or none. */
export function measureBundles(options: BenchOptions): Promise<number> {
  return withNetwork(options, async (bench) => (await saturate(bench, await bundles(bench))).perSecond)
}

/** Signs the transactions of the next request, which writes `BATCH` records. */
type SignRequest = () => Promise<readonly Uint8Array[]>

async function batches({ network }: BenchNetwork): Promise<SignRequest> {
  const signer = { network: network.files.genesis.network, pair: await generateKeyPair() }
  let next = 1_000_000
  const sign = async (characters: number) => (await signAction(signer, putNumber(next++, characters))).bytes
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
async function saturate(bench: BenchNetwork, sign: SignRequest): Promise<RateFigures> {
  const warm = await underLoad(bench, sign, WARM_UP_MS)
  const signed: (readonly Uint8Array[])[] = []
  while (signed.length * BATCH < (2 * warm.perSecond * MEASURE_MS) / 1_000) signed.push(await sign())
  return underLoad(bench, async () => signed.shift() ?? sign(), MEASURE_MS)
}

async function underLoad({ client, network }: BenchNetwork, next: SignRequest, ms: number): Promise<RateFigures> {
  const pid = (await network.master('c1')).node.pid!
  let records = 0
  let running = true
  const workers = Array.from({ length: REQUESTS_IN_FLIGHT }, async () => {
    while (running) {
      const results = await client.submitBatch(await next())
      records += (BATCH * results.filter((result) => result.ok && result.value.receipt.ok).length) / results.length
    }
  })
  const read = () => ({
    records,
    height: network.timeline.height,
    at: performance.now(),
    main: mainThreadMs(pid),
    all: processorMs(pid),
  })
  await sleep(RAMP_MS)
  const before = read()
  await sleep(ms)
  const after = read()
  const resident = residentMB([pid])
  running = false
  await Promise.all(workers)
  const usEach = (of: keyof typeof after) => ((after[of] - before[of]) * 1_000) / (after.records - before.records)
  return {
    perSecond: Math.round(1_000_000 / usEach('at')),
    mainThreadUs: Math.round(usEach('main')),
    otherThreadsUs: Math.round(usEach('all') - usEach('main')),
    residentMB: resident,
    blockMs: blockTimes(network.timeline, before.height, after.height),
  }
}

function blockTimes(timeline: Timeline, from: number, to: number): RateFigures['blockMs'] {
  const at = (height: number) => timeline.decidedAtMs(height)!
  const times = Array.from({ length: to - from }, (_, past) => at(from + past + 1) - at(from + past))
  return { p50: round(quantile(times, 0.5)), p90: round(quantile(times, 0.9)) }
}

async function latency(bench: BenchNetwork): Promise<ThroughputFigures['latencyMs']> {
  const background = await steadyLoad(bench, LATENCY_PER_SECOND)
  await sleep(WARM_UP_MS)
  const warm = background.load.acknowledged.length
  await sleep(LATENCY_FOR_MS)
  await background.stop()
  const times = background.load.acknowledged.slice(warm).map(({ latencyMs }) => latencyMs)
  return { p50: round(quantile(times, 0.5)), p99: round(quantile(times, 0.99)) }
}
