/** libsodium on threads of its own. Each message to a thread carries many signatures, because a message costs as much as one of them. */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { type Admitted, opensslPool, type Pool } from './pool.ts'
import type { Sodium } from './sodium.ts'

/** A block that a vote waits for comes behind the batches that a thread has, so they take a few ms each. */
const BATCH = 64
/** The next batch waits at the thread while it works on one. */
const BATCHES = 2
/** The event loop verifies this many itself in one iteration, in about 1 ms, while the threads are idle or not ready. */
const FEW = 16
/** The threads start when the event loop had more to verify in so many iterations in a row. A node under light load saves their memory. */
const FULL_ITERATIONS = 16
const THREADS_MAX = 4
const KEY_BYTES = 32
const SIGNATURE_BYTES = 64

/** Plain JavaScript, so that it also runs from the bundled program. `ends` says where each signed message ends in `bytes`. */
const SCRIPT = `
const { parentPort, workerData } = require('node:worker_threads')
const { crypto_sign_verify_detached: verify } = require(workerData)
parentPort.on('message', ({ bytes, ends }) => {
  const valid = new Uint8Array(ends.length)
  let start = 0
  for (let at = 0; at < ends.length; at++) {
    const message = start + ${KEY_BYTES + SIGNATURE_BYTES}
    const key = bytes.subarray(start, start + ${KEY_BYTES})
    if (verify(bytes.subarray(start + ${KEY_BYTES}, message), bytes.subarray(message, ends[at]), key)) valid[at] = 1
    start = ends[at]
  }
  parentPort.postMessage(valid)
})
`

interface Batch {
  readonly signed: readonly Admitted[]
  readonly done: (valid: readonly boolean[]) => void
}

export function sodiumPool({ path, verify }: Sodium): Pool {
  /** Those that have answered once. */
  const threads: Thread[] = []
  /** Does the work when a thread has failed. */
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
    const count = Math.min(THREADS_MAX, Math.max(1, availableParallelism() - 1))
    for (let started = 0; started < count; started++) {
      const thread = new Thread(path, failed)
      thread.check({ signed: [], done: () => threads.push(thread) })
    }
  }

  function checkHere({ signed, done }: Batch): void {
    isIterationUsed = true
    fullIterations = signed.length < FEW ? 0 : fullIterations + 1
    if (fullIterations >= FULL_ITERATIONS && !hasStarted) startThreads()
    const valid = signed.map(({ key, message, signature }) => verify(signature, message, key.bytes))
    setImmediate(() => {
      isIterationUsed = false
      done(valid)
    })
  }

  return {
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

  constructor(path: string, failed: (left: readonly Batch[]) => void) {
    const worker = new Worker(SCRIPT, { eval: true, workerData: path })
    this.#worker = worker
    worker.on('message', (valid: Uint8Array) => {
      const batch = this.#batches.shift()
      // An idle thread does not keep the process alive.
      if (this.#batches.length === 0) worker.unref()
      batch?.done(Array.from(valid, (one) => one === 1))
    })
    worker.on('error', () => failed(this.#batches.splice(0)))
    worker.unref()
  }

  get waiting(): number {
    return this.#batches.length
  }

  check(batch: Batch): void {
    this.#worker.ref()
    this.#batches.push(batch)
    const { bytes, ends } = packed(batch.signed)
    this.#worker.postMessage({ bytes, ends }, [bytes.buffer, ends.buffer])
  }
}

function packed(signed: readonly Admitted[]): {
  readonly bytes: Uint8Array<ArrayBuffer>
  readonly ends: Uint32Array<ArrayBuffer>
} {
  const ends = new Uint32Array(signed.length)
  let size = 0
  for (const [at, { message }] of signed.entries()) {
    size += KEY_BYTES + SIGNATURE_BYTES + message.length
    ends[at] = size
  }
  const bytes = new Uint8Array(size)
  let start = 0
  for (const [at, { key, signature, message }] of signed.entries()) {
    bytes.set(key.bytes, start)
    bytes.set(signature, start + KEY_BYTES)
    bytes.set(message, start + KEY_BYTES + SIGNATURE_BYTES)
    start = ends[at]!
  }
  return { bytes, ends }
}
