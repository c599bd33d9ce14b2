/** The message that a webhook receives when an alert is raised or ends. */

import { pauseAfter } from '../base/backoff.ts'
import { toUtf8 } from '../base/crypto/bytes.ts'
import type { DiagnosisSummary } from './diagnosis-summary.ts'

export interface AlertMessage {
  readonly format: 'baton-alert/1'
  /** The same for every delivery attempt, so that a receiver can drop repeats. */
  readonly id: string
  readonly network: string
  /** Null when the alert concerns the whole network. */
  readonly cluster: string | null
  /** Null when the authority sends the alert. */
  readonly node: string | null
  readonly code: string
  readonly raised: boolean
  readonly why: string
  /** Milliseconds since 1970 by the sender's clock, when it happened. */
  readonly at: number
  /** The whole network, as the sender sees it. Absent if the sender could not make one in time. */
  readonly diagnosis?: DiagnosisSummary | undefined
}

/** `sha256=` and the HMAC of the body in hex. It proves that the sender has the secret and that the body is unchanged. */
export const ALERT_SIGNATURE_HEADER = 'x-baton-signature'

export async function signAlert(secret: string, body: string): Promise<string> {
  const algorithm = { name: 'HMAC', hash: 'SHA-256' }
  const key = await crypto.subtle.importKey('raw', toUtf8(secret), algorithm, false, ['sign'])
  const mac = new Uint8Array(await crypto.subtle.sign('HMAC', key, toUtf8(body)))
  return `sha256=${[...mac].map((byte) => byte.toString(16).padStart(2, '0')).join('')}`
}

/** Delay before the next delivery attempt. It doubles each time. */
export function alertRetryMs(attempts: number): number {
  return pauseAfter(attempts, { firstMs: 1_000, mostMs: 60_000 })
}
