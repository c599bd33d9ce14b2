/** Executes one transaction: returns its receipt, and applies its writes if it succeeded. */

import { decodeCanonical } from '../../../base/codec/cbor.ts'
import { BatonError, ERROR_CODES } from '../../../base/errors.ts'
import { isDeeper } from '../../../base/json-text.ts'
import { LIMITS } from '../../../base/limits.ts'
import type {
  Acceptance,
  Application,
  ApplicationFailure,
  ExecutionContext,
  ExecutionOutcome,
  StateView,
  StateWrite,
} from '../application.ts'
import { applicationFailure } from '../application.ts'
import { encodeReceipt } from '../codec/receipt.ts'
import { eventsIn } from '../transactions/effects.ts'
import {
  applicationActions,
  isBundle,
  partOf,
  type Receipt,
  type SignedTransaction,
  SYSTEM_PREFIX,
  senderOf,
  type TransactionPart,
} from '../types.ts'
import { allOrNone, withWrites } from './all-or-none.ts'
import type { BlockState } from './block-state.ts'
import { executeCall } from './calls.ts'
import { Draft } from './draft.ts'
import { copyOf, PRICES, TOO_MUCH_WORK, Work } from './work.ts'

const CODE_PATTERN = /^[A-Z][A-Z0-9_]{0,63}$/
/** Other keys are outside `STATE_RANGES`, or begin with a byte order mark, which CBOR does not decode: no new node could take the state. */
const SERVED_KEY = /^[^\ufeff\u{10ffff}]/u
/** The same text on every node, because messages of JavaScript engines differ and the receipt is part of the result hash. */
const FAULT = { ok: false, code: 'APPLICATION_FAULT', why: 'the application failed on this transaction' } as const
export const UNREADABLE = applicationFailure('UNREADABLE', 'the transaction would store what cannot be read again')
const NO_FAILURE = `an outcome without \`ok\` needs an upper-case code, and a why of up to ${LIMITS.whyCharacters} characters`
const NO_WRITE = `a write needs a key of up to ${LIMITS.stateKeyCharacters} characters outside ${SYSTEM_PREFIX}, and bytes or null`

export interface Execution {
  readonly receipt: Receipt
  readonly encoded: Uint8Array
}

/** An execution that has not changed the state yet. */
export interface Run extends Execution {
  readonly writes: readonly StateWrite[]
  /** False: `accept` has refused it, so no quota pays for it. */
  readonly isAccepted: boolean
  /** Above the limit if that has ended it. 0 without a limit. */
  readonly work: number
  /** What has made the receipt `APPLICATION_FAULT`. */
  readonly fault: { readonly error: unknown } | undefined
}

/** Applies the writes to `state`. @param tried its run on the same state and in the same context, which is then not made again */
export function executeTransaction(
  signed: SignedTransaction,
  context: ExecutionContext,
  state: BlockState,
  application: Application,
  tried: Run | null = null,
): Execution {
  const workLimit = rulesOf(context) >= 4 ? LIMITS.transactionWork : null
  const run = tried ?? runTransaction(signed, context, state, application, workLimit)
  state.apply(run.writes)
  return run
}

/**
 * If the application throws or returns an invalid outcome, the transaction gets a failed receipt, which is the same on all nodes. A failure of this
 * node's store is thrown instead, because other nodes do not have it.
 * @param workLimit null: the work is not counted
 */
export function runTransaction(
  signed: SignedTransaction,
  context: ExecutionContext,
  state: BlockState,
  application: Application,
  workLimit: number | null,
): Run {
  const rules = rulesOf(context)
  const work = workLimit === null ? null : new Work(state, workLimit)
  const draft = new Draft(work ?? state)
  const failed = (failure: ApplicationFailure) => checkedExecution(failure, context)
  const { transaction } = signed
  let surcharge: Acceptance['surcharge']
  let fault: Run['fault']

  /** Null: the writes are taken. */
  function take(writes: readonly StateWrite[]): Execution | null {
    if (!writes.every(isWrite)) throw new NoOutcome(NO_WRITE)
    work?.store(writes)
    // The application may have caught the end of its work.
    if (work?.isExhausted) return failed(TOO_MUCH_WORK)
    if (rules >= 4 && !areReadable(writes, application)) return failed(UNREADABLE)
    draft.apply(writes)
    return null
  }

  function attempt<Done>(run: () => Done): Done | Execution {
    try {
      const done = run()
      if (state.storeFailure === null) return work?.isExhausted ? failed(TOO_MUCH_WORK) : done
    } catch (error) {
      if (state.storeFailure === null) {
        if (isStoreError(error)) throw error
        if (work?.isExhausted) return failed(TOO_MUCH_WORK)
        fault = { error }
        return failed(FAULT)
      }
    }
    throw state.storeFailure.cause
  }

  const refusal = attempt(() => {
    if (rules < 2 || application.accept === undefined) return null
    const accepted = application.accept(senderOf(signed), context, draft)
    surcharge = accepted.surcharge
    return accepted.ok ? take(accepted.writes) : failed(accepted)
  })
  if (refusal !== null) return { ...refusal, writes: [], isAccepted: false, work: work?.spent ?? 0, fault }

  const execute = (action: TransactionPart['action'], view: StateView) => {
    work?.spend(PRICES.action)
    if (action.kind !== 'call') return application.execute(partOf(transaction, action), context, view)
    const outcome = executeCall(application, { ...partOf(transaction, action), action }, context, view)
    if (outcome.ok) work?.spend(PRICES.store * eventsIn({ action, data: outcome.data }).length)
    return outcome
  }
  const { receipt, encoded } = attempt(() => {
    const outcome = isBundle(transaction)
      ? executeAll(applicationActions(transaction), execute, draft)
      : execute(transaction.action, draft)
    // Before it is encoded: the depth at which the stack ends differs between nodes.
    if (rules >= 4 && isTooDeep(outcome)) return failed(UNREADABLE)
    const execution = checkedExecution(outcome, context)
    if (!outcome.ok) return execution
    if (rules >= 4 && outcome.data !== undefined && !decodeCanonical(execution.encoded).ok) return failed(UNREADABLE)
    return take(outcome.writes) ?? execution
  })
  const spent = work?.spent ?? 0
  const owed = Math.floor(Math.min(spent, LIMITS.transactionWork) / LIMITS.workPerByte) - signed.bytes.length
  if (rules >= 4 && owed > 0) draft.apply(surchargeOf(surcharge, owed, application))
  const writes =
    work === null ? draft.writes() : draft.writes().map(({ key, value }) => ({ key, value: copyOf(value) }))
  // The surcharge may have read, too. If the limit has ended it, a trial must know.
  return { receipt, encoded, writes, isAccepted: true, work: work?.spent ?? 0, fault }
}

/** LE34: an application may return what it has parsed from a client's text. No follower could read the block then. */
export function isTooDeep(outcome: ExecutionOutcome | Receipt): boolean {
  return outcome.ok && isDeeper(outcome.data, LIMITS.receiptLevels)
}

/** LE34. */
function areReadable(writes: readonly StateWrite[], application: Application): boolean {
  return writes.every(
    ({ key, value }) => value === null || (SERVED_KEY.test(key) && (application.canRead?.(key, value) ?? true)),
  )
}

/** The receipt is fixed by now, so a surcharge that fails is left out. */
function surchargeOf(surcharge: Acceptance['surcharge'], bytes: number, application: Application) {
  try {
    const writes = surcharge?.(bytes) ?? []
    return writes.every(isWrite) && areReadable(writes, application) ? writes : []
  } catch (error) {
    if (isStoreError(error)) throw error
    return []
  }
}

function rulesOf({ rules = 1 }: ExecutionContext): number {
  return rules
}

/** LE15: all actions see the writes of those before them, and all writes take effect, or none. */
function executeAll(
  actions: readonly TransactionPart['action'][],
  execute: (action: TransactionPart['action'], view: StateView) => ExecutionOutcome,
  state: StateView,
): ExecutionOutcome {
  const draft = new Draft(state)
  const acted = allOrNone(actions, (action) => {
    const outcome = execute(action, draft)
    if (outcome.ok) draft.apply(outcome.writes)
    return outcome
  })
  return withWrites(acted, draft)
}

export function isStoreError(error: unknown): boolean {
  return error instanceof BatonError && ERROR_CODES[error.code].owner === 'storage'
}

/** Throws if the outcome is invalid: an application can be a loaded module that was not compiled with this code. */
export function checkedExecution(outcome: ExecutionOutcome, context: ExecutionContext): Execution {
  const { id, height, index } = context
  if (!outcome.ok) {
    const { code, why } = outcome
    if (!CODE_PATTERN.test(code) || !why.isWellFormed() || why.length > LIMITS.whyCharacters)
      throw new NoOutcome(NO_FAILURE)
    return withReceipt({ id, height, index, ok: false, code, why })
  }
  if (!outcome.writes.every(isWrite)) throw new NoOutcome(NO_WRITE)
  const { data } = outcome
  const execution = withReceipt(
    data === undefined ? { id, height, index, ok: true } : { id, height, index, ok: true, data },
  )
  if (execution.encoded.length > (rulesOf(context) >= 2 ? LIMITS.receiptBytes : LIMITS.transactionBytes))
    throw new NoOutcome('the data of the receipt are too large')
  return execution
}

function withReceipt(receipt: Receipt): Execution {
  return { receipt, encoded: encodeReceipt(receipt) }
}

class NoOutcome extends Error {
  override readonly name = 'NoOutcome'
}

function isWrite({ key, value }: { readonly key: unknown; readonly value: unknown }): boolean {
  return (
    typeof key === 'string' &&
    key.length <= LIMITS.stateKeyCharacters &&
    key.isWellFormed() &&
    !key.startsWith(SYSTEM_PREFIX) &&
    (value === null || value instanceof Uint8Array)
  )
}
