/** The own actions of an application, and the events that they emit. */

import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import type { ApplicationEvent } from '@baton/shared/core/chain/application'
import type { Arguments, OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import { effectsOf, eventsIn } from '@baton/shared/core/chain/transactions/effects'
import type { AnyTransaction, Receipt } from '@baton/shared/core/chain/types'
import type { Search } from '../api/node-service.ts'

/** The action `call`, for `execute` and `sign`. */
export function ownAction(name: string, given: Arguments = {}): OwnedAction {
  return { kind: 'call', name, arguments: given }
}

/** The search for the transactions with an event whose topic begins so. */
export function byEvent(topic: string): Search {
  return { event: topic }
}

export interface EmittedEvent extends ApplicationEvent {
  readonly height: Height
  /** The id of its transaction, and the key that has signed that. */
  readonly transaction: Hash
  readonly sender: PublicKey
}

/** The events of one executed transaction, in order. It can come from a block, a search or a proof. */
export function eventsOf(executed: {
  readonly transaction: AnyTransaction | null
  readonly receipt: Receipt | null
}): readonly EmittedEvent[] {
  const { transaction, receipt } = executed
  if (transaction === null || receipt === null) return []
  const place = { height: receipt.height, transaction: receipt.id, sender: transaction.sender }
  return effectsOf(transaction, receipt, () => null)
    .flatMap(eventsIn)
    .map((event) => ({ ...event, ...place }))
}
