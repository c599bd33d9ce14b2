/** The session with the arbiter, which exists while a majority of the arbiter nodes is reachable, and its answers to reports (MJ1, RG3). */
import type { NodeId, Version } from '../../ids.ts'
import { LIMITS } from '../../limits.ts'
import { acknowledge } from '../registry/eligibility/acknowledged.ts'
import { sameMember } from '../registry/members/membership.ts'
import type { Report } from '../registry/messages.ts'
import type { Created, FoundedRegistry, Member } from '../registry/types.ts'
import { majorityOf } from './ballot.ts'
import { catchUp } from './learner.ts'
import { askForMemory } from './memory.ts'
import type { ArbiterInput, ArbiterMessage } from './messages.ts'
import { isBehind } from './overtaken.ts'
import { onAsk } from './proposer.ts'
import type { Turn } from './turn.ts'
import type { ArbiterState } from './types.ts'

type Input<Name extends ArbiterInput['kind']> = Extract<ArbiterInput, { readonly kind: Name }>
type Message<Name extends ArbiterMessage['m']> = Extract<ArbiterMessage, { readonly m: Name }>

export function onLink(turn: Turn, { peer, up }: Input<'link'>): void {
  const { hearing } = turn.state
  const link = { state: up ? 'open' : 'closed', at: turn.context.now } as const
  turn.set({ hearing: { ...hearing, links: new Map(hearing.links).set(peer, link) } })
  if (!up) return
  askForMemory(turn)
  catchUp(turn, peer, null)
}

/** Begins or ends the session when the reachable nodes have changed. Runs at the end of every step. */
export function considerSession(turn: Turn): void {
  const up = withinReach(turn.state)
  if (up === turn.state.up) return
  turn.set({ up, ...(up ? {} : { unheard: [] }) })
  turn.send({ kind: 'session', up })
  if (up) attend(turn)
}

/**
 * Queues the requests that a session needs: to learn the decided value, and to register this node (RG2). Runs again with every report until that is
 * done. Also replaces the timer of an authority.
 */
export function attend(turn: Turn): void {
  const { up, proposal, asks, standing, decided, proven, config, life, remembered } = turn.state
  if (!up || proposal !== null || asks.length > 0) return
  const registry = decided?.value.registry
  const { founder } = config
  const member = asRecorded(config.member, registry)
  if (registry === undefined) {
    if (standing.kind === 'seated') onAsk(turn, null)
    else if (member.node === founder && remembered) onAsk(turn, { kind: 'memberSeen', member, nonce: life })
    return
  }
  const known = registry.members.get(member.node)
  if (known === undefined || !sameMember(known, member)) onAsk(turn, { kind: 'memberSeen', member, nonce: life })
  else if (isBehind(registry, proven)) onAsk(turn, null)
  else if (registry.status === 'founded' && registry.master === member.node && isAwaited(registry)) {
    onAsk(turn, { kind: 'tick' })
  }
}

/** ID8: keeps the mark of a revoked key, so that the node cannot remove it by registering again. */
function asRecorded(member: Member, registry: Created | undefined): Member {
  const known = registry?.members.get(member.node)
  return known?.revoked === true && known.key === member.key ? { ...member, revoked: true } : member
}

/** Whether a tick may be needed, to end a pause or to start a planned switchover (RG10, EL8). */
function isAwaited({ pause, switchover }: FoundedRegistry): boolean {
  return pause !== null || (switchover !== null && !switchover.due)
}

function withinReach({ config, hearing, standing }: ArbiterState): boolean {
  const linked = config.members.filter((member) => hearing.links.get(member)?.state === 'open')
  return standing.kind !== 'asking' && linked.length + 1 >= majorityOf(config.members)
}

export function onOwnReport(turn: Turn, report: Report): void {
  const { config, life, decided, unheard } = turn.state
  hear(turn, config.member.node, life, report)
  const waiting = [...unheard, { report: report.report, by: [config.member.node] }]
  turn.set({ unheard: waiting.slice(-LIMITS.arbiterAsks) })
  turn.tellOthers({ m: 'report', life, report, knows: decided?.ballot ?? null })
  attend(turn)
}

export function onReport(turn: Turn, from: NodeId, { life, report, knows }: Message<'report'>): void {
  hear(turn, from, life, report)
  turn.tell(from, { m: 'heard', life, report: report.report, knows: turn.state.decided?.ballot ?? null })
  catchUp(turn, from, knows)
}

/** Stores a report, unless a newer one of the same process is known. */
function hear(turn: Turn, node: NodeId, life: string, report: Report): void {
  const { hearing } = turn.state
  const known = hearing.reports.get(node)
  if (known?.life === life && known.report.report >= report.report) return
  const recorded = turn.state.decided?.value.registry.acknowledged.get(node)
  const before = known === undefined ? undefined : { ...known, session: known.life }
  const { acknowledged, complete } = acknowledge(recorded, before, life, report)
  const heard = { at: turn.context.now, life, report, acknowledged, complete }
  turn.set({ hearing: { ...hearing, reports: new Map(hearing.reports).set(node, heard) } })
}

/** Confirms a report once a majority has heard it. Any later claim then takes it into account, because two majorities share a node (RG3). */
export function onHeard(turn: Turn, from: NodeId, { life, report, knows }: Message<'heard'>): void {
  const { state } = turn
  catchUp(turn, from, knows)
  const waiting = state.unheard.find((each) => each.report === report)
  if (life !== state.life || waiting === undefined || waiting.by.includes(from)) return
  const by = [...waiting.by, from]
  if (by.length < majorityOf(state.config.members)) {
    turn.set({ unheard: state.unheard.map((each) => (each === waiting ? { report, by } : each)) })
    return
  }
  turn.set({ unheard: state.unheard.filter((each) => each.report > report) })
  const version = state.decided?.value.registry.version ?? (0 as Version)
  turn.send({ kind: 'heard', report, version })
}
