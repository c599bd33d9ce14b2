/** How often the page asks. It never holds a request open: that would keep a Durable Object awake. */

export const POLL_MS = { least: 2_000, most: 30_000 }

/**
 * @param quietMs since the user has done something, or a registry or the list of problems has changed
 * @param failures requests in a row without an answer
 */
export function pollAfterMs(quietMs: number, failures: number): number {
  return Math.min(POLL_MS.most, Math.max(POLL_MS.least * 1.5 ** failures, quietMs / 20))
}
