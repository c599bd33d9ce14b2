/**
 * The rules against double signing (SG1, SG2): decides from the cluster's last signature and lock whether it may sign a
 * request of an engine such as CometBFT.
 */

import { compareTokens, type Hash, type Token } from '../../../base/ids.ts'
import type { ChainSignState } from '../../../formats/log/sign-state.ts'
import {
  SIGN_STEPS,
  type SignedStep,
  type SignLock,
  type SignPlace,
  type SignRequest,
  type SignState,
  type SignStep,
} from '../../../formats/log/sign-state.ts'

export const NOTHING_SIGNED: SignState = { last: null, lock: null, lost: false }

/**
 * The placeholder content for a height, round and step that the cluster did not sign itself, but learned from an
 * operator, a file or the chain. No request has this content, so none counts as a repetition.
 */
export const NOT_SIGNED_HERE = { content: '0'.repeat(64) as Hash, date: new Uint8Array(0) } as const

/**
 * Whether `last` was only declared as signed, by an operator, a file or the chain, and is not a signature of this
 * cluster.
 */
export function isOnlyNamed({ last }: ChainSignState): boolean {
  return last?.content === NOT_SIGNED_HERE.content
}

export type SignDecision =
  /** Sign the request, but only once the log entry with the new `state` is held (on the disks of the required set). */
  | { readonly kind: 'sign'; readonly state: SignState }
  /** The same content was signed before. Sign it again with its original timestamp, `date`. */
  | { readonly kind: 'repeat'; readonly date: Uint8Array }
  /**
   * The request conflicts with an earlier master's precommit. Not voting is always safe, and the lock ends with the
   * height.
   */
  | { readonly kind: 'abstain'; readonly why: string }
  | { readonly kind: 'refuse'; readonly why: string }

/** @param token the fencing token of the master that would sign */
export function signRules(signState: SignState, request: SignRequest, token: Token): SignDecision {
  const { last, lock, lost, chain } = signState
  const { height, round, step, content, block, date } = request
  if (chain !== undefined && request.chain !== chain)
    return { kind: 'refuse', why: `the cluster signs for the chain ${chain}` }
  if (lost) return { kind: 'refuse', why: 'the cluster has lost the log entry of what it signed' }
  const inRound = signedInRound(signState, request)
  const repeated = inRound.find((one) => one.step === step && one.content === content)
  if (repeated !== undefined) return { kind: 'repeat', date: repeated.date }
  const order = last === null ? 1 : comparePlaces(request, last)
  if (last !== null && order <= 0) {
    return { kind: 'refuse', why: `${nameOfPlace(request)} is not after ${nameOfPlace(last)}, which was signed` }
  }
  const earlierLock = lock?.height === height && compareTokens(lock.token, token) < 0 ? lock : null
  if (earlierLock !== null && conflictsWithLock(earlierLock, step, block)) {
    return { kind: 'abstain', why: `an earlier master has precommitted another block at height ${height}` }
  }
  // A master that repeats an earlier master's precommit keeps the earlier lock, and so stays bound by it: its own
  // precommit may never reach the network.
  const locks = step === 'precommit' && block !== null && earlierLock === null
  const next = locks ? { height, block, token } : lock?.height === height ? lock : null
  return {
    kind: 'sign',
    state: { ...signState, last: { height, round, step, content, date }, lock: next, earlier: inRound },
  }
}

/** The steps that the cluster has signed in the round of `place`; none unless that is the round of its last signature. */
function signedInRound(state: SignState, place: SignPlace): readonly SignedStep[] {
  const { last, earlier = [] } = state
  if (last === null || !isSameRound(last, place) || isOnlyNamed(state)) return []
  return [...earlier, { step: last.step, content: last.content, date: last.date }]
}

/** Empties `earlier`, whose steps belong to the round of `last`, and must be known to be the validator's only ones there. */
export function withoutEarlierSteps(state: SignState): SignState {
  return state.earlier === undefined ? state : { ...state, earlier: [] }
}

export function isSameRound(a: SignPlace, b: SignPlace): boolean {
  return a.height === b.height && a.round === b.round
}

/**
 * SG2: whether a request conflicts with the lock of an earlier master.
 *
 * The engine of the new master does not know that the validator has precommitted this block, so it does not keep the lock that consensus
 * relies on. The signer keeps it in its place, and refuses a vote for any other block at this height. A proposal never conflicts, and a nil
 * precommit only lets the round end. A nil prevote looks as harmless, but is not: in CometBFT 0.38, more than two thirds of nil prevotes
 * unlock honest validators, which could then decide a second block. Repeating a prevote of the same round that was logged before the
 * precommit is safe, because more than two thirds have prevoted the block there, so nil cannot get as many.
 */
function conflictsWithLock({ block }: SignLock, step: SignStep, wanted: Hash | null): boolean {
  if (step === 'proposal' || wanted === block) return false
  return step === 'prevote' || wanted !== null
}

export function comparePlaces(a: SignPlace, b: SignPlace): number {
  return a.height - b.height || a.round - b.round || SIGN_STEPS.indexOf(a.step) - SIGN_STEPS.indexOf(b.step)
}

export function nameOfPlace({ height, round, step }: SignPlace): string {
  return `the ${step} of height ${height}, round ${round}`
}
