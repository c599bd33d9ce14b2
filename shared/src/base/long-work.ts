/**
 * Long work that releases the thread at each `yield`; the caller decides when it continues. Other code may change shared data at a
 * `yield`, so work that needs a consistent view of it must not yield in between.
 */
export type LongWork<Result> = Generator<undefined, Result, undefined>

/** Runs the work to its end without releasing the thread. */
export function finish<Result>(work: LongWork<Result>): Result {
  for (;;) {
    const next = work.next()
    if (next.done === true) return next.value
  }
}

/** Wraps work that never yields. */
export function withoutYield<Result>(work: () => Result): Pick<LongWork<Result>, 'next'> {
  return { next: () => ({ done: true, value: work() }) }
}
