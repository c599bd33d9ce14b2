/** API16: a question to the office stays open when its client has left. While the office hangs, they would pile up. */
import { LIMITS } from '@baton/shared/limits'
import type { Office } from './office.ts'
import { noRoom } from './open-requests.ts'

/** Beyond `most` open calls, each function rejects with BUSY. */
export function limitCalls(office: Office, most: number = LIMITS.officeCalls): Office {
  let open = 0
  async function call(name: keyof Office, ...values: readonly unknown[]): Promise<unknown> {
    if (open >= most) throw noRoom('requests: it has not answered earlier ones yet')
    open++
    try {
      return await Reflect.apply(office[name], office, values)
    } finally {
      open--
    }
  }
  return new Proxy(office, { get: (_, name: keyof Office) => call.bind(null, name) })
}
