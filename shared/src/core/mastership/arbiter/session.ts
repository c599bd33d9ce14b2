/** The session with the arbiter, which exists while a majority of the arbiter nodes is reachable, and its answers to reports (MJ1, RG3). */

import type { NodeId, Version } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { setState } from '../../../base/step.ts'
import { acknowledge } from '../registry/eligibility/acknowledged.ts'
import type { Report } from '../registry/messages.ts'
import { sameRegistration } from '../registry/nodes/registration.ts'
import type { Created, FoundedRegistry, RegisteredNode } from '../registry/types.ts'
import { majorityOf } from './ballot.ts'
import type { CurrentStep } from './current-step.ts'
import { tell, tellOthers } from './current-step.ts'
import { catchUp } from './learner.ts'
import { askForMemory } from './memory.ts'
import type { ArbiterInput, ArbiterMessage } from './messages.ts'
import { isBehind } from './overtaken.ts'
import { onAsk } from './proposer.ts'
import type { ArbiterState } from './types.ts'

type Input<Name extends ArbiterInput['kind']> = Extract<ArbiterInput, { readonly kind: Name }>
type Message<Name extends ArbiterMessage['m']> = Extract<ArbiterMessage, { readonly m: Name }>

export function onLink(step: CurrentStep, { peer, up }: Input<'link'>): void {
  const { hearing } = step.state
  const link = { state: up ? 'open' : 'closed', at: step.context.now } as const
  setState(step, { hearing: { ...hearing, links: new Map(hearing.links).set(peer, link) } })
  if (!up) return
  askForMemory(step)
  catchUp(step, peer, null)
}

/** Begins or ends the session when the reachable nodes have changed. Runs at the end of every step. */
export function considerSession(step: CurrentStep): void {
  const up = withinReach(step.state)
  if (up === step.state.up) return
  setState(step, { up, ...(up ? {} : { unheard: [] }) })
  step.send.push({ kind: 'session', up })
  if (up) attend(step)
}

/**
 * Queues the requests that a session needs: to learn the decided value, and to register this node (RG2). Runs again with every report until that is
 * done. Also replaces the timer of an authority.
 */
export function attend(step: CurrentStep): void {
  const { up, proposal, asks, votingStatus, decided, proven, config, life, remembered } = step.state
  if (!up || proposal !== null || asks.length > 0) return
  const registry = decided?.value.registry
  const { founder } = config
  const self = asRecorded(config.self, registry)
  if (registry === undefined) {
    if (votingStatus.kind === 'seated') onAsk(step, null)
    else if (self.node === founder && remembered) onAsk(step, { kind: 'memberSeen', member: self, nonce: life })
    return
  }
  const known = registry.nodes.get(self.node)
  if (known === undefined || !sameRegistration(known, self))
    onAsk(step, { kind: 'memberSeen', member: self, nonce: life })
  else if (!step.state.hasRead || isBehind(registry, proven)) onAsk(step, null)
  else if (registry.status === 'founded' && registry.master === self.node && isAwaited(registry)) {
    onAsk(step, { kind: 'tick' })
  }
}

/** ID8: keeps the mark of a revoked key, so that the node cannot remove it by registering again. */
function asRecorded(self: RegisteredNode, registry: Created | undefined): RegisteredNode {
  const known = registry?.nodes.get(self.node)
  return known?.revoked === true && known.key === self.key ? { ...self, revoked: true } : self
}

/** Whether a tick may be needed, to end a pause or to start a planned switchover (RG10, EL8). */
function isAwaited({ pause, switchover }: FoundedRegistry): boolean {
  return pause !== null || (switchover !== null && !switchover.due)
}

function withinReach({ config, hearing, votingStatus }: ArbiterState): boolean {
  const linked = config.nodes.filter((node) => hearing.links.get(node)?.state === 'open')
  return votingStatus.kind !== 'asking' && linked.length + 1 >= majorityOf(config.nodes)
}

export function onOwnReport(step: CurrentStep, report: Report): void {
  const { config, life, decided, unheard } = step.state
  hear(step, config.self.node, life, report)
  const waiting = [...unheard, { report: report.report, by: [config.self.node] }]
  setState(step, { unheard: waiting.slice(-LIMITS.arbiterAsks) })
  tellOthers(step, { m: 'report', life, report, knows: decided?.ballot ?? null })
  attend(step)
}

export function onReport(step: CurrentStep, from: NodeId, { life, report, knows }: Message<'report'>): void {
  hear(step, from, life, report)
  tell(step, from, { m: 'heard', life, report: report.report, knows: step.state.decided?.ballot ?? null })
  catchUp(step, from, knows)
}

/** Stores a report, unless a newer one of the same process is known. */
function hear(step: CurrentStep, node: NodeId, life: string, report: Report): void {
  const { hearing } = step.state
  const known = hearing.reports.get(node)
  if (known?.life === life && known.report.report >= report.report) return
  const recorded = step.state.decided?.value.registry.acknowledged.get(node)
  const before = known === undefined ? undefined : { ...known, session: known.life }
  const { acknowledged, complete } = acknowledge(recorded, before, life, report)
  const heard = { at: step.context.now, life, report, acknowledged, complete }
  setState(step, { hearing: { ...hearing, reports: new Map(hearing.reports).set(node, heard) } })
}

/** Confirms a report once a majority has heard it. Any later claim then takes it into account, because two majorities share a node (RG3). */
export function onHeard(step: CurrentStep, from: NodeId, { life, report, knows }: Message<'heard'>): void {
  const { state } = step
  catchUp(step, from, knows)
  const waiting = state.unheard.find((each) => each.report === report)
  if (life !== state.life || waiting === undefined || waiting.by.includes(from)) return
  const by = [...waiting.by, from]
  if (by.length < majorityOf(state.config.nodes)) {
    setState(step, { unheard: state.unheard.map((each) => (each === waiting ? { report, by } : each)) })
    return
  }
  setState(step, { unheard: state.unheard.filter((each) => each.report > report) })
  const version = state.decided?.value.registry.version ?? (0 as Version)
  step.send.push({ kind: 'heard', report, version })
}
