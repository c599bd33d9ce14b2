/** What a transaction can be found by, besides its sender: the records and the accounts that it names. */

import type { PublicKey } from '../../../base/ids.ts'
import { isMember } from '../codec/owned-action.ts'
import { type AnyTransaction, applicationActions, type TransactionPart } from '../types.ts'
import { fieldValue, OWNED_ACTIONS } from './actions.ts'
import type { Effect } from './effects.ts'

export interface Named {
  readonly records: ReadonlySet<string>
  readonly accounts: ReadonlySet<PublicKey>
}

/** An approval names only its proposal: `namedBy` has what it did. */
export function namedIn(transaction: AnyTransaction): Named {
  const named = { records: new Set<string>(), accounts: new Set<PublicKey>() }
  for (const action of applicationActions(transaction)) collect(action, transaction.sender, named)
  return named
}

/** Also the keys that became writers of a record. A search by account does not find these, so `namedIn` leaves them out. */
export function namedBy(effects: readonly Effect[]): Named {
  const named = { records: new Set<string>(), accounts: new Set<PublicKey>() }
  for (const { action, signer } of effects) {
    collect(action, signer, named)
    if (action.kind !== 'give') continue
    for (const party of action.writers.parties) if (!isMember(party)) named.accounts.add(party)
  }
  return named
}

function collect(
  action: TransactionPart['action'],
  sender: PublicKey,
  named: { readonly records: Set<string>; readonly accounts: Set<PublicKey> },
): void {
  const { records, accounts } = named
  if (action.kind === 'transfer') accounts.add(sender).add(action.to)
  else if (action.kind === 'mint') accounts.add(action.to)
  else if (action.kind === 'propose') for (const one of action.actions) collect(one, sender, named)
  else {
    for (const field of OWNED_ACTIONS[action.kind].fields) {
      const value = fieldValue(action, field)
      if (field.type === 'record') records.add(value as string)
      if (field.type === 'payer') accounts.add((value ?? sender) as PublicKey)
      if (field.type === 'account' && value !== undefined) accounts.add(value as PublicKey)
    }
  }
}
