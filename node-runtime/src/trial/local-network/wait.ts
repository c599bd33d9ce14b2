import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { nowMs } from './now.ts'

const POLL_MS = 25

/** Waits until `condition` returns a value other than undefined and false. @throws BatonError INTERNAL after `boundMs` */
export async function waitFor<Value>(
  what: string,
  boundMs: number,
  condition: () => Promise<Value | undefined | false> | Value | undefined | false,
  everyMs = POLL_MS,
): Promise<Value> {
  const end = nowMs() + boundMs
  for (;;) {
    const value = await condition()
    if (value !== undefined && value !== false) return value
    if (nowMs() > end) throw new BatonError('INTERNAL', `timeout after ${boundMs / 1000} s while waiting for ${what}`)
    await sleep(everyMs)
  }
}
