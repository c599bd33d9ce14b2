/** API16: a question to the main thread stays open when its client has left. While the main thread hangs, they would pile up. */
import { LIMITS } from '@baton/shared/limits'
import type { MainThread } from './main-thread.ts'
import { noRoom } from './open-requests.ts'

/** Beyond `most` open calls, each function rejects with BUSY. */
export function limitCalls(mainThread: MainThread, most: number = LIMITS.mainThreadCalls): MainThread {
  let open = 0
  async function call(name: keyof MainThread, ...values: readonly unknown[]): Promise<unknown> {
    if (open >= most) throw noRoom('requests: it has not answered earlier ones yet')
    open++
    try {
      return await Reflect.apply(mainThread[name], mainThread, values)
    } finally {
      open--
    }
  }
  return new Proxy(mainThread, { get: (_, name: keyof MainThread) => call.bind(null, name) })
}
