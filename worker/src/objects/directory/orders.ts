/**
 * Sends the active order to its cluster's authority until it is recorded, because calls can be lost. Then checks from
 * time to time whether the order is still active, because an operator may have settled it.
 */

import type { Clock } from '@baton/shared/base/clock'
import type { ClusterId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ActiveOrder, AuditInput, AuditSend } from '@baton/shared/core/mastership/audit/types'
import type { AuthorityApi } from '../authority-api.ts'
import type { Audit } from './audit.ts'

type Order = Extract<AuditSend, { readonly kind: 'order' }>

export interface OrdersParts {
  readonly audit: Pick<Audit, 'activeOrder' | 'isTaken'>
  readonly clock: Clock
  readonly authorityOf: (cluster: ClusterId) => Pick<AuthorityApi, 'order'>
  /** Passes the authority's answer to the audit. @param notes events to record with it */
  readonly take: (input: AuditInput, notes: readonly object[]) => void
}

export class Orders {
  readonly #parts: OrdersParts
  #askedAt = Number.NEGATIVE_INFINITY

  constructor(parts: OrdersParts) {
    this.#parts = parts
  }

  /** When to check again; null when no order is active. */
  get againAfterMs(): number | null {
    const { activeOrder, isTaken } = this.#parts.audit
    if (activeOrder === null) return null
    return isTaken ? LIMITS.orderAskMs : LIMITS.orderAgainMs
  }

  /** Checks the deadline. Called after every message and by the alarm. */
  async ask(): Promise<void> {
    const { audit, clock } = this.#parts
    const { activeOrder, isTaken } = audit
    if (activeOrder === null || !isTaken || clock.now() - this.#askedAt < LIMITS.orderAskMs) return
    await this.deliver(sendOf(activeOrder))
  }

  /** Never rejects. An unanswered order is sent again later. */
  async deliver({ cluster, order, bars }: Order): Promise<void> {
    const { authorityOf, clock, take, audit } = this.#parts
    this.#askedAt = clock.now()
    try {
      const answer = await authorityOf(cluster).order(cluster, order, bars)
      if (!answer.ok) return console.warn('an authority has not recorded an order', cluster, answer.code, answer.why)
      const { taken, stands, why } = answer.value
      const { id } = order
      // Ignores the answer if the order has ended in the meantime.
      if (audit.activeOrder?.order.id !== id) return
      if (!taken) return take({ kind: 'orderEnded', id }, [{ event: 'order-refused', cluster, order, why }])
      take({ kind: 'orderTaken', id }, audit.isTaken ? [] : [{ event: 'order-taken', cluster, order }])
      if (!stands) take({ kind: 'orderEnded', id }, [])
    } catch (error) {
      console.warn('an authority could not be reached', cluster, error)
    }
  }
}

function sendOf({ by, order, bars }: ActiveOrder): Order {
  return { kind: 'order', cluster: by.cluster, order, bars }
}
