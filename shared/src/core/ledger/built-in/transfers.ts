/** Transfers between accounts. An account belongs to a public key, and has a balance and the sequence number of its next transfer. */
import { parseAccount } from '../../../base/codec/account.ts'
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { decodePair, encodePair } from '../../../base/codec/number-pair.ts'
import type { PublicKey } from '../../../base/ids.ts'
import {
  applicationFailure,
  type CheckResult,
  type ExecutionOutcome,
  type QueryOutcome,
  type QueryView,
  type StateView,
  type StateWrite,
} from '../../chain/application.ts'
import { damaged, storedField } from '../../chain/state/stored-field.ts'
import type { Action } from '../../chain/types.ts'

export type Transfer = Extract<Action, { kind: 'transfer' }>
export type Mint = Extract<Action, { kind: 'mint' }>

export interface Account {
  readonly balance: number
  /** The `sequence` that the account's next transfer must have. */
  readonly sequence: number
}

const NEW_ACCOUNT: Account = { balance: 0, sequence: 0 }
export const ACCOUNT_PREFIX = 'a/'
/** The total of all mints, which equals the sum of all balances. */
const MINTED_KEY = 'minted'

function accountKey(owner: PublicKey): string {
  return ACCOUNT_PREFIX + owner
}

export function readAccount(view: StateView, owner: PublicKey): Account {
  return decodeAccount(view.get(accountKey(owner))) ?? NEW_ACCOUNT
}

/** Null when nothing is stored. Throws `STORAGE_DAMAGED`. */
export function decodeAccount(bytes: Uint8Array | null): Account | null {
  if (bytes === null) return null
  const pair = decodePair(bytes)
  if (pair === null) throw damaged('an account')
  return { balance: pair[0], sequence: pair[1] }
}

export function readMinted(view: StateView): number {
  return storedField(view.get(MINTED_KEY), (fields) => fields.count()) ?? 0
}

/** Refuses a transfer with a used sequence number: sequences never fall, so it can never succeed. */
export function checkTransfer(sender: PublicKey, action: Transfer, view: StateView): CheckResult {
  const { sequence } = readAccount(view, sender)
  return action.sequence < sequence ? wrongSequence(action, sequence) : { ok: true }
}

export function executeTransfer(sender: PublicKey, action: Transfer, view: StateView): ExecutionOutcome {
  const from = readAccount(view, sender)
  if (action.sequence !== from.sequence) return wrongSequence(action, from.sequence)
  if (action.to === sender) return applicationFailure('SELF_TRANSFER', 'sender and receiver are the same account')
  if (action.amount > from.balance) {
    return applicationFailure(
      'INSUFFICIENT_BALANCE',
      `the account holds ${from.balance}, ${action.amount} are asked for`,
    )
  }
  const to = readAccount(view, action.to)
  // The sum cannot overflow, because the total of all balances is a safe integer.
  const sent = { balance: from.balance - action.amount, sequence: from.sequence + 1 }
  const received = { balance: to.balance + action.amount, sequence: to.sequence }
  return { ok: true, writes: [accountWrite(sender, sent), accountWrite(action.to, received)] }
}

export function executeMint(action: Mint, view: StateView): ExecutionOutcome {
  const minted = readMinted(view) + action.amount
  if (!Number.isSafeInteger(minted)) {
    return applicationFailure('AMOUNT_TOO_LARGE', `more than ${Number.MAX_SAFE_INTEGER} would exist`)
  }
  const to = readAccount(view, action.to)
  const credited = { balance: to.balance + action.amount, sequence: to.sequence }
  return {
    ok: true,
    writes: [accountWrite(action.to, credited), { key: MINTED_KEY, value: encodeCanonical([minted]) }],
  }
}

export function queryAccount(owner: string, view: QueryView): QueryOutcome {
  const parsed = parseAccount(owner)
  if (!parsed.ok) return parsed
  const key = accountKey(parsed.value)
  return { ok: true, value: decodeAccount(view.get(key)), key }
}

export function accountWrite(owner: PublicKey, { balance, sequence }: Account): StateWrite {
  return { key: accountKey(owner), value: encodePair([balance, sequence]) }
}

function wrongSequence(action: Transfer, sequence: number) {
  return applicationFailure(
    'WRONG_SEQUENCE',
    `the account's next sequence is ${sequence}, the transaction has ${action.sequence}`,
  )
}
