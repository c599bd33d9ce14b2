/**
 * LM6: collects the young generation of this thread when its buffers have grown. V8 looks at the size of its objects, and large transactions have few of
 * them. So it would let 64 MiB of dead buffers gather in each thread.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Jobs } from '../jobs.ts'

const GROWTH_BYTES = 8 * 2 ** 20
/** While the buffers of the thread change, and otherwise. */
const LOOK_MS = { busy: 20, idle: 250 } as const
const BUSY_BYTES = 256 * 1024

export function collectDeadBuffers(addJob: Jobs['add']): void {
  let collect: NodeJS.GCFunction | undefined
  let [least, last] = [Number.POSITIVE_INFINITY, 0]
  addJob({ everyMs: LOOK_MS.idle }, () => {
    const bytes = getHeapStatistics().external_memory
    const isBusy = Math.abs(bytes - last) > BUSY_BYTES
    last = bytes
    least = Math.min(least, bytes)
    if (bytes - least > GROWTH_BYTES) {
      collect ??= collector()
      collect?.({ type: 'minor' })
      least = bytes
    }
    return isBusy ? LOOK_MS.busy : LOOK_MS.idle
  })
}

/** Undefined if another thread has taken the option back at this moment. */
function collector(): NodeJS.GCFunction | undefined {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('globalThis.gc')
  setFlagsFromString('--no-expose-gc')
  return collect
}
