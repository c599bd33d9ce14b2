/**
 * Answers the requests that CometBFT sends to its remote signer. It signs only what the cluster has allowed and logged
 * (SG1 to SG3).
 */
import type { SignAnswer } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignRequest } from '@baton/shared/formats/log/sign-state'
import type { Validator, ValidatorKey } from './key.ts'
import { bytesRefused, pong, publicKeyAnswer, readAsk, type SignAsk, wantedTexts } from './privval.ts'

/** One signature for each text that needs one, or why there are none. */
type Signatures = readonly Uint8Array[] | string

/** Makes the signatures for one request: with the whole key, with shares, or in an HSM. */
export interface Signing {
  /**
   * Called just before the request goes to the log, so that collecting partial signatures can overlap with replication.
   * @param date the timestamp that the log is about to allow
   */
  readonly begin?: (date: Uint8Array) => void
  /**
   * Called when the request's log entry is held. Returns the signatures with the timestamp `date`, or why there are
   * none.
   */
  readonly finish: (date: Uint8Array) => Promise<Signatures> | Signatures
}

export function signWithKey(key: ValidatorKey): SignerPorts['signing'] {
  return (ask) => ({ finish: (date) => wantedTexts(ask, date).map((text) => key.sign(text)) })
}

export interface SignerPorts {
  readonly key: Validator
  /** @param bytes the request as CometBFT has encoded it */
  readonly signing: (ask: SignAsk, bytes: Uint8Array) => Signing
  /** The public key to report when CometBFT asks for it. Default: `key`. */
  readonly reportedKey?: () => Validator
  readonly ask: (request: SignRequest, beforeLogWrite?: Signing['begin']) => Promise<SignAnswer>
  /** Gets each request just before it goes to the log, and then the answer to a vote. */
  readonly votes?: { asked(request: Uint8Array): void; answered(answer: Uint8Array): void }
  /** Whether the chain is known to have no vote extensions at this height. */
  readonly hasNoExtensions?: (height: number) => boolean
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
  hasNoExtensions,
  screen,
  onAnswered,
  votes,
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
        const { step, height } = message.request
        const skipsExtension =
          step === 'precommit' && (message.skipsExtension === true || hasNoExtensions?.(height) === true)
        const { begin, finish } = signing({ ...message, skipsExtension }, bytes)
        const refusal = (text: string): SignAnswer => ({ signs: false, why: text, last: null })
        const beforeLogWrite = (date: Uint8Array) => {
          begin?.(date)
          votes?.asked(bytes)
        }
        const logged = why === null ? await ask(message.request, beforeLogWrite) : refusal(why)
        const signatures = logged.signs ? await finish(logged.date) : []
        const answer = typeof signatures === 'string' ? refusal(signatures) : logged
        onAnswered(message.request, answer, performance.now() - startedAt, logged.signs)
        if (!answer.signs) return message.refused(refusalText(answer))
        const signed = message.signed(signatures as Uint8Array[], answer.date)
        if (step !== 'proposal') votes?.answered(signed)
        return signed
      }
    }
  }
}

function refusalText({ why, last }: Extract<SignAnswer, { signs: false }>): string {
  return last === null ? why : `${why}; last signed: ${last.step} ${last.height}/${last.round}`
}
