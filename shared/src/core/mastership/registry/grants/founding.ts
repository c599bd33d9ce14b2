/**
 * RG2: the first grant. An empty registry and a founder with an empty disk look new, also when both have forgotten a chain. So the founder gets epoch 1
 * only when the other first nodes have answered too, and none knows a grant.
 */
import type { Epoch, Generation, NodeId, Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import { contradicted, whyFrozen } from '../eligibility/freeze.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { registerNode } from '../nodes/registration.ts'
import { followedBy } from '../outcome.ts'
import { NO_SWITCHES } from '../planner/limits.ts'
import type { FoundedRegistry, Recovery, RegistryState, StoredGrant, UnfoundedRegistry } from '../types.ts'
import { granted, replacedByGrant } from './granted.ts'

type State = RegistryState & { readonly registry: UnfoundedRegistry }

/** A recovery that no log can end early. */
const NOTHING_CLEAN: Recovery = {
  lastClean: { token: { generation: 0 as Generation, epoch: 0 as Epoch }, syncSet: [] },
}

export function registerBeforeFounding(
  state: State,
  { member, nonce, hasGrant, firstNodes = [] }: Extract<RegistryInput, { readonly kind: 'memberSeen' }>,
  context: RegistryContext,
): RegistryStep {
  const added = registerNode(state, member)
  if (added.rejected !== undefined) return added
  const { founder, generation, version } = state.registry
  const registry = { ...added.state.registry, version: (version + 1) as Version, founding: { nonce, firstNodes } }
  const noted = followedBy(added, stepOf({ ...state, registry }, { write: [{ kind: 'cluster', registry }] }))
  const isFounder = member.node === founder
  // The node shows its grant only after this step, and a further node may register before that.
  if (hasGrant && generation === 0)
    return contradicted(
      isFounder ? noted : added,
      member.node,
      'it knows of an earlier master, but this registry is empty',
      null,
    )
  return foundIfDue(isFounder ? noted : added, context)
}

/** The first nodes that have not registered. After a restore there are none: it has heard them, or an operator has fenced them. */
export function missingFirstNodes({ founder, founding, nodes, generation }: UnfoundedRegistry): readonly NodeId[] {
  if (founding === undefined) return [founder]
  return generation > 0 ? [] : founding.firstNodes.filter((node) => !nodes.has(node))
}

/** Adds the first grant to a step if it is due. The founder is alone in the sync set. */
export function foundIfDue(step: RegistryStep, context: RegistryContext): RegistryStep {
  const { registry: before } = step.state
  if (before.status !== 'unfounded' || whyFrozen(before) !== null || missingFirstNodes(before).length > 0) return step
  const { founding, ...rest } = before
  const { generation, founder } = before
  // RG8: a later generation follows a restore that has found no grant, so the cluster may have had masters.
  const recovery = generation === 0 ? null : NOTHING_CLEAN
  const grant: StoredGrant = {
    generation,
    epoch: 1 as Epoch,
    version: (before.version + 1) as Version,
    node: founder,
    syncSet: [founder],
    recovering: recovery !== null,
    ...recovery,
    coming: null,
    nonce: founding!.nonce,
    issuedAt: context.wallClock,
    certificate: before.nodes.get(founder)!.certificate,
  }
  const begun = { recovery, orders: [], ordersSeen: [], pause: null, switches: NO_SWITCHES }
  const registry: FoundedRegistry = { ...rest, status: 'founded', ...replacedByGrant(grant), ...begun }
  const why = 'the founder named in genesis registers for the first time'
  return followedBy(step, granted(step.state, registry, grant, why, context))
}
