/** SP4: how long this thread has been blocked by the disk. It is neither idle then, nor at work. */

let blockedMs = 0
let listener: (ms: number) => void = () => undefined

/**
 * Runs `work`, which blocks until the disk has synced. Calls must not nest.
 * @param injectMs added to the wait, to imitate a slower disk
 */
export function waitForDisk(work: () => void, injectMs = 0): void {
  const started = performance.now()
  try {
    work()
    if (injectMs > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, injectMs)
  } finally {
    const ms = performance.now() - started
    blockedMs += ms
    listener(ms)
  }
}

/** Since the start of this thread. */
export function diskWaitMs(): number {
  return blockedMs
}

/** Calls `next` with each wait of this thread, in place of an earlier listener. */
export function onDiskWait(next: typeof listener): void {
  listener = next
}
