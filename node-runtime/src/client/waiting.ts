/** Timers and signals that work on Node, in a Worker and in a browser. */

/** Node runs a longer timer at once. */
export const TIMER_MAX_MS = 2 ** 31

/** Calls `then` soon, also if the signal has ended already. @returns cancels it */
export function onAbort(signal: AbortSignal, then: () => void): () => void {
  if (signal.aborted) queueMicrotask(then)
  else signal.addEventListener('abort', then, { once: true })
  return () => signal.removeEventListener('abort', then)
}

/** Node runs timers before it reads from sockets. With this, an answer that came while the process was busy is read first. */
export function afterReads(then: () => void): void {
  if (typeof setImmediate === 'function') setImmediate(then)
  else setTimeout(then, 0)
}

/** @returns cancels it */
export function after(ms: number, then: () => void): () => void {
  let isCancelled = false
  const delay = Math.min(Math.ceil(Math.max(0, ms)), TIMER_MAX_MS - 1)
  const timer = setTimeout(() => afterReads(() => isCancelled || then()), delay)
  return () => {
    clearTimeout(timer)
    isCancelled = true
  }
}

export function unlessAborted<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  const { promise, resolve, reject } = Promise.withResolvers<Value>()
  work.then(resolve, reject)
  return promise.finally(onAbort(signal, () => reject(signal.reason)))
}

/** Ends early with the signal. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', done)
      resolve()
    }
    const timer = setTimeout(done, ms)
    signal?.addEventListener('abort', done)
  })
}
