/**
 * How long this thread waits for a processor: by how much a timer is late, less twice the time that the thread has worked meanwhile. On a busy host, work
 * waits about as long as it runs, so the busiest node would otherwise look starved.
 */

/** No divisor of 100 ms, the period in which Linux throttles a container. */
export const PROBE_MS = 43

export function threadWorkMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

export class ProcessorWait {
  #last: { readonly at: number; readonly workedMs: number } | null = null
  #waitedMs = 0
  #probes = 0

  /** Call it `PROBE_MS` after the last call. */
  probe(at: number, workedMs = threadWorkMs()): void {
    const last = this.#last
    this.#last = { at, workedMs }
    if (last === null) return
    this.#waitedMs += Math.max(0, at - last.at - PROBE_MS - 2 * (workedMs - last.workedMs))
    this.#probes++
  }

  /** The mean since the last call; null without a probe. */
  takeMs(): number | null {
    const ms = this.#probes === 0 ? null : this.#waitedMs / this.#probes
    ;[this.#waitedMs, this.#probes] = [0, 0]
    return ms
  }
}
