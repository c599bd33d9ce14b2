/** Work that repeats in the background. Its owner starts and stops all of it at once. */
import type { Clock } from '@baton/shared/base/clock'
import { systemClock } from './clock.ts'

/** Waking the process costs more than most jobs do, so those with a long pause share their moments. */
const GRID_MS = 250

export interface JobOptions {
  /** The pause between the end of a run and the next one. A multiple of `GRID_MS` is up to half of that shorter or longer. */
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
}

export class Jobs {
  readonly #clock: Pick<Clock, 'now'>
  readonly #failed: (error: unknown) => void
  readonly #entries: Entry[] = []
  #phase: 'new' | 'started' | 'stopped' = 'new'
  /** For the job that is due first. */
  #timer: NodeJS.Timeout | undefined
  #timerAt = Number.POSITIVE_INFINITY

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
    for (const entry of this.#entries) this.#plan(entry, entry.firstMs)
  }

  /** No run begins after this. */
  stop(): void {
    this.#phase = 'stopped'
    clearTimeout(this.#timer)
  }

  /** Keeps a run that is due earlier. */
  #plan(entry: Entry, pause: Pause | undefined): void {
    entry.dueAt = Math.min(entry.dueAt, dueAfter(this.#clock.now(), pause, entry))
    if (!entry.isRunning) this.#wakeAt(entry.dueAt)
  }

  #wakeAt(at: number): void {
    if (this.#phase !== 'started' || at >= this.#timerAt) return
    clearTimeout(this.#timer)
    this.#timerAt = at
    this.#timer = setTimeout(this.#runDue, Math.max(0, Math.round(at - this.#clock.now()))).unref()
  }

  /** The timer can fire a fraction early. Until all due jobs have begun, none of them sets it anew. */
  readonly #runDue = (): void => {
    const now = Math.max(this.#timerAt, this.#clock.now())
    this.#timerAt = Number.NEGATIVE_INFINITY
    for (const entry of this.#entries)
      if (!this.isStopped && !entry.isRunning && entry.dueAt <= now) void this.#run(entry)
    this.#timerAt = Number.POSITIVE_INFINITY
    let first = Number.POSITIVE_INFINITY
    for (const { dueAt, isRunning } of this.#entries) if (!isRunning && dueAt < first) first = dueAt
    this.#wakeAt(first)
  }

  async #run(entry: Entry): Promise<void> {
    entry.dueAt = Number.POSITIVE_INFINITY
    entry.isRunning = true
    try {
      const result = entry.run()
      const pause = result instanceof Promise ? await result : result
      entry.isRunning = false
      this.#plan(entry, pause ?? undefined)
    } catch (error) {
      entry.isRunning = false
      if (!this.isStopped) this.#failed(error)
    }
  }
}

function dueAfter(now: number, pause: Pause | undefined, { everyMs }: JobOptions): number {
  if (pause !== undefined) return pause === 'rest' ? Number.POSITIVE_INFINITY : now + pause
  const ms = typeof everyMs === 'number' ? everyMs : everyMs()
  return ms > 0 && ms % GRID_MS === 0 ? Math.round((now + ms) / GRID_MS) * GRID_MS : now + ms
}
