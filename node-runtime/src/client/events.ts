/** The events that the actions of an application have emitted, with their places in the chain. */

import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import type { ApplicationEvent } from '@baton/shared/core/chain/application'
import { effectsOf, eventsIn } from '@baton/shared/core/chain/transactions/effects'
import type { AnyTransaction, Receipt } from '@baton/shared/core/chain/types'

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
