/** Executes one transaction: returns its receipt, and applies its writes if it succeeded. */

import { BatonError, ERROR_CODES } from '../../../base/errors.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { Application, ExecutionContext, ExecutionOutcome, StateView } from '../application.ts'
import { encodeReceipt } from '../codec/receipt.ts'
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
import { Draft } from './draft.ts'

const CODE_PATTERN = /^[A-Z][A-Z0-9_]{0,63}$/
/** The same text on every node, because messages of JavaScript engines differ and the receipt is part of the result hash. */
const FAULT = { ok: false, code: 'APPLICATION_FAULT', why: 'the application failed on this transaction' } as const
const NO_FAILURE = `an outcome without \`ok\` needs an upper-case code, and a why of up to ${LIMITS.whyCharacters} characters`
const NO_WRITE = `a write needs a key of up to ${LIMITS.stateKeyCharacters} characters outside ${SYSTEM_PREFIX}, and bytes or null`

export interface Execution {
  readonly receipt: Receipt
  readonly encoded: Uint8Array
}

/**
 * If the application throws or returns an invalid outcome, the transaction gets a failed receipt, which is the same on all nodes. A failure of this
 * node's store is thrown instead, because other nodes do not have it.
 */
export function executeTransaction(
  signed: SignedTransaction,
  context: ExecutionContext,
  state: BlockState,
  application: Application,
): Execution {
  if (rulesOf(context) >= 2 && application.accept !== undefined) {
    const refused = attempt(
      () => application.accept!(senderOf(signed), context, state),
      context,
      state,
      checkedAcceptance,
    )
    if (refused !== null) return refused
  }
  const { transaction } = signed
  const execute = (action: TransactionPart['action'], view: StateView) =>
    application.execute(partOf(transaction, action), context, view)
  return attempt(
    () =>
      isBundle(transaction)
        ? executeAll(applicationActions(transaction), execute, state)
        : execute(transaction.action, state),
    context,
    state,
    checkedExecution,
  )
}

function rulesOf({ rules = 1 }: ExecutionContext): number {
  return rules
}

/** LE15: all actions see the writes of those before them, and all writes take effect, or none. */
function executeAll(
  actions: readonly TransactionPart['action'][],
  execute: (action: TransactionPart['action'], view: StateView) => ExecutionOutcome,
  state: BlockState,
): ExecutionOutcome {
  const draft = new Draft(state)
  const acted = allOrNone(actions, (action) => {
    const outcome = execute(action, draft)
    if (outcome.ok) draft.apply(outcome.writes)
    return outcome
  })
  return withWrites(acted, draft)
}

function attempt<Checked>(
  run: () => ExecutionOutcome,
  context: ExecutionContext,
  state: BlockState,
  check: (outcome: ExecutionOutcome, context: ExecutionContext) => Checked,
): Checked | Execution {
  try {
    const outcome = run()
    const checked = check(outcome, context)
    if (state.storeFailure === null) {
      if (outcome.ok) state.apply(outcome.writes)
      return checked
    }
  } catch (error) {
    if (state.storeFailure === null) {
      if (isStoreError(error)) throw error
      return withReceipt({ id: context.id, height: context.height, index: context.index, ...FAULT })
    }
  }
  throw state.storeFailure.cause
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

/** Null: the sender may use the chain. That alone gives no receipt. */
function checkedAcceptance(outcome: ExecutionOutcome, context: ExecutionContext): Execution | null {
  if (!outcome.ok) return checkedExecution(outcome, context)
  if (!outcome.writes.every(isWrite)) throw new NoOutcome(NO_WRITE)
  return null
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
