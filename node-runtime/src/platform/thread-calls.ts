/** Calls functions on another thread. Arguments and results are copied, except that an argument which is an `ArrayBuffer` moves there. */

import { inspect } from 'node:util'
import type { Worker } from 'node:worker_threads'
import { BatonError } from '@baton/shared/base/errors'
import { Pending } from './pending.ts'

type Functions<Of> = { readonly [Name in keyof Of]: (...values: never[]) => Promise<unknown> }
type Port = Pick<Worker, 'postMessage'> & {
  on(event: 'message', listener: (message: Call | Reply) => void): unknown
}

type Call = readonly [kind: 'call', id: number, name: string, values: readonly unknown[]]
type Reply =
  | readonly [kind: 'result' | 'failure', id: number, value: unknown]
  /** A copy of an error would lose its class and its code. */
  | readonly [kind: 'refusal', id: number, value: ReturnType<BatonError['toJSON']>]

/** Answers calls of `own`, and returns the functions of the other side. A call to a thread that has ended never returns. */
export function connectThreads<Other extends Functions<Other>>(port: Port, own: object): Other {
  const pending = new Pending<Reply>()
  let lastId = 0
  const reply = (...message: Reply) => port.postMessage(message)

  async function answer([, id, name, values]: Call): Promise<void> {
    try {
      reply('result', id, await Reflect.apply(Reflect.get(own, name), own, values))
    } catch (error) {
      if (error instanceof BatonError) reply('refusal', id, error.toJSON())
      else reply('failure', id, copyOf(error))
    }
  }

  async function call(name: string, ...values: readonly unknown[]): Promise<unknown> {
    const id = ++lastId
    const moved = values.filter((value) => value instanceof ArrayBuffer)
    port.postMessage(['call', id, name, values] satisfies Call, moved)
    const [kind, , value] = await pending.wait(id, null, null)
    if (kind === 'result') return value
    throw kind === 'refusal' ? new BatonError(value.error, value.message, value) : value
  }

  port.on('message', (message: Call | Reply) =>
    message[0] === 'call' ? void answer(message) : pending.settle(message[1], message),
  )
  return new Proxy({} as Other, { get: (_, name: string) => call.bind(null, name) })
}

/** An application may throw anything, also what cannot be copied. */
function copyOf(error: unknown): unknown {
  try {
    return structuredClone(error)
  } catch {
    return new Error(inspect(error))
  }
}
