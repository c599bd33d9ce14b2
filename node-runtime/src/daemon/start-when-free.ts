/** Starts a node or another server as soon as nothing is in its way that passes by itself, such as another process on its port. */
import { setTimeout as pause } from 'node:timers/promises'
import type { Log } from '@baton/shared/base/log'
import { toCoded } from '../platform/program/explain-error.ts'
import { parseAddress } from '../platform/sockets/address.ts'
import { portHolder } from './host/port-holder.ts'

export interface Patience {
  /** The last attempt begins after this time. */
  readonly ms: number
  readonly log: Log
  /** Ends the waiting. */
  readonly stopped: AbortSignal
  /** Between attempts; default 2 s. */
  readonly retryMs?: number
}

const RETRY_MS = 2_000
/** The host does not have the address yet, or its name service does not answer yet: both happen while a host starts. */
const ADDRESS_TO_COME = ['EADDRNOTAVAIL', 'ENOTFOUND', 'EAI_AGAIN']

/** @returns null when it was stopped while it waited. @throws BatonError what was still in the way in the last attempt, or what cannot pass */
export async function startWhenFree<Running>(
  start: () => Promise<Running>,
  { ms, log, stopped, retryMs = RETRY_MS }: Patience,
): Promise<Running | null> {
  const until = performance.now() + ms
  let isLast = false
  for (;;) {
    try {
      return await start()
    } catch (error) {
      if (!mayPass(error) || isLast) throw error
      const { code, message, remedy } = toCoded(error)
      const event = { event: 'start-waits', code, remedy }
      log.warn(event, `cannot start yet, and tries again: ${message}${heldBy(error)}`)
      const left = Math.max(0, until - performance.now())
      isLast = left <= retryMs
      await pause(Math.min(retryMs, left), undefined, { signal: stopped }).catch(() => undefined)
      if (stopped.aborted) return null
    }
  }
}

function mayPass(error: unknown): boolean {
  const { code, cause, details } = toCoded(error)
  if (code === 'PORT_TAKEN' || code === 'UNKNOWN_CLUSTER' || details.unconfirmed === true) return true
  const { code: reason } = (cause ?? error) as NodeJS.ErrnoException
  return ADDRESS_TO_COME.includes(reason ?? '')
}

function heldBy(error: unknown): string {
  const { code, details } = toCoded(error)
  if (code !== 'PORT_TAKEN') return ''
  const address = parseAddress(String(details.address))
  const holder = address && portHolder(address)
  return holder === null ? '' : ` (${holder})`
}
