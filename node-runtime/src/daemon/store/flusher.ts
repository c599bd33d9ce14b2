/** Starts the flush thread, and waits for it. */
import { join } from 'node:path'
import { inspect } from 'node:util'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { AssertionFailure } from '@baton/shared/base/assert'
import { BatonError } from '@baton/shared/base/errors'
import type { FlushSettings } from './flush.ts'
import type { FlushAnswer, FlushRequest, FlushThreadData } from './flush-thread.ts'
import type { Salt } from './redo-file.ts'

/** Its source in a checkout, and a bundle of its own in the package. */
const THREAD_FILE = join(
  import.meta.dirname,
  import.meta.filename.endsWith('.ts') ? 'flush-thread.ts' : 'flush-thread.js',
)
/** A thread that waits does not learn that the other one has ended. Counted in steps, so that a pause of the whole process is no failure. */
const WAIT = { stepMs: 100, steps: 1_200 } as const

export interface Flusher {
  /** Flushes the segment with this salt. One flush runs at a time. */
  start(salt: Salt): void
  /** Blocks until the flush has ended, if one runs. */
  wait(): void
  /** Afterwards it has no connection to the database, unless it has failed to answer. */
  close(): void
}

export class FlushThread implements Flusher {
  readonly #folder: string
  readonly #worker: Worker
  readonly #port: MessagePort
  readonly #answers = new Int32Array(new SharedArrayBuffer(4))
  readonly #ended: (failure: unknown) => void
  #asked: FlushRequest | null = null
  #isConnected = false
  #isGone = false

  /** @param ended called with null after each flush, and with the error when a flush or the thread has failed */
  constructor(settings: FlushSettings, ended: (failure: unknown) => void) {
    const { port1, port2: port } = new MessageChannel()
    const workerData: FlushThreadData = { settings, port, answers: this.#answers }
    this.#folder = settings.folder
    this.#ended = ended
    this.#worker = new Worker(THREAD_FILE, { name: 'flush', workerData, transferList: [port] })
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
    const asked = this.#asked
    for (let steps = 0; asked !== null && this.#asked === asked && !this.#isGone; steps++) {
      const seen = Atomics.load(this.#answers, 0)
      const received = receiveMessageOnPort(this.#port)
      if (received !== undefined) this.#take(received.message as FlushAnswer)
      else if (steps < WAIT.steps) Atomics.wait(this.#answers, 0, seen, WAIT.stepMs)
      else this.#gone(tooSlow(this.#folder))
    }
  }

  close(): void {
    this.wait()
    if (this.#isConnected) this.#ask('close')
    this.wait()
    this.#isGone = true
    this.#port.close()
    void this.#worker.terminate()
  }

  #ask(request: FlushRequest): void {
    this.#asked = request
    this.#port.ref()
    this.#port.postMessage(request)
  }

  #take(answer: FlushAnswer): void {
    const asked = this.#asked
    this.#asked = null
    this.#port.unref()
    if (typeof answer === 'string') this.#ended(new AssertionFailure(`a flush has failed: ${answer}`))
    else if (answer !== null) this.#ended(new BatonError(answer.error, answer.message, answer))
    else if (asked !== 'close') this.#ended(null)
  }

  #gone(failure: Error): void {
    if (this.#isGone) return
    this.#isGone = true
    this.#port.unref()
    this.#ended(failure)
  }
}

function tooSlow(folder: string): BatonError {
  const seconds = (WAIT.stepMs * WAIT.steps) / 1_000
  return new BatonError('STORAGE_FAILED', `a write to the tables in ${folder} has not ended within ${seconds} s`, {
    remedy: `check the disk and the mount of ${folder}, then start the node again; no acknowledged data is lost`,
    details: { folder },
  })
}
