/** Decides each operation (RG6, RG8, RG9, RG10, RC4). */

import type { Instant, NodeId, Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { barRefusal, withoutBar } from '../eligibility/bars.ts'
import { refusal } from '../eligibility/electable.ts'
import { whyFrozen } from '../eligibility/freeze.ts'
import { judgeOrder, waitingEvents } from '../eligibility/orders.ts'
import { pauseAt, pauseId } from '../eligibility/pause.ts'
import { fencedNodes } from '../eligibility/permissions.ts'
import { awaiting } from '../eligibility/restore-best.ts'
import { askSwitchover } from '../grants/switchover.ts'
import type { OperatorAction, Refusal, RegistryContext, RegistryEventKind } from '../messages.ts'
import { withoutErrors } from '../planner/memory.ts'
import type { Created, FoundedRegistry, OperatorWord, RegistryState } from '../types.ts'
import { tokenOf } from '../types.ts'
import type { Operator, Ruling } from './ruling.ts'
import { askAll, offering, rollCall } from './self-restore.ts'

type Cell<Known extends Created, Name extends OperatorAction['act']> = (
  state: RegistryState & { readonly registry: Known },
  action: Extract<OperatorAction, { readonly act: Name }>,
  operator: Operator,
  context: RegistryContext,
) => Ruling

/** Also allowed before a cluster has a master, because its whole registry may have been lost. */
export const RESTORING: { readonly [Name in 'freeze' | 'fence']: Cell<Created, Name> } = {
  freeze: ({ registry }, _action, { by, why }) => {
    if (registry.frozen !== null) return { ruling: 'repeat', why: 'the registry is already frozen' }
    return change(registry, 'frozen', { frozen: `${by}: ${why}`, restore: null })
  },
  fence: (state, { nodes }, { by, why }, context) => {
    const { registry } = state
    const word = { by, why, at: context.wallClock }
    if (registry.status === 'unfounded' || whyFrozen(registry) !== null)
      return restoreWithout(state, nodes, word, context.now)
    const unknown = nodes.find((node) => !registry.nodes.has(node))
    if (unknown !== undefined) return refuse('BAD_REQUEST', `no node knows ${unknown}: check the name`)
    const promised = registry.promised && { promised: registry.promised.filter((node) => !nodes.includes(node)) }
    const all = [...new Set([...fencedNodes(registry, state.hearing, context), ...nodes])]
    return change(registry, 'fencing-confirmed', { fenced: { ...word, nodes: all }, ...promised })
  },
}

/** RG13: an offer that the fenced nodes need not promise. It takes the others away from an earlier registry, so it is made only if it can complete. */
function restoreWithout(
  state: RegistryState & { readonly registry: Created },
  nodes: readonly NodeId[],
  word: OperatorWord,
  now: Instant,
): Ruling {
  const fenced = [...new Set([...(state.registry.restore?.fenced ?? []), ...nodes])]
  const { present, away, restore } = rollCall(state, now)
  if (present.length === 0) return refuse('BAD_REQUEST', 'no node has a session: start those that are left')
  const unknown = nodes.find((node) => !away.includes(node) && !state.registry.nodes.has(node))
  if (unknown !== undefined) return refuse('BAD_REQUEST', `no node knows ${unknown}: check the name`)
  const { founder, status } = state.registry
  if (
    status === 'unfounded' &&
    nodes.includes(founder) &&
    [...restore.shown.values()].every(({ grant }) => grant === null)
  )
    return refuse(
      'BAD_REQUEST',
      `no node knows a grant, so only ${founder} can begin: start it with its key on another host`,
    )
  const missing = away.filter((node) => !fenced.includes(node) && !present.includes(node))
  if (missing.length > 0)
    return refuse(
      'CLUSTER_FROZEN',
      `the registry cannot be restored yet. ${awaiting([...fenced.filter((node) => away.includes(node)), ...missing])}`,
    )
  const registry = offering(state, { fenced, word })
  return { ruling: 'change', registry, event: 'generation-raised', send: askAll(registry, state.hearing) }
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
      ? { ruling: 'repeat', why: `${node} is not quarantined, and has no errors to forget` }
      : change(cleared, 'errors-cleared', {})
  },
  pause: ({ registry }, { until }, { by, why }, { wallClock }) => {
    if (until <= wallClock || until - wallClock > LIMITS.pauseMs) {
      return refuse(
        'BAD_REQUEST',
        `a pause must end in the future, and last at most ${LIMITS.pauseMs / 86_400_000} days`,
      )
    }
    const ordersSeen = [...registry.ordersSeen, pauseId({ until })].slice(-LIMITS.ordersRemembered)
    return change(registry, 'paused', { pause: { by, why, until }, ordersSeen })
  },
  resume: ({ registry }, _action, _operator, { wallClock }) => {
    if (pauseAt(registry, wallClock) === null) return { ruling: 'repeat', why: 'no pause is active' }
    return change(registry, 'resumed', { pause: null })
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
