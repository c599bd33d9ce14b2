/** Invariants of orders, bars, pauses and the words of operators. */

import type { FoundedRegistry, StoredGrant } from '../types.ts'
import { restored } from './succession-invariants.ts'

export function brokenActiveOrders(registry: FoundedRegistry): readonly string[] {
  const broken: string[] = []
  const { orders, ordersSeen, bars, quarantine, master, switches, policy } = registry
  for (const { id, node, cause } of orders) {
    // A restored registry does not know who the master is, so it keeps orders against any node until the restore ends, also through a freeze (RG8).
    if (node !== master && registry.restore === null && registry.frozen === null)
      broken.push('RG9: an order is active against a node that is not the master')
    if (cause === 'operator' && !bars.includes(node))
      broken.push('RG9: an operator’s order is active against a node that is not quarantined')
    if (!ordersSeen.includes(id)) broken.push('RG9: the id of a recorded order was not remembered')
  }
  if (quarantine.some(({ node }) => !bars.includes(node))) broken.push('RG9: a reason without its bar')
  if (switches.living.length > policy.switchesPerHour) {
    broken.push('EL8: more switches from a living master than the policy allows')
  }
  return broken
}

export function brokenOrders(
  was: FoundedRegistry,
  is: FoundedRegistry,
  grants: readonly StoredGrant[],
): readonly string[] {
  const broken: string[] = []
  const switched = grants.some(({ node }) => node !== was.master)
  // A restore may find that another node is master; orders against the previously recorded one are then void.
  if (!switched && !restored(was, is) && was.orders.some((order) => !is.orders.includes(order))) {
    broken.push('RG9: an order ended without a switch')
  }
  // RG13: another registry may have carried an order out, and lifted its bar.
  const active = restored(was, is) ? was.orders.filter(({ id }) => is.orders.some((one) => one.id === id)) : was.orders
  if (active.some(({ node }) => was.bars.includes(node) && !is.bars.includes(node))) {
    broken.push('RG9: a bar was lifted while an order is active against its node')
  }
  for (const grant of grants) {
    if (grant.node !== was.master && was.bars.includes(grant.node)) broken.push('RG9: a grant to a barred node')
    if (was.pause !== null && grant.issuedAt < was.pause.until && grant.node !== was.master) {
      broken.push('RG10: a switch in a pause')
    }
    if (is.switchover !== null) broken.push('EL8: a planned switchover outlived the token under which it was requested')
    if (is.fenced !== null || is.dataLoss !== null)
      broken.push('RG6: the confirmation or permission of an operator outlived its token')
    const fenced = was.fenced !== null || was.dataLoss?.node === grant.node
    const recovers = !was.syncSet.includes(grant.node) || (was.recovery === null && grant.recovering)
    if (was.policy.recovery === 'operator' && recovers && !fenced) {
      broken.push('RG6: a recovering grant without the confirmation of an operator')
    }
  }
  return broken
}
