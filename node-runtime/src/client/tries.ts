/** API32: the tries of one call to submit. A refusal at admission is the word of one master about its own state, and need not be the outcome. */

import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '@baton/shared/formats/messages'
import type { Stale } from '../api/stale.ts'
import { type EndpointRequest, wasNotSent } from './endpoint.ts'
import { isNotHere, worthRetrying } from './retry.ts'

export class Tries {
  /** Those that a node may have taken, or that are still on their way. */
  #open = 0

  /**
   * Makes one try. `weighed` is for the refusals inside its answer.
   * @throws BatonError a 503 in place of a refusal by a node that cannot know, so that the call goes on at another
   */
  async make(ask: (request: EndpointRequest) => Promise<unknown>, request: EndpointRequest) {
    const said: { stale: Stale | null } = { stale: null }
    const weighed = (error: BatonError) => ofNode(error, said.stale)
    this.#open += 1
    try {
      const answer = await ask({
        ...request,
        onSaid: (told) => Object.assign(said, told),
        onRepeat: () => this.leftOpen(),
      })
      this.#open -= 1
      return { answer, weighed }
    } catch (error) {
      if (wasNotSent(error) || !worthRetrying(error)) this.#open -= 1
      throw error instanceof BatonError ? weighed(error) : error
    }
  }

  /** A node may have taken transactions that are sent again. */
  leftOpen(): void {
    this.#open += 1
  }

  /** What the caller gets in place of the last error. */
  outcome(error: BatonError): BatonError {
    if (isNotHere(error)) return unknown(refusalBehind(error), 'no node with the earlier blocks has answered')
    if (this.#open === 0 || worthRetrying(error) || isFinal(error)) return error
    return unknown(error, 'an earlier try may have reached a node')
  }
}

/**
 * Whether no node executes the transaction after one has refused it so. That node has found it in no block, and its cause never ends. A used quota, a
 * frozen key or a key that is not admitted yet may be different at a later height.
 */
export function isFinal(error: BatonError): boolean {
  const { code } = error
  if (code === 'TRANSACTION_REJECTED')
    return ['EXPIRED', 'WRONG_SEQUENCE', 'VERSION_CONFLICT'].includes(reasonOf(error).refusal ?? '')
  return code === 'TRANSACTION_MALFORMED' || code === 'TRANSACTION_SIGNATURE' || code === 'BODY_TOO_LARGE'
}

/** The refusal that has left an outcome unknown; any other error itself. */
export function refusalBehind(error: BatonError): BatonError {
  return (error.code === 'NOT_HELD' || error.code === 'NOT_HERE') && error.cause instanceof BatonError
    ? error.cause
    : error
}

function ofNode(error: BatonError, stale: Stale | null): BatonError {
  if (error.code !== 'TRANSACTION_REJECTED') return error
  if (reasonOf(error).mayBeExecuted) return new BatonError('NOT_HERE', error.message, { cause: error })
  // What is final in an earlier state stays so, but another chain proves nothing.
  const isSure = stale === null || (stale !== 'other-chain' && isFinal(error))
  return isSure ? error : unknown(error, `the node's state may be stale (${stale})`)
}

function unknown(refusal: BatonError, why: string): BatonError {
  return new BatonError('NOT_HELD', `the outcome is unknown, because ${why}. It was refused: ${refusal.message}`, {
    remedy: 'do not book it as failed. Fix the cause, then repeat the call with the same reference or the same bytes',
    details: { ...refusal.details, refused: refusal.code },
    cause: refusal,
  })
}
