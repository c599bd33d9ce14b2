/** Decides each operation (RG6, RG8, RG9, RG10, RC4). */

import type { NodeId, Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { barRefusal, withoutBar } from '../eligibility/bars.ts'
import { hasRestarted, refusal } from '../eligibility/electable.ts'
import { whyFrozen } from '../eligibility/freeze.ts'
import { judgeOrder, waitingEvents } from '../eligibility/orders.ts'
import { pauseAt } from '../eligibility/pause.ts'
import { askSwitchover } from '../grants/switchover.ts'
import type { OperatorAction, Refusal, RegistryContext, RegistryEventKind } from '../messages.ts'
import { withoutErrors } from '../planner/memory.ts'
import type { Created, FoundedRegistry, Hearing, RegistryState } from '../types.ts'
import { tokenOf } from '../types.ts'
import { raise } from './restore.ts'
import { acceptIncomplete } from './restore-adopt.ts'
import type { Operator, Ruling } from './ruling.ts'
import { askAll, offering, presentNodes } from './self-restore.ts'

type Cell<Known extends Created, Name extends OperatorAction['act']> = (
  state: RegistryState & { readonly registry: Known },
  action: Extract<OperatorAction, { readonly act: Name }>,
  operator: Operator,
  context: RegistryContext,
) => Ruling

export type RestoringOperation = 'freeze' | 'raise-generation' | 'accept-incomplete-restore'

/** Operations of a restore (RG8). Also allowed before a cluster has a master, because its whole registry may have been lost. */
export const RESTORING: { readonly [Name in RestoringOperation]: Cell<Created, Name> } = {
  freeze: ({ registry }, _action, { by, why }) => {
    if (registry.frozen !== null && !registry.restoresItself)
      return { ruling: 'repeat', why: 'the registry is already frozen' }
    return change(registry, 'frozen', { frozen: `${by}: ${why}`, restoresItself: undefined, restore: null })
  },
  'raise-generation': ({ registry, hearing }, to) => {
    const { generation, orders } = to
    if (generation <= registry.generation) {
      return refuse('BAD_REQUEST', `the generation must be above ${registry.generation}`)
    }
    const raised = raise(registry, to)
    const activeOrders = raised.status === 'founded' ? raised.orders.length : orders.length
    if (raised.bars.length > LIMITS.nodesPerCluster || activeOrders > LIMITS.activeOrders) {
      return refuse('BAD_REQUEST', 'there are more bars or orders than a cluster can have')
    }
    return beginRestore(raised, hearing)
  },
  'accept-incomplete-restore': (state, _action, _operator, { now }) => {
    const { registry, hearing } = state
    if (whyFrozen(registry) === null) return refuse('BAD_REQUEST', 'the registry is neither frozen nor being restored')
    // After `raise-generation`, the operator has waited for the nodes.
    if (registry.restore !== null && registry.offer === undefined)
      return { ruling: 'change', registry: acceptIncomplete(registry), event: 'restore-accepted' }
    const present = presentNodes(hearing, now)
    if (present.length === 0) return refuse('BAD_REQUEST', 'no node has a session: start those that are left')
    return beginRestore(offering(state, present), hearing)
  },
}

function beginRestore(registry: Created, hearing: Hearing): Ruling {
  return { ruling: 'change', registry, event: 'generation-raised', send: askAll(registry, hearing) }
}

/** Operations on a cluster that has a master. The compiler reports a missing one. */
export const FOUNDED: { readonly [Name in OperatorAction['act']]: Cell<FoundedRegistry, Name> } = {
  ...RESTORING,
  order: (state, { id, node }, operator, context) => order(state, id, node, operator, context, false),
  evict: (state, { id, node }, operator, context) => order(state, id, node, operator, context, true),
  switchover: (state, asked, operator, context) => askSwitchover(state, asked, operator, context),
  'cancel-switchover': ({ registry }) => {
    if (registry.switchover === null) return { ruling: 'repeat', why: 'no switchover is planned' }
    return change(registry, 'switchover-cancelled', { switchover: null })
  },
  clear: ({ registry }, { node }, _operator, { wallClock }) => {
    const wrong = barRefusal(registry, node)
    if (wrong !== null) return { ruling: 'refuse', refusal: wrong }
    const cleared = withoutErrors(registry, node, wallClock)
    if (registry.bars.includes(node))
      return { ruling: 'change', registry: withoutBar(cleared ?? registry, node), event: 'bar-lifted' }
    return cleared === null
      ? { ruling: 'repeat', why: `${node} is not barred, and has no errors to forget` }
      : change(cleared, 'errors-cleared', {})
  },
  pause: ({ registry }, { until }, { by, why }, { wallClock }) => {
    if (until <= wallClock || until - wallClock > LIMITS.pauseMs) {
      return refuse('BAD_REQUEST', `a pause must end in the future, and last at most ${LIMITS.pauseMs} ms`)
    }
    return change(registry, 'paused', { pause: { by, why, until } })
  },
  resume: ({ registry }, _action, _operator, { wallClock }) => {
    if (pauseAt(registry, wallClock) === null) return { ruling: 'repeat', why: 'no pause is active' }
    return change(registry, 'resumed', { pause: null })
  },
  'confirm-fenced': ({ registry, hearing }, _action, { by, why }, { wallClock: at }) => {
    // RG2: whatever the policy, a restarted node of a cluster that signs for an engine waits for this.
    if (registry.policy.recovery === 'automatic' && !registry.syncSet.some((node) => hasRestarted(hearing, node))) {
      return refuse('BAD_REQUEST', 'this cluster recovers automatically, so fencing need not be confirmed')
    }
    return change(registry, 'fencing-confirmed', { fenced: { by, why, at } })
  },
  'allow-data-loss': ({ registry }, { node }, { by, why }, { wallClock: at }) => {
    if (!registry.nodes.has(node)) return refuse('UNKNOWN_NODE', `${node} has never registered`)
    return change(registry, 'data-loss-allowed', { dataLoss: { node, by, why, at } })
  },
  'end-recovery': ({ registry }) => {
    if (registry.recovery === null) return { ruling: 'repeat', why: 'the cluster is not recovering' }
    return change(registry, 'recovery-ended', { recovery: null, overruled: tokenOf(registry) })
  },
}

/** Operations that refer to the recorded token. Refused while the registry is frozen or being restored, because its token may be out of date. */
export const ABOUT_THE_TOKEN: ReadonlySet<OperatorAction['act']> = new Set([
  'confirm-fenced',
  'allow-data-loss',
  'end-recovery',
  'switchover',
])

function order(
  state: RegistryState & { readonly registry: FoundedRegistry },
  id: string,
  node: NodeId,
  { why }: Operator,
  context: RegistryContext,
  evicts: boolean,
): Ruling {
  const given = { id, node, cause: 'operator', why } as const
  const verdict = judgeOrder(state.registry, given, context.wallClock, { evicts })
  if (verdict.kind === 'repeat') return { ruling: 'repeat', why: `order ${id} was recorded before` }
  if (verdict.kind === 'refuse') return { ruling: 'refuse', refusal: verdict.refusal }
  const { registry } = verdict
  const more = waitingEvents({ ...state, registry }, given, context)
  return { ruling: 'change', registry, event: evicts ? 'evicted' : 'ordered', more }
}

function change<Known extends Created>(registry: Known, event: RegistryEventKind, parts: Partial<Known>): Ruling {
  const next: Created = { ...registry, ...parts, version: (registry.version + 1) as Version }
  return { ruling: 'change', registry: next, event }
}

function refuse(code: Refusal['code'], why: string): Ruling {
  return { ruling: 'refuse', refusal: refusal(code, why) }
}
