/** SP4: how long this thread has been blocked by the disk. It is neither idle then, nor at work, nor waiting for a processor. */

let blockedMs = 0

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
    blockedMs += performance.now() - started
  }
}

/** Since the start of this thread. */
export function diskWaitMs(): number {
  return blockedMs
}
