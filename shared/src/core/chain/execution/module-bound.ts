/** LE53: the bound on the calls into a module, which the daemon supplies. It covers admission, trials and queries, and never a decided block. */

import type { LongWork } from '../../../base/long-work.ts'
import type { Application } from '../application.ts'
import type { SignedTransaction } from '../types.ts'

/** A voter allows more than a proposer, so that a call near the limit does not fail every round. */
export type Purpose = 'admit' | 'propose' | 'vote' | 'query'

/** `MODULE_BUSY`: the call is not shown to be beyond the bound, and may succeed later. */
export class Overrun {
  readonly ok = false
  readonly code: 'MODULE_LIMIT' | 'MODULE_BUSY'
  readonly why: string

  constructor(code: Overrun['code'], why: string) {
    this.code = code
    this.why = why
  }
}

/** By action: the ms that its calls have taken beyond those of an ordinary action. */
export type SlowTimes = Map<string, number>

export interface ModuleBound {
  /**
   * `run` can be stopped at any point, without its `finally`, so it must change only a draft.
   * @param slow gets the times of this call added
   */
  call<Result>(signed: SignedTransaction, purpose: Purpose, run: () => Result, slow?: SlowTimes): Result | Overrun
  /** Lets the calls of one purpose share a timer. If that stops a call, the work begins anew with a timer for each call. */
  sliced<Result>(purpose: Purpose, begin: () => LongWork<Result>): LongWork<Result>
  query<Result>(path: string, steps: LongWork<Result>): LongWork<Result | Overrun>
  /** LE56: whether a call gives what the execution of a block would. */
  readonly isIntact: boolean
  /** LE56: repeats a call that has ended while the module was not intact, in an instance that was never stopped. */
  confirm<Result>(signed: SignedTransaction, purpose: Purpose, run: () => Result, slow: SlowTimes): Result | Overrun
  /** LE56: why a failure of this transaction proves nothing now. Null: it does. */
  doubt(signed: SignedTransaction): Overrun | null
  /** Whether such a transaction has lately exceeded the bound. */
  suspects(signed: SignedTransaction): boolean
}

export const BOUND = Symbol('bound')

/** The built-in ledger has none, because its work is counted. */
export type MaybeBounded = Application & { readonly [BOUND]?: ModuleBound }

export function isStackOverflow(error: unknown): boolean {
  return error instanceof RangeError && /call stack/.test(error.message)
}
