/** Work that repeats in the background. Its owner starts and stops all of it at once. */
import type { Clock } from '@baton/shared/base/clock'
import { systemClock } from './clock.ts'

export interface JobOptions {
  /** The pause between the end of a run and the next one. */
  readonly everyMs: number | (() => number)
  /** The pause between the start and the first run. Default: `everyMs`. */
  readonly firstMs?: Pause
}

/** `rest`: the job does not run, and has no timer, until it is woken. */
export type Pause = number | 'rest'

/** Returns the pause before the next run, or nothing for `everyMs`. */
// biome-ignore lint/suspicious/noConfusingVoidType: most jobs return nothing
export type Run = () => Pause | void | Promise<Pause | void>

export interface Job {
  /** Lets the next run begin after at most this time. Default: `everyMs`. Two runs never overlap. */
  wake(afterMs?: number): void
}

interface Entry extends JobOptions {
  readonly run: Run
  /** Infinite while the job rests. */
  dueAt: number
  isRunning: boolean
  timer?: NodeJS.Timeout
}

export class Jobs {
  readonly #clock: Pick<Clock, 'now'>
  readonly #failed: (error: unknown) => void
  readonly #entries: Entry[] = []
  #phase: 'new' | 'started' | 'stopped' = 'new'

  /** @param failed gets what a run throws, which is a bug. That job then rests. Default: the error is an unhandled rejection. */
  constructor(
    clock: Pick<Clock, 'now'> = systemClock,
    failed: (error: unknown) => void = (error) => void Promise.reject(error),
  ) {
    this.#clock = clock
    this.#failed = failed
  }

  /** A run that has waited for something asks this before it writes. */
  get isStopped(): boolean {
    return this.#phase === 'stopped'
  }

  add(options: JobOptions, run: Run): Job {
    const entry: Entry = { ...options, run, dueAt: Number.POSITIVE_INFINITY, isRunning: false }
    this.#entries.push(entry)
    if (this.#phase === 'started') this.#plan(entry, entry.firstMs)
    return { wake: (afterMs) => this.#plan(entry, afterMs) }
  }

  start(): void {
    if (this.#phase !== 'new') return
    this.#phase = 'started'
    for (const entry of this.#entries) this.#plan(entry, entry.firstMs, true)
  }

  /** No run begins after this. */
  stop(): void {
    this.#phase = 'stopped'
    for (const { timer } of this.#entries) clearTimeout(timer)
  }

  /** Keeps a run that is due earlier. @param lacksTimer such a run was planned while no timer could be set */
  #plan(entry: Entry, pause: Pause | undefined, lacksTimer = false): void {
    const { everyMs } = entry
    const ms =
      pause === 'rest' ? Number.POSITIVE_INFINITY : (pause ?? (typeof everyMs === 'number' ? everyMs : everyMs()))
    const now = this.#clock.now()
    if (now + ms >= entry.dueAt && !lacksTimer) return
    entry.dueAt = Math.min(entry.dueAt, now + ms)
    if (this.#phase !== 'started' || entry.isRunning || entry.dueAt === Number.POSITIVE_INFINITY) return
    clearTimeout(entry.timer)
    entry.timer = setTimeout(() => void this.#run(entry), Math.max(0, Math.round(entry.dueAt - now))).unref()
  }

  async #run(entry: Entry): Promise<void> {
    entry.dueAt = Number.POSITIVE_INFINITY
    entry.isRunning = true
    try {
      const result = entry.run()
      const pause = result instanceof Promise ? await result : result
      entry.isRunning = false
      this.#plan(entry, pause ?? undefined, true)
    } catch (error) {
      entry.isRunning = false
      if (!this.isStopped) this.#failed(error)
    }
  }
}
