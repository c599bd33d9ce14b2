/**
 * Answers the requests that CometBFT sends to its remote signer. It signs only what the cluster has allowed and logged
 * (SG1 to SG3).
 */
import type { Collected } from '@baton/shared/core/mastership/signer/shares/collector'
import type { SignAnswer } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignRequest } from '@baton/shared/formats/log/sign-state'
import type { Validator, ValidatorKey } from './key.ts'
import { bytesRefused, pong, publicKeyAnswer, readAsk, type SignAsk } from './privval.ts'

/** Makes the signatures for one request, with the whole key or with shares. */
export interface Signing {
  /**
   * Called just before the request goes to the log, so that collecting partial signatures can overlap with replication.
   */
  readonly begin?: () => void
  /**
   * Called when the request's log entry is held. Returns the signatures with the timestamp `date`, or why there are
   * none.
   */
  readonly finish: (date: Uint8Array) => Promise<Collected> | Collected
}

export function signWithKey(key: ValidatorKey): SignerPorts['signing'] {
  return (ask) => ({ finish: (date) => ask.texts(date).map((text) => key.sign(text)) })
}

export interface SignerPorts {
  readonly key: Validator
  /** @param bytes the request as CometBFT has encoded it */
  readonly signing: (ask: SignAsk, bytes: Uint8Array) => Signing
  /** The public key to report when CometBFT asks for it. Default: `key`. */
  readonly reportedKey?: () => Validator
  readonly ask: (request: SignRequest, beforeLogWrite?: () => void) => Promise<SignAnswer>
  /**
   * A check before the request reaches the cluster. Gives the reason for a refusal, or null to let the request pass.
   */
  readonly screen?: (ask: SignAsk) => Promise<string | null> | null
  /**
   * Called after each sign request has been decided.
   * @param isLogged the log has accepted the request, even if the holders of shares then did not sign it
   */
  readonly onAnswered: (request: SignRequest, answer: SignAnswer, ms: number, isLogged: boolean) => void
}

export function cometbftSigner({
  key,
  signing,
  reportedKey,
  ask,
  screen,
  onAnswered,
}: SignerPorts): (request: Uint8Array) => Promise<Uint8Array> {
  return async (bytes) => {
    const message = readAsk(bytes)
    switch (message.ask) {
      case 'ping':
        return pong()
      case 'publicKey':
        return publicKeyAnswer(reportedKey?.() ?? key)
      case 'bytes':
        return bytesRefused()
      default: {
        const startedAt = performance.now()
        const why = (await screen?.(message)) ?? null
        const { begin, finish } = signing(message, bytes)
        const refusal = (text: string): SignAnswer => ({ signs: false, why: text, last: null })
        const logged = why === null ? await ask(message.request, begin) : refusal(why)
        const signatures = logged.signs ? await finish(logged.date) : []
        const answer = typeof signatures === 'string' ? refusal(signatures) : logged
        onAnswered(message.request, answer, performance.now() - startedAt, logged.signs)
        return answer.signs
          ? message.signed(signatures as Uint8Array[], answer.date)
          : message.refused(refusalText(answer))
      }
    }
  }
}

function refusalText({ why, last }: Extract<SignAnswer, { signs: false }>): string {
  return last === null ? why : `${why}; last signed: ${last.step} ${last.height}/${last.round}`
}
