/**
 * Schedules client requests on a thread. In each iteration of the event loop they get only a short slice: on the main thread, heartbeats, votes and the log
 * come first, and the API thread must go on reading its connections. Client addresses are served round robin.
 * Jobs run one after the other, so that few are in progress at once.
 */
import type { IncomingMessage } from 'node:http'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'
import type { ReportLimit } from '../platform/metrics/table.ts'

interface Job {
  readonly steps: Pick<LongWork<unknown>, 'next'>
  readonly since: number
  readonly done: (result: never) => void
  readonly failed: (error: unknown) => void
}

export class TimeSlices {
  /** Waiting jobs by source. The first source is next. */
  readonly #queues = new Map<string, Job[]>()
  /** Remaining work of started requests: it runs before new requests and is never refused. */
  readonly #answers: Job[] = []
  #waiting = 0
  #running = false
  #stopped = false
  /** End of the slice in this iteration of the event loop; null when the slice has not started. */
  #until: number | null = null
  #nextIteration: (() => void) | null = null
  readonly #reached: ReportLimit

  constructor(reached: ReportLimit = () => undefined) {
    this.#reached = reached
  }

  /** Number of jobs that have not started. */
  get waiting(): number {
    return this.#waiting + this.#answers.length
  }

  /**
   * Runs the job in a slice of `source`, or at once when no job waits.
   * @throws BatonError BUSY when too many jobs wait, or when this one has waited too long; errors of `steps`
   */
  run<Result>(source: string, steps: Pick<LongWork<Result>, 'next'>): Promise<Result> {
    return new Promise((done, failed) => {
      const job: Job = { steps, since: performance.now(), done, failed }
      if (this.#stopped || (this.#waiting >= LIMITS.clientRequests && !this.#makeRoom(source))) {
        failed(busy())
        return
      }
      const queue = this.#queues.get(source)
      if (queue === undefined) this.#queues.set(source, [job])
      else queue.push(job)
      this.#waiting++
      this.#start()
    })
  }

  /** Continues a started request. The first step runs at once. */
  goOn(steps: LongWork<void>): Promise<void> {
    return new Promise((done, failed) => {
      const job: Job = { steps, since: performance.now(), done, failed }
      if (this.#step(job)) return
      this.#answers.push(job)
      this.#start()
    })
  }

  /** Refuses all waiting and all later jobs. */
  stop(): void {
    this.#stopped = true
    for (const queue of this.#queues.values()) for (const { failed } of queue) failed(busy())
    this.#queues.clear()
    this.#waiting = 0
  }

  #start(): void {
    if (!this.#running) void this.#runAll()
  }

  async #runAll(): Promise<void> {
    this.#running = true
    for (let job = this.#next(); job !== null; job = this.#next()) {
      // A job that ends in one step is not awaited, so that its answer is built in the same iteration as its request.
      const rest = this.#runOne(job)
      if (rest !== null) await rest
      else if (this.waiting > 0) await undefined
    }
    this.#running = false
  }

  /** Null when the job has ended in one step. */
  #runOne(job: Job): Promise<void> | null {
    return this.#isSpent() || !this.#step(job) ? this.#runOn(job) : null
  }

  async #runOn(job: Job): Promise<void> {
    do {
      // Callbacks of the last step run first: their time belongs to this slice.
      await undefined
      if (this.#isSpent()) await new Promise<void>((resolve) => (this.#nextIteration = resolve))
    } while (!this.#step(job))
  }

  /** True when the job has ended. */
  #step({ steps, done, failed }: Job): boolean {
    try {
      const step = steps.next()
      if (step.done !== true) return false
      done(step.value as never)
    } catch (error) {
      failed(error)
    }
    return true
  }

  #isSpent(): boolean {
    if (this.#until !== null) return performance.now() >= this.#until
    this.#until = performance.now() + LIMITS.clientSliceMs
    setImmediate(this.#iterationEnds)
    return false
  }

  readonly #iterationEnds = (): void => {
    this.#until = null
    const goOn = this.#nextIteration
    this.#nextIteration = null
    goOn?.()
  }

  #next(): Job | null {
    const answer = this.#answers.shift()
    if (answer !== undefined) return answer
    for (const [source, queue] of this.#queues) {
      const job = queue.shift()!
      this.#waiting--
      // Moves this source to the end.
      this.#queues.delete(source)
      if (queue.length > 0) this.#queues.set(source, queue)
      if (performance.now() - job.since <= LIMITS.clientWaitMs) return job
      this.#reached('client-time')
      job.failed(busy())
    }
    return null
  }

  /** Refuses the newest job of the source with the most waiting jobs. Returns false when that source is `source` itself, or has only one. */
  #makeRoom(source: string): boolean {
    this.#reached('client-time')
    let longest = source
    // No queue may become empty here.
    let length = this.#queues.get(source)?.length ?? 1
    for (const [other, { length: theirs }] of this.#queues) {
      if (theirs <= length) continue
      longest = other
      length = theirs
    }
    if (longest === source) return false
    this.#queues.get(longest)!.pop()!.failed(busy())
    this.#waiting--
    return true
  }
}

/** Routes for load balancers and monitoring. */
const WATCHED = new Set(['/health', '/master', '/standby', '/metrics', '/v1/status'])

/**
 * The source is the client address, because clients do not authenticate. Behind a proxy all clients share one address, so monitoring and submissions
 * count as sources of their own: readers cannot block them.
 */
export function sourceOf({ socket, url, method }: IncomingMessage): string {
  const address = socket.remoteAddress ?? ''
  if (method === 'POST') return `${address} submits`
  return WATCHED.has(url ?? '') ? `${address} watches` : address
}

function busy(): BatonError {
  return new BatonError(
    'BUSY',
    'this node has no time left for more client requests: its work for the chain comes first',
    {
      remedy: 'nothing was done: retry in a second, or ask another node',
    },
  )
}
