/** Asks the arbiter again and again, until its answer is the awaited one. */
import { setTimeout as sleep } from 'node:timers/promises'

const LOOK_MS = 200

/** The first result of `look` that is not null; null if there is none within the time. */
export async function lookUntil<Found>(
  withinMs: number,
  look: (waitedMs: number) => Promise<Found | null>,
): Promise<Found | null> {
  const began = performance.now()
  for (let waitedMs = 0; waitedMs < withinMs; waitedMs = performance.now() - began) {
    const found = await look(waitedMs)
    if (found !== null) return found
    await sleep(LOOK_MS)
  }
  return null
}
