/** Who verifies signatures: one at once, or many off the event loop. */
import { verify } from 'node:crypto'
import type { KnownKey } from './keys.ts'

/** A signature that ID6 lets reach a native verification. */
export interface Admitted {
  readonly key: KnownKey
  readonly message: Uint8Array
  readonly signature: Uint8Array
}

export interface Pool {
  /** Of the library that verifies now. */
  name(): string
  /** On this thread. */
  verify(signed: Admitted): boolean
  /** How many signatures it takes now; 0 when it is busy. */
  room(): number
  /** At most `room()` of them. Calls `done` later, with an answer for each. */
  check(batch: readonly Admitted[], done: (valid: readonly boolean[]) => void): void
}

/** Enough for libuv's four threads, and few enough that other work soon gets one. */
const IN_FLIGHT = 16

/** OpenSSL on libuv's threads. Passing a signature to them costs the event loop about 0.01 ms. */
export function opensslPool(): Pool {
  let inFlight = 0
  return {
    name: () => 'OpenSSL',
    verify({ key, message, signature }) {
      const parsed = key.parsed()
      return parsed !== null && verify(null, message, parsed, signature)
    },
    room: () => (inFlight < IN_FLIGHT ? 1 : 0),
    check(batch, done) {
      const valid: boolean[] = []
      let left = batch.length
      const ended = (at: number, answer: boolean) => {
        inFlight--
        left--
        valid[at] = answer
        if (left === 0) done(valid)
      }
      for (const [at, { key, message, signature }] of batch.entries()) {
        inFlight++
        const parsed = key.parsed()
        if (parsed === null) setImmediate(ended, at, false)
        else verify(null, message, parsed, signature, (error, answer) => ended(at, error === null && answer))
      }
    },
  }
}
