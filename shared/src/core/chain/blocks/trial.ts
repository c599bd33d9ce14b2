/**
 * LE36: executes transactions on a copy of the state before anybody votes for them. A proposer learns what to leave out, and a voter whether to prevote.
 * It changes no result, so it protects networks of earlier versions of the rules too.
 */

import { messageOf } from '../../../base/errors.ts'
import type { Hash, Height, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { LongWork } from '../../../base/long-work.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { MemberAction } from '../../../formats/members/change.ts'
import type { Application, ExecutionContext } from '../application.ts'
import type { ChainState } from '../chain.ts'
import { BlockState } from '../execution/block-state.ts'
import { isStoreError, isTooDeep, type Run, runTransaction, UNREADABLE } from '../execution/execute-transaction.ts'
import { MemberChanges, NO_PLACE } from '../execution/member-actions.ts'
import {
  BOUND,
  isStackOverflow,
  type MaybeBounded,
  type ModuleBound,
  Overrun,
  type Purpose,
  type SlowTimes,
} from '../execution/module-bound.ts'
import { BLOCK_MS, callOf } from '../execution/overruns.ts'
import { rulesAt } from '../execution/rules-votes.ts'
import { PRICES, TOO_MUCH_WORK } from '../execution/work.ts'
import type { ChainReader } from '../store.ts'
import type { SignedTransaction } from '../types.ts'
import { actionsOf, memberActionOf } from '../types.ts'
import type { BlockRefusal } from './judgement.ts'
import { refuse } from './judgement.ts'

/**
 * Why a transaction is not taken:
 * - `unpaid`: it is refused before a quota pays for it.
 * - `harmful`: it would stop the nodes or hold them up.
 * - `later`: this block has no work left for it.
 */
export interface Objection {
  readonly kind: 'unpaid' | 'harmful' | 'later'
  readonly code: string
  readonly why: string
}

export interface TrialContext {
  readonly hash: HashFunction
  readonly reader: Pick<ChainReader, 'stateValue'>
  readonly application: MaybeBounded
}

type Chain = Pick<ChainState, 'tip' | 'votes' | 'members'>

const LATER: Objection = { kind: 'later', code: TOO_MUCH_WORK.code, why: 'the block has no work left' }

/** The block after the tip. */
export class Trial {
  /** Also of the transactions that were not taken. */
  work = 0
  readonly rules: number
  readonly #place: { readonly height: Height; readonly time: number; readonly rules: number }
  #state: BlockState
  #changing: MemberChanges
  readonly #anew: () => Trial
  readonly #bound: ModuleBound | undefined
  readonly #application: Application
  readonly #tip: Chain['tip']
  /** What was taken, in order. An action about members has no run. */
  readonly #taken: { readonly id: Hash; readonly run: Run | null; readonly isExact: boolean }[] = []
  readonly #slow: SlowTimes = new Map()
  #index = 0

  /** Null: version 1 has no quotas, and the first block of version 2 can be executed only with all that `earlierRecords` finds. */
  static of(chain: Chain, time: number, context: TrialContext): Trial | null {
    return rulesAt(chain.votes, Math.max(1, chain.tip.height) as Height) < 2 ? null : new Trial(chain, time, context)
  }

  private constructor(chain: Chain, time: number, { hash, reader, application }: TrialContext) {
    const height = (chain.tip.height + 1) as Height
    this.rules = rulesAt(chain.votes, height)
    this.#place = { height, time, rules: this.rules }
    this.#state = new BlockState(reader, chain)
    this.#changing = new MemberChanges(hash, chain, reader, true)
    this.#application = application
    this.#tip = chain.tip
    this.#bound = application[BOUND]
    this.#anew = () => new Trial(chain, time, { hash, reader, application })
  }

  /** LE53: work on this trial, within the bound of its module. `begin` is called again, on an empty trial, if the bound has stopped the work. */
  bounded<Result>(purpose: Purpose, begin: () => LongWork<Result>): LongWork<Result> {
    if (this.#bound === undefined) return begin()
    return this.#bound.sliced(purpose, () => {
      this.#slow.clear()
      const empty = this.#anew()
      this.#state = empty.#state
      this.#changing = empty.#changing
      this.work = this.#index = this.#taken.length = 0
      return begin()
    })
  }

  /**
   * Null: it is the next transaction of the block. Otherwise the copy stays as it was. Throws only when the store fails.
   * @param workLimit with less than a transaction may use, one that needs more is `later`
   */
  take(
    signed: SignedTransaction,
    workLimit: number = LIMITS.transactionWork,
    purpose: Purpose = 'propose',
  ): Objection | null {
    const { height, time, rules } = this.#place
    const { id, transaction } = signed
    const action = memberActionOf(transaction)
    try {
      const outcome =
        action === null
          ? this.#run(signed, { id, height, index: this.#index, time, rules }, workLimit, purpose)
          : this.#change(transaction.sender, action)
      if (outcome !== null && 'kind' in outcome) return outcome
      this.#taken.push({ id, run: outcome, isExact: this.#isExact(outcome) })
      this.#index++
      return null
    } catch (error) {
      if (this.#state.storeFailure !== null || !isStoreError(error)) throw error
      // The entry was read, and cannot be decoded. If that is so on all nodes, the block would end them all.
      this.work += workLimit
      return { kind: 'harmful', code: 'UNREADABLE', why: messageOf(error) }
    }
  }

  /** LE54: false when one of its actions has had its time in this block. */
  hasTimeFor(signed: SignedTransaction, purpose: keyof typeof BLOCK_MS): boolean {
    for (const [entry, ms] of this.#slow)
      if (ms > BLOCK_MS[purpose] && callOf(signed).entries.includes(entry)) return false
    return true
  }

  /** A transaction that is in the block though it is `unpaid` keeps its place. */
  skip(): void {
    this.#index++
  }

  /**
   * The runs that the execution of a block would only repeat: those of its first transactions, as far as they are the ones of this trial. Before version 4
   * of the rules, a trial counts work and an execution does not.
   */
  runsOf(tip: Chain['tip'], time: number, transactions: readonly SignedTransaction[]): readonly (Run | null)[] {
    if (this.rules < 4 || tip !== this.#tip || time !== this.#place.time) return []
    const differs = this.#taken.findIndex(({ id, isExact }, index) => !isExact || id !== transactions[index]?.id)
    return this.#taken.slice(0, differs === -1 ? undefined : differs).map(({ run }) => run)
  }

  reads(): ReadonlyMap<string, Uint8Array | null> {
    return this.#state.reads()
  }

  #run(signed: SignedTransaction, context: ExecutionContext, workLimit: number, purpose: Purpose): Objection | Run {
    const run =
      this.#bound === undefined
        ? runTransaction(signed, context, this.#state, this.#application, workLimit)
        : this.#runWithin(this.#bound, signed, context, workLimit, purpose)
    if (run instanceof Overrun) {
      // The stack can end inside a read.
      if (this.#state.storeFailure?.cause instanceof RangeError) this.#state.storeFailure = null
      return { kind: 'harmful', code: run.code, why: run.why }
    }
    const { receipt, writes, isAccepted, work } = run
    this.work += Math.min(work, workLimit)
    if (work > workLimit && workLimit < LIMITS.transactionWork) return LATER
    if (work > workLimit && this.rules < 4) return { ...TOO_MUCH_WORK, kind: 'harmful' }
    if (this.rules < 4 && isTooDeep(receipt)) return { ...UNREADABLE, kind: 'harmful' }
    if (!receipt.ok && !isAccepted) return { kind: 'unpaid', code: receipt.code, why: receipt.why }
    this.#state.apply(writes)
    return run
  }

  #runWithin(
    bound: ModuleBound,
    signed: SignedTransaction,
    context: ExecutionContext,
    workLimit: number,
    purpose: Purpose,
  ): Run | Overrun {
    const attempt = () => {
      const run = runTransaction(signed, context, this.#state, this.#application, workLimit)
      // The stack can also end in the chain's own code, on what the module has returned.
      if (isStackOverflow(run.fault?.error)) throw run.fault!.error
      return run
    }
    const run = bound.call(signed, purpose, attempt, this.#slow)
    if (run instanceof Overrun || bound.isIntact) return run
    // LE56: a stop may have left a flag behind. The call then ends early here, and would be endless in a decided block.
    const doubt = run.receipt.ok || purpose === 'vote' ? null : bound.doubt(signed)
    return doubt ?? (purpose === 'admit' ? run : bound.confirm(signed, purpose, attempt, this.#slow))
  }

  /** LE56. A failure may be an overflow that the module has caught, and a decided block has more stack. */
  #isExact(run: Run | null): boolean {
    return this.#bound === undefined || (this.#bound.isIntact && run?.receipt.ok !== false)
  }

  #change(sender: PublicKey, action: MemberAction): Objection | null {
    this.work += PRICES.change
    const outcome = this.#changing.execute(sender, action, this.#place)
    return outcome.ok ? null : { ...outcome, kind: outcome === NO_PLACE ? 'harmful' : 'unpaid' }
  }
}

/** A transaction that a proposer will not propose in this state. */
export interface LeftOut {
  readonly id: Hash
  readonly objection: Objection
}

/** Chooses among the transactions of a mempool. */
export class Selection {
  readonly leftOut: LeftOut[] = []
  readonly #trial: Trial
  /** The transactions of a key keep their order (LE32). */
  readonly #waiting = new Set<PublicKey>()

  constructor(trial: Trial) {
    this.#trial = trial
  }

  /** As `Trial.bounded`. */
  bounded<Result>(begin: () => LongWork<Result>): LongWork<Result> {
    return this.#trial.bounded('propose', () => {
      this.leftOut.length = 0
      this.#waiting.clear()
      return begin()
    })
  }

  /** Heavy transactions cannot keep light ones out, nor actions about members. */
  readonly takes = (signed: SignedTransaction): boolean => {
    const { transaction, id } = signed
    const { work } = this.#trial
    const left = LIMITS.blockWork - work
    if (left < PRICES.change || this.#waiting.has(transaction.sender)) return false
    const light = Math.min(LIMITS.transactionWork, LIMITS.lightActionWork * actionsOf(transaction).length)
    const limit = work < LIMITS.proposedWork ? LIMITS.transactionWork : Math.min(light, left)
    const objection = this.#trial.hasTimeFor(signed, 'propose') ? this.#trial.take(signed, limit) : LATER
    if (objection?.kind === 'later') this.#waiting.add(transaction.sender)
    else if (objection !== null) this.leftOut.push({ id, objection })
    return objection === null
  }
}

/** Why a cluster does not prevote a valid block; null if it may. Programs that know only version 3 propose `unpaid` transactions. */
export function* objectionTo(trial: Trial, transactions: readonly SignedTransaction[]): LongWork<BlockRefusal | null> {
  for (const signed of transactions) {
    if (!trial.hasTimeFor(signed, 'vote'))
      return refuse('work', `${signed.id}: its action takes too much of the block's time`)
    const objection = trial.take(signed, LIMITS.transactionWork, 'vote')
    if (objection?.kind === 'unpaid' && trial.rules < 4) trial.skip()
    else if (objection !== null) return refuse('work', `${signed.id}: ${objection.code}: ${objection.why}`)
    if (trial.work > LIMITS.blockWork) return refuse('work', 'its transactions need more work than a block may have')
    yield
  }
  return null
}
