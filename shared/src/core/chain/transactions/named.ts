/** What a transaction can be found by, besides its sender: the records and the accounts that it names. */

import type { PublicKey } from '../../../base/ids.ts'
import { isMember } from '../codec/owned-action.ts'
import { type AnyTransaction, applicationActions, type TransactionPart } from '../types.ts'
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

/** Also the keys that became writers of a record. Clients of 0.2.0 would refuse a transaction that is found by these, so `namedIn` leaves them out. */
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
  switch (action.kind) {
    case 'put':
    case 'give':
    case 'countersign':
      records.add(action.key)
      return
    case 'transfer':
      accounts.add(sender).add(action.to)
      return
    case 'pay':
      accounts.add(action.from ?? sender).add(action.to)
      return
    case 'redeem':
      accounts.add(action.from ?? sender)
      return
    case 'mint':
    case 'issue':
    case 'replace-minter':
      accounts.add(action.to)
      return
    case 'admit':
    case 'expel':
    case 'unfreeze':
    case 'entrust':
      accounts.add(action.key)
      return
    case 'freeze':
      accounts.add(action.key).add(action.successor ?? action.key)
      return
    case 'move-balance':
    case 'move-record':
      if (action.kind === 'move-record') records.add(action.key)
      accounts.add(action.from).add(action.to)
      return
    case 'propose':
      for (const one of action.actions) collect(one, sender, named)
      return
    default:
      return
  }
}
