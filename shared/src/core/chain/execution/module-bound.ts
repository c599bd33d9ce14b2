/** LE53: the bound on the calls into a module, which the daemon supplies. It covers admission, trials and queries, and never a decided block. */

import type { LongWork } from '../../../base/long-work.ts'
import type { Application } from '../application.ts'
import type { SignedTransaction } from '../types.ts'

/** A voter allows more than a proposer, so that a call near the limit does not fail every round. */
export type Purpose = 'admit' | 'propose' | 'vote' | 'query'

/** `MODULE_BUSY`: nothing is known against this call, and it may succeed later. */
export class Overrun {
  readonly ok = false
  readonly code: 'MODULE_LIMIT' | 'MODULE_BUSY'
  readonly why: string

  constructor(code: Overrun['code'], why: string) {
    this.code = code
    this.why = why
  }
}

export interface ModuleBound {
  /** `run` can be stopped at any point, without its `finally`, so it must change only a draft. */
  call<Result>(signed: SignedTransaction, purpose: Purpose, run: () => Result): Result | Overrun
  /** Lets many calls share one timer. If that stops the work, it begins anew with a timer for each call. */
  sliced<Result>(begin: () => LongWork<Result>): LongWork<Result>
  query<Result>(path: string, steps: LongWork<Result>): LongWork<Result | Overrun>
  /** LE56: whether a call gives what the execution of a block would. */
  readonly isIntact: boolean
  /** False when one of its actions has had its time in the block that is being proposed. */
  hasTimeFor(signed: SignedTransaction): boolean
  /** Whether such a transaction has lately exceeded the bound. */
  suspects(signed: SignedTransaction): boolean
}

export const BOUND = Symbol('bound')

/** The built-in ledger has none, because its work is counted. */
export type MaybeBounded = Application & { readonly [BOUND]?: ModuleBound }
