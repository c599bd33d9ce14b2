/** Starts the flush thread, and waits for it. */

import { inspect } from 'node:util'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { AssertionFailure } from '@baton/shared/base/assert'
import { BatonError } from '@baton/shared/base/errors'
import { threadEnvironment } from '../../platform/program/compile-cache.ts'
import { PULSE } from '../../platform/program/pulse.ts'
import { scriptBeside } from '../../platform/program/script-beside.ts'
import { threadHeap } from '../../platform/program/thread-heap.ts'
import type { FlushSettings } from './flush.ts'
import type { FlushAnswer, FlushRequest, FlushThreadData } from './flush-thread.ts'
import type { Salt } from './redo-file.ts'

const THREAD_FILE = scriptBeside(import.meta, 'flush-thread')
/** The time for one request. A thread that waits does not learn that the other one has ended. Counted in steps, so that a pause of the whole process is no failure. */
const LIMIT = { stepMs: 100, steps: 1_200 } as const

export interface Flusher {
  /** Flushes the segment with this salt. One flush runs at a time. */
  start(salt: Salt): void
  /** Blocks until the flush has ended or its time is over, if one runs. */
  wait(): void
  /** Afterwards it has no connection to the database. @throws BatonError STORAGE_FAILED if it may still write: the process must end */
  close(): void
}

export class FlushThread implements Flusher {
  readonly #folder: string
  readonly #worker: Worker
  readonly #port: MessagePort
  readonly #answers = new Int32Array(new SharedArrayBuffer(4))
  readonly #ended: (failure: unknown) => void
  #asked: FlushRequest | null = null
  /** Since the request. */
  #steps = 0
  #stepping: NodeJS.Timeout | undefined
  #isConnected = false
  #isGone = false

  /** @param ended called with null after each flush, and with the error when a flush or the thread has failed, or a flush takes too long */
  constructor(settings: FlushSettings, ended: (failure: unknown) => void, cacheKiB?: number) {
    const { port1, port2: port } = new MessageChannel()
    const workerData: FlushThreadData = { settings, cacheKiB, port, answers: this.#answers }
    this.#folder = settings.folder
    this.#ended = ended
    this.#worker = new Worker(THREAD_FILE, {
      name: 'flush',
      env: threadEnvironment(),
      workerData,
      transferList: [port],
      resourceLimits: threadHeap(),
    })
    this.#worker.on('error', (error) =>
      this.#gone(new AssertionFailure(`the flush thread has ended: ${inspect(error)}`)),
    )
    this.#worker.on('exit', () => this.#gone(new AssertionFailure('the flush thread has ended')))
    this.#worker.unref()
    this.#port = port1.on('message', (answer: FlushAnswer) => this.#take(answer))
    this.#port.unref()
  }

  start(salt: Salt): void {
    this.#isConnected = true
    this.#ask(salt)
  }

  wait(): void {
    while (this.#isBusy) {
      const seen = Atomics.load(this.#answers, 0)
      const received = receiveMessageOnPort(this.#port)
      if (received !== undefined) this.#take(received.message as FlushAnswer)
      else if (this.#steps >= LIMIT.steps) return
      else if (Atomics.wait(this.#answers, 0, seen, LIMIT.stepMs) === 'timed-out') this.#step()
    }
  }

  close(): void {
    this.wait()
    if (this.#isConnected && !this.#isBusy && !this.#isGone) this.#ask('close')
    this.wait()
    if (this.#isBusy) throw tooSlow(this.#folder)
    this.#isGone = true
    this.#port.close()
    void this.#worker.terminate()
  }

  get #isBusy(): boolean {
    return this.#asked !== null && !this.#isGone
  }

  #step(): void {
    // This wait has a limit of its own.
    PULSE.beat('main')
    if (++this.#steps === LIMIT.steps) this.#ended(tooSlow(this.#folder))
  }

  #ask(request: FlushRequest): void {
    this.#asked = request
    this.#steps = 0
    this.#stepping = setInterval(() => this.#step(), LIMIT.stepMs).unref()
    this.#port.ref()
    this.#port.postMessage(request)
  }

  #take(answer: FlushAnswer): void {
    const asked = this.#asked
    this.#asked = null
    clearInterval(this.#stepping)
    this.#port.unref()
    if (typeof answer === 'string') this.#ended(new AssertionFailure(`a flush has failed: ${answer}`))
    else if (answer !== null) this.#ended(new BatonError(answer.error, answer.message, answer))
    else if (asked !== 'close') this.#ended(null)
  }

  #gone(failure: Error): void {
    if (this.#isGone) return
    this.#isGone = true
    clearInterval(this.#stepping)
    this.#port.unref()
    this.#ended(failure)
  }
}

function tooSlow(folder: string): BatonError {
  const seconds = (LIMIT.stepMs * LIMIT.steps) / 1_000
  return new BatonError('STORAGE_FAILED', `a write to the tables in ${folder} has not ended within ${seconds} s`, {
    remedy: `check the disk and the mount of ${folder}, then start the node again; no acknowledged data is lost`,
    details: { folder },
  })
}
