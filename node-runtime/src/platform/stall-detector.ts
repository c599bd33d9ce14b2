/**
 * Detects that this process stood still: a long iteration of the event loop, a stopped process (SIGSTOP), or a suspended host. EL2: a node must notice a
 * stall before it answers anything, so the driver checks before it handles a batch. The timer only covers the time when nothing arrives.
 */

import type { Clock } from '@baton/shared/base/clock'
import type { Instant, Ms } from '@baton/shared/base/ids'

export interface StallDetector {
  start(): void
  stop(): void
  /** How long the process has just stood still, in ms, if that was longer than the threshold; else 0. Each stall is reported once. */
  check(): number
}

export interface StallOptions {
  readonly clock: Clock
  /** A gap between two iterations longer than this is a stall. A new value counts from the next check on. */
  readonly thresholdMs: () => Ms
  /** Called at the end of every stall with its length. */
  readonly onStall: (lengthMs: number) => void
}

export function stallDetector({ clock, thresholdMs, onStall }: StallOptions): StallDetector {
  let last: Instant = clock.now()
  let limitMs = 0
  let timer: NodeJS.Timeout | null = null

  function watch(): void {
    stop()
    limitMs = thresholdMs()
    timer = setInterval(check, Math.max(5, Math.floor(limitMs / 4))).unref()
  }

  function stop(): void {
    if (timer !== null) clearInterval(timer)
    timer = null
  }

  function check(): number {
    const now = clock.now()
    const gap = now - last
    last = now
    if (timer === null) return 0
    const isStall = gap > limitMs
    // While the driver checks, the timer need not wake the process.
    if (thresholdMs() === limitMs) timer.refresh()
    else watch()
    if (!isStall) return 0
    onStall(gap)
    return gap
  }

  return {
    start() {
      last = clock.now()
      watch()
    },
    stop,
    check,
  }
}
