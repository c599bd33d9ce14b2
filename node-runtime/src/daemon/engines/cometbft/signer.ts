/** Answers what a CometBFT node asks its signer. The cluster decides what is signed (SG1 to SG3). */
import type { SignAnswer } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignRequest } from '@baton/shared/formats/log/sign-state'
import type { ValidatorKey } from './key.ts'
import { bytesRefused, pong, publicKeyAnswer, readAsk, type SignAsk } from './privval.ts'

export interface SignerPorts {
  readonly key: ValidatorKey
  /** What the node is told when it asks for the public key. Default: `key`. */
  readonly shown?: () => ValidatorKey
  readonly ask: (request: SignRequest) => Promise<SignAnswer>
  /** Why the cluster is not even asked; null when it is. */
  readonly screen?: (ask: SignAsk) => Promise<string | null> | null
  /** Told after each request to sign. */
  readonly asked: (request: SignRequest, answer: SignAnswer, ms: number) => void
}

export function cometbftSigner({
  key,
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
        const answer: SignAnswer = why === null ? await ask(message.request) : { signs: false, why, last: null }
        const reply = answer.signs ? message.signed(key, answer.date) : message.refused(whyNot(answer))
        asked(message.request, answer, performance.now() - begun)
        return reply
      }
    }
  }
}

function whyNot({ why, last }: Extract<SignAnswer, { signs: false }>): string {
  return last === null ? why : `${why}; last signed: ${last.step} ${last.height}/${last.round}`
}
