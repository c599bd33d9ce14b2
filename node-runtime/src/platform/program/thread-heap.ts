import { setFlagsFromString } from 'node:v8'
import type { ResourceLimits } from 'node:worker_threads'

/** Enough for a thread that keeps nothing from one piece of work to the next. */
const SEMI_SPACE_MIB = 2

/** LM6: the `resourceLimits` of a new thread. Its old generation has no limit, because V8 would end the thread there. */
export function threadHeap(semiSpaceMiB = SEMI_SPACE_MIB): ResourceLimits {
  // The option of the process would override the limit of the thread. The main thread has read it when it began.
  setFlagsFromString('--max-semi-space-size=0')
  // V8 counts the two halves, and as much as one for large objects.
  return { maxYoungGenerationSizeMb: 3 * semiSpaceMiB }
}
