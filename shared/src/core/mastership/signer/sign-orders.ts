/**
 * SG3: an order is an operator's statement, on one host, of how far the validator has signed. This file decides how
 * long an order is valid.
 */

import type { SignPlace, SignState } from '../../../formats/log/sign-state.ts'
import { comparePlaces, isOnlyNamed } from './sign-rules.ts'

/**
 * How long an operator's confirmation that no other signer runs stays valid. It expires because someone may start
 * another signer later.
 */
export const FENCED_FOR_MS = 15 * 60_000

export interface SignedUpTo {
  /**
   * The highest height, round and step that the validator may have signed. Null: the operator confirms that no other
   * signer runs, so the limit is the height that the chain is deciding.
   */
  readonly place: SignPlace | null
  /** When the operator gave the order, in Unix ms. */
  readonly at: number
  /** SG11: the chain id that the order is for. An order without one applies to every chain. */
  readonly chain?: string | undefined
  /** True if the command has itself stopped the previous signer and taken its key. Otherwise the chain must confirm it. */
  readonly hasStoppedSigner?: boolean | undefined
}

export function isFresh({ at }: SignedUpTo, wallClock: number): boolean {
  return Math.abs(wallClock - at) <= FENCED_FOR_MS
}

export function isForChain({ chain }: SignedUpTo, other: string | undefined): boolean {
  return chain === undefined || other === undefined || chain === other
}

/**
 * Whether the cluster has signed since this node first saw the operator's order. The order does not cover those
 * signatures, so it must not be used to end a later loss of the log.
 * @param lastWhenSeen the last signature in the log when the node first saw the order
 */
export function isSuperseded(order: SignedUpTo, lastWhenSeen: SignPlace | null, state: SignState): boolean {
  const { last, lost, chain } = state
  if (last === null || lost || isOnlyNamed(state) || !isForChain(order, chain)) return false
  return [lastWhenSeen, order.place].every((place) => place === null || comparePlaces(last, place) > 0)
}
