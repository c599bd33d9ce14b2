/** Answers what a CometBFT node asks its signer. The cluster decides what is signed (SG1 to SG3). */
import type { Collected } from '@baton/shared/core/mastership/signer/shares/collector'
import type { SignAnswer } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignRequest } from '@baton/shared/formats/log/sign-state'
import type { Validator, ValidatorKey } from './key.ts'
import { bytesRefused, pong, publicKeyAnswer, readAsk, type SignAsk } from './privval.ts'

/** How one request gets its signatures. */
export interface Signing {
  /** The request goes to the log. Work that takes time can begin. */
  readonly begin?: () => void
  /** The log has it, with this date. A text says why there are no signatures. */
  readonly finish: (date: Uint8Array) => Promise<Collected> | Collected
}

export function signWithKey(key: ValidatorKey): SignerPorts['signing'] {
  return (ask) => ({ finish: (date) => ask.texts(date).map((text) => key.sign(text)) })
}

export interface SignerPorts {
  readonly key: Validator
  /** @param bytes the request as the node has sent it */
  readonly signing: (ask: SignAsk, bytes: Uint8Array) => Signing
  /** What the node is told when it asks for the public key. Default: `key`. */
  readonly shown?: () => Validator
  readonly ask: (request: SignRequest, logging?: () => void) => Promise<SignAnswer>
  /** Why the cluster is not even asked; null when it is. */
  readonly screen?: (ask: SignAsk) => Promise<string | null> | null
  /** Told after each request to sign. `isLogged`: the log has taken it, even if the holders of shares have not signed. */
  readonly asked: (request: SignRequest, answer: SignAnswer, ms: number, isLogged: boolean) => void
}

export function cometbftSigner({
  key,
  signing,
  shown,
  ask,
  screen,
  asked,
}: SignerPorts): (request: Uint8Array) => Promise<Uint8Array> {
  return async (bytes) => {
    const message = readAsk(bytes)
    switch (message.ask) {
      case 'ping':
        return pong()
      case 'publicKey':
        return publicKeyAnswer(shown?.() ?? key)
      case 'bytes':
        return bytesRefused()
      default: {
        const begun = performance.now()
        const why = (await screen?.(message)) ?? null
        const { begin, finish } = signing(message, bytes)
        const refusal = (text: string): SignAnswer => ({ signs: false, why: text, last: null })
        const logged = why === null ? await ask(message.request, begin) : refusal(why)
        const signatures = logged.signs ? await finish(logged.date) : []
        const answer = typeof signatures === 'string' ? refusal(signatures) : logged
        asked(message.request, answer, performance.now() - begun, logged.signs)
        return answer.signs ? message.signed(signatures as Uint8Array[], answer.date) : message.refused(whyNot(answer))
      }
    }
  }
}

function whyNot({ why, last }: Extract<SignAnswer, { signs: false }>): string {
  return last === null ? why : `${why}; last signed: ${last.step} ${last.height}/${last.round}`
}
