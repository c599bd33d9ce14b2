/**
 * Planned switchovers. An operator requests one, and when it is due the named standby claims while the master continues. Unlike an order, a
 * switchover bars no node, and it is dropped when it is not possible. So the cluster is never without a master because of it.
 */
import type { NodeId, UnixMs, Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { stepOf } from '../../../../base/step.ts'
import type { SwitchoverView } from '../../../../formats/registry-view.ts'
import {
  electableStandbys,
  electionRefusal,
  hasRestarted,
  logIsShort,
  refusal,
  successorsIn,
} from '../eligibility/electable.ts'
import { frozenRefusal } from '../eligibility/freeze.ts'
import { pauseAt } from '../eligibility/pause.ts'
import type { OperatorAction, Refusal, RegistryContext, RegistryEvent, RegistryStep } from '../messages.ts'
import type { Operator, Ruling } from '../operators/ruling.ts'
import { changed, eventOf } from '../outcome.ts'
import { holdsOf, settlingFor } from '../planner/limits.ts'
import type { FoundedRegistry, Hearing, RegistryState } from '../types.ts'

type Founded = RegistryState & { readonly registry: FoundedRegistry }
type Asked = Extract<OperatorAction, { readonly act: 'switchover' }>

/** Every switchover of a drill has an id that begins so. */
export const DRILL_MARK = 'drill-'

/** Records a switchover. One that is due now must be possible now; a later one is checked when it is due. */
export function askSwitchover(state: Founded, asked: Asked, by: Operator, context: RegistryContext): Ruling {
  const { registry, hearing } = state
  const { id, to } = asked
  const { wallClock } = context
  if (registry.switchover?.id === id) return { ruling: 'repeat', why: `switchover ${id} was requested before` }
  const at = Math.max(asked.at, wallClock) as UnixMs
  // DR1: a drill announces itself by planning its return while the master is still in place.
  const isAnnouncement = at > wallClock && id.startsWith(DRILL_MARK)
  if (to === registry.master && !isAnnouncement) return { ruling: 'repeat', why: `${to} is the master` }
  if (at - wallClock > LIMITS.switchoverAheadMs) {
    return refuse(
      refusal('BAD_REQUEST', `a switchover can be planned at most ${LIMITS.switchoverAheadMs / 86_400_000} days ahead`),
    )
  }
  if (to !== null && !registry.nodes.has(to)) return refuse(refusal('UNKNOWN_NODE', `${to} has never registered`))
  const plan = { id, to, by: by.by, why: by.why, at, until: (at + LIMITS.switchoverMs) as UnixMs }
  if (at > wallClock) return take(registry, { ...plan, due: false }, at - wallClock)
  const heir = heirOf(registry, hearing, to, wallClock)
  return 'code' in heir ? refuse(heir) : take(registry, { ...plan, to: heir.node, due: true }, LIMITS.switchoverMs)
}

function take(registry: FoundedRegistry, switchover: SwitchoverView, afterMs: number): Ruling {
  const next = { ...registry, version: (registry.version + 1) as Version, switchover }
  const timers = [{ name: 'switchover', after: afterMs as never }] as const
  return { ruling: 'change', registry: next, event: switchover.due ? 'switchover-due' : 'switchover-asked', timers }
}

/**
 * The node that could take over from the living master now: `to`, or else the best standby by priority and name. Returns a refusal if there is
 * none. Makes every check in advance that would refuse the claim.
 * @param isForced the limits of EL8 do not apply
 */
export function heirOf(
  registry: FoundedRegistry,
  hearing: Hearing,
  to: NodeId | null,
  wallClock: UnixMs,
  isForced = false,
): { readonly node: NodeId } | Refusal {
  const pause = pauseAt(registry, wallClock)
  if (pause !== null) {
    return refusal('PAUSED', `${pause.by} has paused switches: ${pause.why}`, pause.until - wallClock)
  }
  if (registry.recovery !== null) return refusal('NOT_ELECTABLE', 'the cluster is recovering')
  if (registry.orders.length > 0)
    return refusal('NOT_ELECTABLE', 'an order against the master already demands a switch')
  const against = (node: NodeId) =>
    heirRefusal(registry, hearing, node, wallClock) ??
    (isForced ? null : settlingFor(holdsOf(registry), node, wallClock))
  if (to !== null) return against(to) ?? { node: to }
  const standbys = registry.syncSet.filter((node) => node !== registry.master)
  const able = standbys.filter((node) => against(node) === null)
  const [best] = successorsIn(registry, able)
  if (best !== undefined) return { node: best }
  const first = standbys[0]
  const why = first === undefined ? null : against(first)
  return why ?? refusal('NOT_ELECTABLE', 'the sync set has no standby')
}

/** Why this node cannot take over from the living master now; null when it can. */
function heirRefusal(registry: FoundedRegistry, hearing: Hearing, node: NodeId, wallClock: UnixMs): Refusal | null {
  const registered = registry.nodes.get(node)
  if (registered === undefined) return refusal('UNKNOWN_NODE', `${node} has never registered`)
  if (!registry.syncSet.includes(node)) return outsiderRefusal(registry, hearing, node, wallClock)
  const wrong = electionRefusal(registry, registered, wallClock)
  if (wrong !== null) return wrong
  if (logIsShort(hearing, node)) return refusal('NOT_ELECTABLE', `the log of ${node} is not complete`)
  if (hasRestarted(hearing, node)) {
    return refusal('NOT_ELECTABLE', `${node} has restarted, and does not have the log of its master yet`)
  }
  if (hearing.sessions.get(node)?.state !== 'open') {
    return refusal('NOT_ELECTABLE', `${node} has no session with the authority`)
  }
  return null
}

/** Says how the node gets into the sync set, if nothing else is against it. */
function outsiderRefusal(registry: FoundedRegistry, hearing: Hearing, node: NodeId, wallClock: UnixMs): Refusal {
  const { syncSet } = registry
  const isAble = heirRefusal({ ...registry, syncSet: [...syncSet, node] }, hearing, node, wallClock) === null
  const way = ': the master picks a new standby while the present one is stopped. Ask baton can-stop there first'
  return refusal('NOT_ELECTABLE', `${node} is not in the sync set${isAble && syncSet.length > 1 ? way : ''}`)
}

/** On each tick: marks a switchover as due when its time has come, and drops one that is not possible or was not done in time. */
export function tendSwitchover(state: Founded, context: RegistryContext): RegistryStep {
  const { registry, hearing } = state
  const { switchover } = registry
  const { wallClock } = context
  if (switchover === null) return stepOf(state)
  const dueIn = (switchover.due ? switchover.until : switchover.at) - wallClock
  if (dueIn > 0) return stepOf(state, { timers: [{ name: 'switchover', after: dueIn as never }] })
  if (switchover.due) {
    const hasStandby = electableStandbys(registry, hearing, wallClock).length > 0
    return drop(state, switchover, `no standby took over in time${hasStandby ? '' : ', because there is none now'}`)
  }
  if (switchover.to === registry.master) return drop(state, switchover, `${switchover.to} is the master`)
  const heir = frozenRefusal(registry) ?? heirOf(registry, hearing, switchover.to, wallClock)
  if ('code' in heir) return drop(state, switchover, heir.why, heir.code)
  const due = { ...switchover, to: heir.node, due: true }
  const next = { ...registry, version: (registry.version + 1) as Version, switchover: due }
  const { write, send } = changed(next)
  const evidence = { kind: 'switchover', switchover: due } as const
  const event = eventOf('switchover-due', next, { who: due.by, why: due.why, evidence })
  const timers = [{ name: 'switchover', after: (due.until - wallClock) as never }] as const
  return stepOf({ ...state, registry: next }, { write: [write], send: [send], timers, events: [event] })
}

/** The event for a planned switchover that a grant has ended. Any grant ends it, because it was requested under the previous token. */
export function switchoverEvents(was: FoundedRegistry, is: FoundedRegistry, granted: string): readonly RegistryEvent[] {
  const { switchover } = was
  // The announcement of a drill has asked for no switch.
  if (switchover === null || switchover.to === was.master) return []
  const evidence = { kind: 'switchover', switchover } as const
  const { by: who } = switchover
  if (switchover.due && is.master === switchover.to) {
    return [eventOf('switchover-done', is, { who, why: switchover.why, evidence })]
  }
  const why = `${is.master} was granted the mastership in the meantime: ${granted}`
  return [eventOf('switchover-dropped', is, { who, why, evidence })]
}

function drop(state: Founded, switchover: SwitchoverView, why: string, code?: Refusal['code']): RegistryStep {
  const registry = { ...state.registry, version: (state.registry.version + 1) as Version, switchover: null }
  const { write, send } = changed(registry)
  const evidence = { kind: 'switchover', switchover } as const
  const about = { who: switchover.by, why, evidence, ...(code === undefined ? {} : { code }) }
  const event = eventOf('switchover-dropped', registry, about)
  return stepOf({ ...state, registry }, { write: [write], send: [send], events: [event] })
}

function refuse(refused: Refusal): Ruling {
  return { ruling: 'refuse', refusal: refused }
}
