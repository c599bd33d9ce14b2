/**
 * Unix time in ms with a fraction. `Date.now` has no fraction. The monotonic clock has one, but does not follow when a time service or a resumed host
 * sets the time. So the fraction comes from the monotonic clock, and the time from `Date.now`.
 */

/**
 * A larger difference means that the host's clock was set. Smaller ones are ignored, so that the times of all processes of a host stay comparable to
 * the fraction.
 */
const APART_MS = 5

/** @param origin Unix time at which `monotonic` was 0, as known when the process started */
export function preciseClock(wall: () => number, monotonic: () => number, origin: number): () => number {
  let zero = origin
  return () => {
    const [now, passed] = [wall(), monotonic()]
    if (Math.abs(zero + passed - now) > APART_MS) zero = now - passed
    return zero + passed
  }
}
