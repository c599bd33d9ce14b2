/** The thread that fuzzes one target. It keeps each mutant that reaches new code, and stretches the kept ones at the end. A finding is its uncaught error. */
import assert from 'node:assert/strict'
import { registerHooks } from 'node:module'
import { parentPort, workerData } from 'node:worker_threads'
import { Random } from '../support/world/random.ts'
import { Coverage } from './coverage.ts'
import { CurrentInput } from './current-input.ts'
import { mutated, stretching } from './mutate.ts'
import type { Target } from './target.ts'

export interface Job {
  readonly target: string
  readonly seed: number
  readonly seconds: number
  /** A change of the source text, in this thread only. */
  readonly planted?: { readonly file: string; readonly from: string; readonly to: string }
}

/** To ask V8 takes longer than many inputs, so it is asked once for each batch. */
const BATCH = { inputs: 512, ms: 30 } as const
/** Half of all mutants come from the newest inputs, whose neighbours are the least explored. */
const NEWEST = 4
const STRETCHING_SHARE = 0.3
/** The size of a line of input, and of a request to the signer. */
const LARGE_BYTES = 1024 * 1024
const TRIAL_BYTES = 32 * 1024
/** An input becomes large when its trial takes longer than `ms` and `growth` times as long as a quarter of it, and now and then by chance. */
const SUSPECT = { ms: 20, growth: 8, chance: 0.02 } as const
/** From the trial to the large input, linear time grows 32 times, and quadratic time 1,024 times. */
const TOO_SLOW = { ms: 3_000, growth: 200 } as const

const { target, seed, seconds, planted, memory } = workerData as Job & { readonly memory: SharedArrayBuffer }
// Parsers refuse by throwing, and stacks would take most of the time. `--input` shows the stack of a finding.
Error.stackTraceLimit = 0
const current = new CurrentInput(memory)
const random = new Random(seed)
const coverage = new Coverage()
await coverage.start()
if (planted !== undefined) plant(planted)
const { seeds, WORDS = [], check } = (await import(`./targets/${target}.ts`)) as Target
const words = WORDS.map((word) => Buffer.from(word))
const corpus: Buffer[] = seeds().map((input) => Buffer.from(input))
const given = corpus.length

for (const input of corpus) await run(input)
;(await coverage.news())?.()
const batches = await repeat(seconds * (1 - STRETCHING_SHARE), async () => keepNews(await runBatch()))
const stretches = await repeat(seconds * STRETCHING_SHARE, runStretched)
assert.ok(batches > 0 && coverage.functions > 0, 'V8 reports no coverage')
const kept = `${corpus.length - given} reached new code, in ${coverage.functions} functions`
parentPort!.postMessage(`${current.count} inputs; ${kept}; ${stretches} stretched`)

function plant({ file, from, to }: NonNullable<Job['planted']>): void {
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context)
      if (!url.endsWith(file)) return loaded
      const source = String(loaded.source)
      assert.ok(source.includes(from), `the change no longer fits ${file}`)
      return { ...loaded, source: source.replace(from, () => to) }
    },
  })
}

function run(input: Buffer): void | Promise<void> {
  current.set(input)
  return check(input)
}

/** Returns how often it has worked. */
async function repeat(forSeconds: number, work: () => Promise<void>): Promise<number> {
  let times = 0
  for (const end = performance.now() + 1_000 * forSeconds; performance.now() < end; times++) await work()
  return times
}

async function runBatch(): Promise<readonly Buffer[]> {
  const batch: Buffer[] = []
  for (const end = performance.now() + BATCH.ms; batch.length < BATCH.inputs && performance.now() < end;) {
    const input = mutated(random, random.pick(random.chance(0.5) ? corpus.slice(-NEWEST) : corpus), corpus, words)
    batch.push(input)
    await run(input)
  }
  return batch
}

/** Finds the inputs that reach new code by running halves again. @param batch has just run */
async function keepNews(batch: readonly Buffer[]): Promise<void> {
  const markSeen = await coverage.news()
  if (markSeen === null) return
  if (batch.length === 1) corpus.push(batch[0]!)
  const middle = batch.length >> 1
  for (const half of middle === 0 ? [] : [batch.slice(0, middle), batch.slice(middle)]) {
    for (const input of half) await run(input)
    await keepNews(half)
  }
  markSeen()
}

/** Mutants are too short to show time or memory that grows with the square. */
async function runStretched(): Promise<void> {
  const stretched = stretching(random, random.pick(corpus))
  const [quarter, trial] = [await msOf(stretched(TRIAL_BYTES / 4)), await msOf(stretched(TRIAL_BYTES))]
  if (trial <= Math.max(SUSPECT.ms, SUSPECT.growth * quarter) && !random.chance(SUSPECT.chance)) return
  const large = await msOf(stretched(LARGE_BYTES))
  const isInTime = large <= Math.max(TOO_SLOW.ms, TOO_SLOW.growth * trial)
  assert.ok(isInTime, `${TRIAL_BYTES} bytes took ${trial} ms, and ${LARGE_BYTES} bytes ${large} ms`)
}

/** Of the processor, so that a busy machine does not count. */
async function msOf(input: Buffer): Promise<number> {
  const before = process.threadCpuUsage()
  await run(input)
  return Math.round(process.threadCpuUsage(before).user / 1_000)
}
