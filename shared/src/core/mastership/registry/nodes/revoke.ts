/** ID8: a node with a revoked key cannot become master. If it is master, an order to replace it is recorded (RG9). */
import type { Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { OrderView } from '../../../../formats/registry-view.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { changed, eventOf } from '../outcome.ts'
import { order } from '../planner/order.ts'
import type { Created, RegisteredNode, RegistryState } from '../types.ts'

type Input = Extract<RegistryInput, { readonly kind: 'revoked' }>

/** Revokes one key, not the node: the node may return with another key that the owner has certified. Repeats change nothing. */
export function revoke(
  state: RegistryState & { readonly registry: Created },
  input: Input,
  context: RegistryContext,
): RegistryStep {
  const registered = state.registry.nodes.get(input.node)
  if (registered === undefined || registered.key !== input.key || registered.revoked === true) return stepOf(state)
  const revoked: RegisteredNode = { ...registered, revoked: true }
  const registry: Created = {
    ...state.registry,
    version: (state.registry.version + 1) as Version,
    nodes: new Map(state.registry.nodes).set(input.node, revoked),
  }
  const next = { ...state, registry }
  const { id, node, why } = input
  const about = { who: input.by, why, evidence: { kind: 'revoked', id, node, key: input.key } } as const
  const { write, send } = changed(registry)
  const marked: RegistryStep = stepOf(next, {
    write: [{ kind: 'node', registered: revoked }, write],
    send: [send],
    events: [eventOf('revoked', registry, about)],
  })
  if (registry.status !== 'founded' || registry.master !== node) return marked
  const given: OrderView = { id, node, cause: 'operator', why: `its key is revoked: ${why}` }
  const ordered = order({ ...next, registry }, { kind: 'order', ...given }, context)
  return { ...ordered, write: [...marked.write, ...ordered.write], events: [...marked.events, ...ordered.events] }
}
