/** A native library on threads of its own. Each message to a thread carries many signatures, because a message costs as much as one of them. */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { DEFAULT_LIMITS } from '../../../platform/memory-budget.ts'
import { threadHeap } from '../../../platform/program/thread-heap.ts'
import { ENTRY, type Library, packed } from './libraries.ts'
import { type Admitted, opensslPool, type Pool } from './pool.ts'

/** A block that a vote waits for comes behind the batches that a thread has, so they take a few ms each. */
const BATCH = 64
/** The next batch waits at the thread while it works on one. */
const BATCHES = 2
/** The event loop verifies this many itself in one iteration, in about 1 ms, while the threads are idle or not ready. */
const FEW = 16
/** The threads start when the event loop had more to verify in so many iterations in a row. A node under light load saves their memory. */
const FULL_ITERATIONS = 16
/** HO6: a thread that gives no answer for so long has failed. Counted in steps, so that a pause of the whole process is no failure. */
const SILENCE = { stepMs: 1_000, steps: 30 } as const

/** Plain JavaScript, so that it also runs from the bundled program. libsodium takes no batches. */
const SCRIPT = `
const { parentPort, workerData } = require('node:worker_threads')
const { verifyAll = oneByOne, crypto_sign_verify_detached: verify } = require(workerData)
function oneByOne(batch) {
  const lengths = new DataView(batch.buffer)
  const valid = []
  for (let start = 0; start < batch.length; ) {
    const [key, signature, message] = [start + ${ENTRY.key}, start + ${ENTRY.signature}, start + ${ENTRY.message}]
    start = message + lengths.getUint32(start, true)
    valid.push(verify(batch.subarray(signature, message), batch.subarray(message, start), batch.subarray(key, signature)))
  }
  return Uint8Array.from(valid)
}
parentPort.on('message', (batch) => parentPort.postMessage(verifyAll(batch)))
`

interface Batch {
  readonly signed: readonly Admitted[]
  readonly done: (valid: readonly boolean[]) => void
}

export function libraryPool({ name, path, verifyAll }: Library, threadsMax = DEFAULT_LIMITS.verifierThreads): Pool {
  /** Those that have answered once. */
  const threads: Thread[] = []
  /** Does the work when a thread or the library has failed. To call such signatures invalid would fork the chain. */
  let openssl: Pool | null = null
  let isIterationUsed = false
  let fullIterations = 0
  let hasStarted = false

  function failed(left: readonly Batch[]): void {
    openssl ??= opensslPool()
    for (const { signed, done } of left) openssl.check(signed, done)
  }

  function startThreads(): void {
    hasStarted = true
    const count = Math.min(threadsMax, Math.max(1, availableParallelism() - 1))
    for (let started = 0; started < count; started++) {
      const thread = new Thread(path, failed)
      thread.check({ signed: [], done: () => threads.push(thread) })
    }
  }

  function verifyHere(signed: readonly Admitted[]): readonly boolean[] {
    if (openssl !== null) return signed.map(openssl.verify)
    try {
      return verifyAll(signed)
    } catch {
      openssl = opensslPool()
      return verifyHere(signed)
    }
  }

  function checkHere({ signed, done }: Batch): void {
    isIterationUsed = true
    fullIterations = signed.length < FEW ? 0 : fullIterations + 1
    if (fullIterations >= FULL_ITERATIONS && !hasStarted) startThreads()
    const valid = verifyHere(signed)
    setImmediate(() => {
      isIterationUsed = false
      done(valid)
    })
  }

  return {
    name: () => openssl?.name() ?? name,
    verify: (signed) => verifyHere([signed])[0] === true,
    room() {
      if (openssl !== null) return openssl.room()
      if (isIterationUsed) return 0
      if (threads.length === 0) return FEW
      return threads.some(({ waiting }) => waiting < BATCHES) ? BATCH : 0
    },
    check(signed, done) {
      if (openssl !== null) openssl.check(signed, done)
      else if (signed.length <= FEW && threads.every(({ waiting }) => waiting === 0)) checkHere({ signed, done })
      else threads.toSorted((a, b) => a.waiting - b.waiting)[0]!.check({ signed, done })
    },
  }
}

class Thread {
  readonly #worker: Worker
  readonly #batches: Batch[] = []
  #silentSteps = 0
  /** Null while the thread has had no work for a step. */
  #watch: NodeJS.Timeout | null = null
  readonly #failed: () => void

  constructor(path: string, failed: (left: readonly Batch[]) => void) {
    const worker = new Worker(SCRIPT, { eval: true, workerData: path, resourceLimits: threadHeap() })
    this.#worker = worker
    worker.on('message', (valid: Uint8Array) => {
      const batch = this.#batches.shift()
      this.#silentSteps = 0
      // An idle thread does not keep the process alive.
      if (this.#batches.length === 0) worker.unref()
      batch?.done(Array.from(valid, (one) => one === 1))
    })
    this.#failed = () => failed(this.#batches.splice(0))
    worker.on('error', this.#failed)
    worker.unref()
  }

  get waiting(): number {
    return this.#batches.length
  }

  check(batch: Batch): void {
    this.#worker.ref()
    this.#batches.push(batch)
    const bytes = packed(batch.signed)
    this.#worker.postMessage(bytes, [bytes.buffer])
    this.#watch ??= setInterval(() => this.#step(), SILENCE.stepMs).unref()
  }

  #step(): void {
    if (this.waiting > 0 && ++this.#silentSteps < SILENCE.steps) return
    clearInterval(this.#watch!)
    this.#watch = null
    if (this.waiting === 0) return
    this.#worker.unref()
    void this.#worker.terminate()
    this.#failed()
  }
}
