/** Decides whether a cluster may sign what a foreign consensus engine asks for (SG1, SG2). */

import { compareTokens, type Hash, type Token } from '../../../base/ids.ts'
import type { ChainSignState } from '../../../formats/log/sign-state.ts'
import {
  SIGN_STEPS,
  type SignLock,
  type SignPlace,
  type SignRequest,
  type SignState,
  type SignStep,
} from '../../../formats/log/sign-state.ts'

export const NOTHING_SIGNED: SignState = { last: null, lock: null, lost: false }

/** Of a place that only an operator, a file or the chain has named: no request can repeat it. */
export const NOT_SIGNED_HERE = { content: '0'.repeat(64) as Hash, date: new Uint8Array(0) } as const

/** Whether `last` is such a place, and no signature of this cluster. */
export function isOnlyNamed({ last }: ChainSignState): boolean {
  return last?.content === NOT_SIGNED_HERE.content
}

export type SignDecision =
  /** To be signed when `state` is held. */
  | { readonly kind: 'sign'; readonly state: SignState }
  /** The same content was signed before, with this date. */
  | { readonly kind: 'repeat'; readonly date: Uint8Array }
  /** Silence is always safe, and ends with the height. */
  | { readonly kind: 'abstain'; readonly why: string }
  | { readonly kind: 'refuse'; readonly why: string }

/** @param token of the master that signs */
export function signRules(known: SignState, request: SignRequest, token: Token): SignDecision {
  const { last, lock, lost, chain } = known
  const { height, round, step, content, block, date } = request
  if (chain !== undefined && request.chain !== chain)
    return { kind: 'refuse', why: `the cluster signs for the chain ${chain}` }
  if (lost) return { kind: 'refuse', why: 'the cluster has lost the log entry of what it signed' }
  const order = last === null ? 1 : comparePlaces(request, last)
  if (last !== null && order === 0 && content === last.content) return { kind: 'repeat', date: last.date }
  if (last !== null && order <= 0) {
    return { kind: 'refuse', why: `${nameOfPlace(request)} is not after ${nameOfPlace(last)}, which was signed` }
  }
  const binding = lock?.height === height && compareTokens(lock.token, token) < 0 ? lock : null
  if (binding !== null && isAgainst(binding, step, block)) {
    return { kind: 'abstain', why: `an earlier master has precommitted another block at height ${height}` }
  }
  // A master that precommits the block of an earlier one again stays bound by it: its own precommit may never leave.
  const locks = step === 'precommit' && block !== null && binding === null
  const next = locks ? { height, block, token } : lock?.height === height ? lock : null
  return { kind: 'sign', state: { ...known, last: { height, round, step, content, date }, lock: next } }
}

/** A proposal binds nobody, and a precommit for no block only lets the round end. */
function isAgainst({ block }: SignLock, step: SignStep, wanted: Hash | null): boolean {
  if (step === 'proposal' || wanted === block) return false
  return step === 'prevote' || wanted !== null
}

export function comparePlaces(a: SignPlace, b: SignPlace): number {
  return a.height - b.height || a.round - b.round || SIGN_STEPS.indexOf(a.step) - SIGN_STEPS.indexOf(b.step)
}

function nameOfPlace({ height, round, step }: SignPlace): string {
  return `the ${step} of height ${height}, round ${round}`
}
