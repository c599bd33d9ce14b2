/** SG3: what an operator says about the validator on one host, and for how long that counts. */

import type { SignPlace, SignState } from '../../../formats/log/sign-state.ts'
import { comparePlaces, isOnlyNamed } from './sign-rules.ts'

/** "No other signer runs any more" holds only for this time: another signer may be started later. */
export const FENCED_FOR_MS = 15 * 60_000

export interface SignedUpTo {
  /** What the validator has signed at most. Null: no other signer runs any more, so that is at most the height that the chain works on. */
  readonly place: SignPlace | null
  /** When the operator said it, in Unix ms. */
  readonly at: number
  /** SG11: an order without a chain id counts in every chain. */
  readonly chain?: string | undefined
}

export function isFresh({ at }: SignedUpTo, wallClock: number): boolean {
  return Math.abs(wallClock - at) <= FENCED_FOR_MS
}

export function isForChain({ chain }: SignedUpTo, other: string | undefined): boolean {
  return chain === undefined || other === undefined || chain === other
}

/**
 * Whether the cluster has signed since this node found the order. The order says nothing of those signatures, so it must not decide a later loss.
 * @param found the last signature in the log at that time
 */
export function isOvertaken(order: SignedUpTo, found: SignPlace | null, state: SignState): boolean {
  const { last, lost, chain } = state
  if (last === null || lost || isOnlyNamed(state) || !isForChain(order, chain)) return false
  return [found, order.place].every((place) => place === null || comparePlaces(last, place) > 0)
}
