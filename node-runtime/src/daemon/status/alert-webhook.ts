/** Posts signed alerts to a webhook, one after another. A receiver that does not answer costs only a bounded queue. */
import { setTimeout as sleep } from 'node:timers/promises'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import { stopInAnswer } from '@baton/shared/base/platform-limit'
import { ALERT_SIGNATURE_HEADER, type AlertMessage, alertRetryMs, signAlert } from '@baton/shared/formats/alert'
import { exchange, failureOf } from '../../platform/http/http-exchange.ts'

export interface AlertWebhookOptions {
  readonly url: string
  readonly secret: string
  readonly log: Log
  /** After each attempt: why it has failed, or null. */
  readonly note: (why: string | null) => void
  /** Pause after so many attempts; tests set it. */
  readonly retryMs?: (attempts: number) => number
}

export class AlertWebhook {
  readonly #options: AlertWebhookOptions
  readonly #queue: AlertMessage[] = []
  readonly #stopped = new AbortController()
  #running: Promise<void> | null = null

  constructor(options: AlertWebhookOptions) {
    this.#options = options
  }

  /** Returns at once. */
  post(message: AlertMessage): void {
    if (this.#stopped.signal.aborted) return
    this.#queue.push(message)
    // When the queue is full, the oldest alert is dropped.
    if (this.#queue.length > LIMITS.alertsWaiting) this.#queue.shift()
    this.#running ??= this.#run()
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#running
  }

  async #run(): Promise<void> {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) await this.#deliver(next)
    this.#running = null
  }

  async #deliver(message: AlertMessage): Promise<void> {
    const { url, secret, log, note, retryMs = alertRetryMs } = this.#options
    const body = JSON.stringify(message)
    const signature = await signAlert(secret, body)
    for (let attempt = 1; !this.#stopped.signal.aborted; attempt += 1) {
      const answer = await attemptPost(url, body, signature, this.#stopped.signal)
      note(answer)
      if (answer === null) return
      // The newest message is never given up: only an attempt shows that the receiver is back.
      if (attempt >= LIMITS.alertAttempts && this.#queue.length > 0) {
        log.warn(
          { event: 'alert-not-delivered', code: message.code, why: answer },
          `an alert could not be delivered to the webhook: ${answer}`,
        )
        return
      }
      await sleep(retryMs(attempt), undefined, { signal: this.#stopped.signal }).catch(() => {})
    }
  }
}

/** Null when the webhook has accepted the alert, otherwise the reason. */
async function attemptPost(url: string, body: string, signature: string, stopped: AbortSignal): Promise<string | null> {
  const signal = AbortSignal.any([stopped, AbortSignal.timeout(LIMITS.alertAttemptMs)])
  const headers = { [ALERT_SIGNATURE_HEADER]: signature }
  try {
    const { status, headers: said } = await exchange(url, { body, headers, answerBytesMax: 0, signal })
    return status >= 200 && status < 300 ? null : (stopInAnswer(said, '')?.message ?? `HTTP status ${status}`)
  } catch (error) {
    return failureOf(error)
  }
}
