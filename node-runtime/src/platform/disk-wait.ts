/** SP4: how long this thread has been blocked by the disk. It is neither idle then, nor at work. */

/** A disk that blocks the thread for this part of the time holds the node up, however few of its commits are slow. */
const STALLING_PART = 1 / 4

let blockedMs = 0
let lately = { since: 0, sumMs: 0, longestMs: 0 }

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
    lately.sumMs += ms
    lately.longestMs = Math.max(lately.longestMs, ms)
  }
}

/** Since the start of this thread. */
export function diskWaitMs(): number {
  return blockedMs
}

/** The longest wait since the last call; null unless the waits have held the node up. */
export function takeDiskStallMs(now: number): number | null {
  const { since, sumMs, longestMs } = lately
  lately = { since: now, sumMs: 0, longestMs: 0 }
  return sumMs > STALLING_PART * (now - since) ? longestMs : null
}
