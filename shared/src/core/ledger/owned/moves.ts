/**
 * LE27: balances and records of a frozen key move to its successor. The guardian says which key that is; whether anything moves is up to those whom
 * the asset or the record names.
 */
import { formatAccount } from '../../../base/codec/account.ts'
import type { ActionResult } from '../../chain/execution/all-or-none.ts'
import type { OwnedAction } from '../../chain/transactions/actions.ts'
import { type Acting, DONE, refuse, unauthorized } from './acting.ts'
import { add, noAsset, readAsset, readBalance } from './assets.ts'
import { isFrozen, keyFrozen, notFrozen } from './freezes.ts'
import { readGuarded } from './guardians.ts'
import { noRecord, readOwnedRecord, readRecovery, writeRecord } from './owned-records.ts'

type Of<Kind extends OwnedAction['kind']> = Extract<OwnedAction, { kind: Kind }>

/** Moves all that the account holds, so that a payment that arrives while the approvals are gathered is not left behind. */
export function moveBalance(action: Of<'move-balance'>, acting: Acting): ActionResult {
  const { from, to, asset } = action
  const succession = checkSuccession(action, acting)
  if (!succession.ok) return succession
  const approval = checkAssetRecovery(asset, acting)
  if (!approval.ok) return approval
  const amount = readBalance(acting.draft, from, asset)
  add(acting, from, asset, -amount)
  add(acting, to, asset, amount)
  return { ok: true, data: { amount } }
}

function checkAssetRecovery(asset: string | undefined, { draft, signers }: Acting): ActionResult {
  if (asset === undefined) return signers.areMostMembers() ? DONE : unauthorized('most members')
  const known = readAsset(draft, asset)
  if (known === null) return noAsset(asset)
  if (known.recovery === undefined) return refuse('NO_RECOVERY', `${asset} names nobody who can move a balance`)
  return signers.mayWrite(known.recovery) ? DONE : unauthorized(`those whom ${asset} names for recovery`)
}

/** Replaces one writer. The other writers, the threshold, the recovery and the version stay. */
export function moveRecord(action: Of<'move-record'>, acting: Acting): ActionResult {
  const { key, from, to } = action
  const { draft, signers } = acting
  const succession = checkSuccession(action, acting)
  if (!succession.ok) return succession
  const record = readOwnedRecord(draft, key)
  if (record === null) return noRecord(key)
  const { parties, threshold } = record.writers
  if (!parties.includes(from)) return refuse('WRONG_WRITER', `${formatAccount(from)} is no writer of ${key}`)
  if (parties.includes(to)) return refuse('WRONG_WRITER', `${formatAccount(to)} is a writer of ${key} already`)
  const recovery = readRecovery(draft, key)
  if (recovery === null && threshold === parties.length) {
    return refuse('NO_RECOVERY', `${key} names nobody who can replace a writer`)
  }
  if (!signers.mayWrite(record.writers) && (recovery === null || !signers.mayWrite(recovery))) {
    return unauthorized(`the writers of ${key}, or those whom it names for recovery,`)
  }
  const writers = { parties: parties.map((party) => (party === from ? to : party)), threshold }
  writeRecord(acting, key, { ...record, writers })
  return DONE
}

function checkSuccession({ from, to }: Of<'move-balance' | 'move-record'>, { draft }: Acting): ActionResult {
  const known = readGuarded(draft, from)
  if (!known?.frozen) return notFrozen(from)
  if (known.successor !== to) {
    return refuse('NOT_SUCCESSOR', `${formatAccount(to)} is not the successor of ${formatAccount(from)}`)
  }
  return isFrozen(draft, to) ? keyFrozen(to) : DONE
}
