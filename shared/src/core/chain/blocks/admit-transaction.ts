/** Decides whether a transaction may enter a mempool. */

import type { Height } from '../../../base/ids.ts'
import { keepShape, UNUSED } from '../../../base/keep-shape.ts'
import { LIMITS } from '../../../base/limits.ts'
import { type Failure, failure } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import { type Reason, readRefusal } from '../../../formats/messages.ts'
import type { Application, CheckResult, StateView } from '../application.ts'
import { applicationFailure } from '../application.ts'
import type { ChainState } from '../chain.ts'
import { decodeReceipt } from '../codec/receipt.ts'
import { storedState } from '../execution/block-state.ts'
import { checkCall } from '../execution/calls.ts'
import { checkMemberAction } from '../execution/member-actions.ts'
import { BOUND, type MaybeBounded, Overrun } from '../execution/module-bound.ts'
import { rulesAt } from '../execution/rules-votes.ts'
import { TOO_MUCH_WORK, Work } from '../execution/work.ts'
import { firstBlock, lacksIds, withoutResult } from '../state/first-block.ts'
import type { ChainReader } from '../store.ts'
import { applicationActions, memberActionOf, partOf, type Receipt, type SignedTransaction, senderOf } from '../types.ts'
import { type Misfit, misfitIn } from './fits-chain.ts'
import { Trial } from './trial.ts'

/** `executed`: the transaction is already in the chain, so a retry is answered with its first receipt. */
export type Admission =
  | { readonly ok: true; readonly kind: 'new' }
  | { readonly ok: true; readonly kind: 'executed'; readonly receipt: Receipt }
  | (Failure & { readonly reason?: Reason })

/**
 * The driver verifies the signature afterwards. Fails with `TRANSACTION_NETWORK`, or with `TRANSACTION_REJECTED` when the application finds that the
 * transaction cannot succeed any more.
 */
export function admitTransaction(
  hash: HashFunction,
  chain: Pick<ChainState, 'network' | 'genesis' | 'votes' | 'tip' | 'members'>,
  signed: SignedTransaction,
  reader: Pick<ChainReader, 'transaction' | 'stateValue'>,
  application: MaybeBounded,
): Admission {
  const height = (chain.tip.height + 1) as Height
  const misfit = misfitIn(chain, height, signed)
  if (misfit?.fault === 'network') return failure('TRANSACTION_NETWORK', misfit.why)
  const executed = reader.transaction(signed.id)
  if (executed !== null && executed.receipt.length === 0) return withoutResult(signed.id, executed.height)
  if (executed !== null) {
    const receipt = decodeReceipt(executed.receipt)
    return receipt.ok
      ? { ok: true, kind: 'executed', receipt: receipt.value }
      : failure('STORAGE_DAMAGED', `the receipt of ${signed.id}: ${receipt.why}`)
  }
  if (misfit !== null) return refusedAt(misfit, reader, chain.tip.height)
  const action = memberActionOf(signed.transaction)
  const check =
    action === null
      ? (checkWork(hash, chain, signed, reader, application) ?? checkWithin(chain, signed, reader, application))
      : checkMemberAction(hash, chain, reader, signed.transaction.sender, action)
  if (check.ok) return { ok: true, kind: 'new' }
  // MB7, MB8: the ledger's own text goes into receipts, so only admission can name this reason.
  const hasEnded =
    check.code === 'NOT_A_MINTER' &&
    storedState(reader, chain).changedMembers?.()?.ended.includes(signed.transaction.sender)
  const why = `${check.code}: ${hasEnded ? 'this key no longer mints: its member has left or was ejected, or the members have replaced the key' : check.why}`
  // An application names the action as in a receipt, which has only a text for it.
  const { action: at } = readRefusal(why)
  const reason = { refusal: check.code, ...(at !== undefined && { action: at }) }
  return { ...failure(check.code === 'MODULE_BUSY' ? 'BUSY' : 'TRANSACTION_REJECTED', why), reason }
}

/** HI4. `readRefusal` knows the doubt by its words. */
function refusedAt({ why, refusal = '' }: Misfit, reader: Pick<ChainReader, 'stateValue'>, tip: Height): Admission {
  const first = firstBlock(reader)
  if (refusal !== 'EXPIRED' || !lacksIds(first, tip))
    return { ...failure('TRANSACTION_REJECTED', why), reason: { refusal } }
  const doubt = `${why}. It may have been executed before height ${first}: only a node with the earlier blocks can tell`
  return { ...failure('TRANSACTION_REJECTED', doubt), reason: { refusal, mayBeExecuted: true } }
}

/** LE36: before version 4 of the rules, nothing but a refusal limits the work of a transaction. LE54: a suspect one is tried before it spreads. */
function checkWork(
  hash: HashFunction,
  chain: Pick<ChainState, 'votes' | 'tip' | 'members'>,
  signed: SignedTransaction,
  reader: Pick<ChainReader, 'stateValue'>,
  application: MaybeBounded,
): CheckResult | null {
  if (rulesAt(chain.votes, (chain.tip.height + 1) as Height) >= 4 && application[BOUND]?.suspects(signed) !== true)
    return null
  const objection = Trial.of(chain, chain.tip.time, { hash, reader, application })?.take(
    signed,
    LIMITS.transactionWork,
    'admit',
  )
  return objection?.kind === 'harmful' ? applicationFailure(objection.code, objection.why) : null
}

function checkWithin(
  chain: Pick<ChainState, 'votes' | 'tip'>,
  signed: SignedTransaction,
  reader: Pick<ChainReader, 'stateValue'>,
  application: MaybeBounded,
): CheckResult {
  const bound = application[BOUND]
  if (bound === undefined) return checkTransaction(chain, signed, reader, application)
  const check = bound.call(signed, 'admit', () => checkTransaction(chain, signed, reader, application))
  return check.ok || check instanceof Overrun ? check : (bound.doubt(signed) ?? check)
}

function countedView(state: StateView, rules: number) {
  return Object.assign(new Work(state, LIMITS.transactionWork), { rules })
}
keepShape(countedView(UNUSED, 1))

/** What the application says of a transaction before it waits for a block. */
export function checkTransaction(
  chain: Pick<ChainState, 'votes' | 'tip'>,
  signed: SignedTransaction,
  reader: Pick<ChainReader, 'stateValue'>,
  application: Application,
): CheckResult {
  const height = (chain.tip.height + 1) as Height
  const rules = rulesAt(chain.votes, height)
  const view = countedView(storedState(reader, chain), rules)
  try {
    if (rules >= 2 && application.accept !== undefined) {
      const context = { id: signed.id, height, index: 0, time: chain.tip.time, rules }
      const accepted = application.accept(senderOf(signed), context, view)
      if (!accepted.ok) return accepted
    }
    for (const action of applicationActions(signed.transaction)) {
      const check =
        action.kind === 'call'
          ? checkCall(application, action)
          : application.check(partOf(signed.transaction, action), view)
      if (!check.ok) return check
    }
    return { ok: true }
  } catch (error) {
    if (view.isExhausted) return TOO_MUCH_WORK
    throw error
  }
}
