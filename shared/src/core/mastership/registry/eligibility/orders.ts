/** RG9: orders to replace a master. The next grant to another node ends the order; the quarantine of the old master stays. */
import type { NodeId, UnixMs, Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { OrderView } from '../../../../formats/registry-view.ts'
import type { Refusal, RegistryContext, RegistryEvent } from '../messages.ts'
import { eventOf } from '../outcome.ts'
import type { FoundedRegistry, RegistryState } from '../types.ts'
import { withBar } from './bars.ts'
import { refusal } from './electable.ts'
import { heirs } from './heirs.ts'

type Founded = RegistryState & { readonly registry: FoundedRegistry }

export type OrderVerdict =
  | { readonly kind: 'take'; readonly registry: FoundedRegistry }
  /** An order with this id was recorded before, and may have ended since (RG1). */
  | { readonly kind: 'repeat' }
  | { readonly kind: 'refuse'; readonly refusal: Refusal }

/**
 * Bars the node at once, unless its errors are only missed votes (NW5). The order is active only against the master, because another node need not be
 * replaced. During a restore it is active against any node, because the registry does not know yet which node is master (RG8).
 */
export function judgeOrder(
  registry: FoundedRegistry,
  order: OrderView,
  at: UnixMs,
  { bars = true, evicts = false }: { readonly bars?: boolean | undefined; readonly evicts?: boolean } = {},
): OrderVerdict {
  if (registry.ordersSeen.includes(order.id)) return { kind: 'repeat' }
  const { node } = order
  if (!registry.nodes.has(node)) {
    return { kind: 'refuse', refusal: refusal('UNKNOWN_NODE', `${node} has never registered`) }
  }
  if (registry.orders.length >= LIMITS.activeOrders) {
    const why = `there are already ${registry.orders.length} orders against ${registry.master}`
    return { kind: 'refuse', refusal: refusal('BAD_REQUEST', why) }
  }
  const taken: FoundedRegistry = {
    ...registry,
    version: (registry.version + 1) as Version,
    orders: node === registry.master || registry.restore !== null ? [...registry.orders, order] : registry.orders,
    ordersSeen: [...registry.ordersSeen, order.id].slice(-LIMITS.ordersRemembered),
    ...(bars ? withBar(registry, order, at, evicts) : {}),
  }
  return { kind: 'take', registry: taken }
}

/** The alert for an order that cannot be carried out yet. The master continues until a standby can take over. */
export function waitingEvents(
  { registry, hearing }: Founded,
  order: OrderView,
  context: RegistryContext,
): readonly RegistryEvent[] {
  if (order.node !== registry.master) return []
  if (heirs(registry, hearing, context).length > 0) return []
  const why = `no standby can take over from ${order.node}, so it stays master until one can. See: baton explain ${registry.cluster}`
  return [eventOf('order-waits', registry, { who: order.node, why, evidence: { kind: 'order', order } })]
}

/** The orders that remain after a grant to `master`. Orders against the master stay when it only claims its next epoch. */
export function ordersAfter(registry: FoundedRegistry, master: NodeId): readonly OrderView[] {
  return registry.orders.filter(({ node }) => node === master)
}
