/** The authority's answer to an order of the directory (RG9). */
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { OrderAnswer } from '../../authority-api.ts'
import type { Taken } from './decider.ts'

/** Based on the registry after the decision, so a repeat of an order that has ended shows that it has ended. */
export function orderAnswer({ registry, rejected }: Taken, id: string): OrderAnswer {
  return orderState(registry, id, rejected?.why ?? null)
}

export function orderState(registry: Registry, id: string, why: string | null): OrderAnswer {
  if (registry.status !== 'founded') return { taken: false, stands: false, why }
  return { taken: registry.ordersSeen.includes(id), stands: registry.orders.some((order) => order.id === id), why }
}
