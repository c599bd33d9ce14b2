/** API16: a question to the main thread stays open when its client has left. While the main thread hangs, they would pile up. */
import { Allowance } from '@baton/shared/base/allowance'
import { LIMITS } from '@baton/shared/base/limits'
import type { ReportLimit } from '../platform/metrics/table.ts'
import type { MainThread } from './main-thread.ts'
import { noRoom } from './open-requests.ts'

/** Beyond `most` open calls, each function rejects with BUSY, except for sources that have few (LM3). */
export function limitCalls(
  mainThread: MainThread,
  most: number = LIMITS.mainThreadCalls,
  reached: ReportLimit = () => undefined,
): MainThread {
  const open = new Allowance(most)
  async function call(name: keyof MainThread, ...values: readonly unknown[]): Promise<unknown> {
    // A function that takes a source takes it first. Each of the others counts as a source of its own.
    const source = typeof values[0] === 'string' ? values[0] : name
    if (!open.has(source, 1)) {
      reached('api-calls')
      throw noRoom('requests: it has not answered earlier ones yet')
    }
    open.take(source, 1)
    try {
      return await Reflect.apply(mainThread[name], mainThread, values)
    } finally {
      open.giveBack(source, 1)
    }
  }
  return new Proxy(mainThread, { get: (_, name: keyof MainThread) => call.bind(null, name) })
}
