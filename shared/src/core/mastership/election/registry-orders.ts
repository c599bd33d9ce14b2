/** What a node does when the registry asks for it: a master resigns on an order (RG9), and a standby carries out a planned switch. */

import { sameToken } from '../../../base/ids.ts'
import { isUnfit } from '../placement/single-move.ts'
import { successor } from './candidates.ts'
import type { CurrentStep } from './current-step.ts'
import { registry, viewToken } from './known.ts'
import { startResigning } from './resignation.ts'
import type { ElectionState } from './types.ts'

/**
 * RG9: the active order against the current master, as far as this node knows; the oldest of several. An order for missed votes bars no node. An
 * unfit node (SP2) does not act on it, or the nodes of a member that is cut off would replace each other for good.
 */
export function activeOrder(state: ElectionState): string | null {
  const known = registry(state)
  const order = known?.orders.find(({ node }) => node === known.master)
  if (known === null || order === undefined) return null
  const fitness = state.log.placement?.own.fitness
  const gainsNothing = order.cause === 'threshold' && !known.bars.includes(known.master) && fitness && isUnfit(fitness)
  return gainsNothing ? null : order.id
}

/**
 * RG9: a master with an order against it resigns as soon as another node can take over. Until then, and during a pause (RG10), it stays
 * master. A standby whose log is incomplete gets the rest of it only from a master that has not resigned.
 */
export function obeyOrder(step: CurrentStep): void {
  const { role, authority, log } = step.state
  if (role.kind !== 'master' || !authority.linkUp || log.barrierHeld !== true) return
  const order = activeOrder(step.state)
  if (order === null) return
  const heir = successor(step, null).node
  if (heir !== null) startResigning(step, heir, false, `by order ${order}`)
}

/**
 * The planned switch that makes this node master, if it is due; null if there is none. This node claims while the master still works. So
 * the votes of the cluster pause only for the grant, and if the claim is refused, the cluster still has its master.
 */
export function plannedFor({ view, own, config }: ElectionState): string | null {
  const planned = view?.switchover
  if (view === null || own === null || !planned?.due || planned.to !== config.node) return null
  return view.master === own.node && sameToken(viewToken(view), own.token) ? planned.id : null
}
