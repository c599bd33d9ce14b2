/**
 * How long this thread waits for a processor: by how much a timer is late, less twice the time that the thread has worked meanwhile. On a busy host, work
 * waits about as long as it runs, so the busiest node would otherwise look starved.
 */

/** No divisor of 100 ms, the period in which Linux throttles a container. */
export const PROBE_MS = 43
/** After so many probes in a row that found the thread idle and on time, they come less often, until one does not. */
const CALM = { probes: 10, pauseMs: 173, lateMs: 5, workedPart: 0.15 } as const

export function threadWorkMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

export class ProcessorWait {
  #last: { readonly at: number; readonly workedMs: number } | null = null
  #waitedMs = 0
  #probes = 0
  #calmProbes = 0

  /** From one probe to the next. */
  get pauseMs(): number {
    return this.#calmProbes >= CALM.probes ? CALM.pauseMs : PROBE_MS
  }

  /** Call it `pauseMs` after the last call. */
  probe(at: number, workedMs = threadWorkMs()): void {
    const last = this.#last
    this.#last = { at, workedMs }
    if (last === null) return
    const { pauseMs } = this
    const [lateMs, workMs] = [at - last.at - pauseMs, workedMs - last.workedMs]
    this.#waitedMs += Math.max(0, lateMs - 2 * workMs)
    this.#probes++
    this.#calmProbes = lateMs < CALM.lateMs && workMs < CALM.workedPart * pauseMs ? this.#calmProbes + 1 : 0
  }

  /** The mean since the last call; null without a probe. */
  takeMs(): number | null {
    const ms = this.#probes === 0 ? null : this.#waitedMs / this.#probes
    ;[this.#waitedMs, this.#probes] = [0, 0]
    return ms
  }
}
