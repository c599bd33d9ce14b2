/**
 * RG13: a frozen registry restores itself. This is the first phase of Paxos, with all nodes as the quorum: it offers a generation, and each node promises
 * to take no further decision of a lower one. So the earlier registry may still run.
 */

import { compareTokens, type Generation, type Instant, type NodeId, type Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { stepOf } from '../../../../base/step.ts'
import { whyFrozen } from '../eligibility/freeze.ts'
import { awaiting, operatorNeeded, unanswered } from '../eligibility/restore-best.ts'
import type { RegistryContext, RegistryInput, RegistrySend, RegistryStep } from '../messages.ts'
import { registerNode } from '../nodes/registration.ts'
import { changed, eventOf, followedBy } from '../outcome.ts'
import type { Created, Hearing, RegistryState, Restore, Shown } from '../types.ts'
import { endOf, shown } from './restore.ts'

type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>
type State = RegistryState & { readonly registry: Created }

/** A frozen registry asks each node this often. A node that has not reported for so long counts as away. */
const ASK_AGAIN_MS = 5_000
/** Each restore costs an epoch. A node that freezes the registry again and again doubles the pause between offers, until it is quiet for `forgetMs`. */
const PAUSES = { firstMs: 1_000, mostMs: 30_000, forgetMs: 120_000 }

/** Handles what a node shows. A registry that has forgotten something also registers the nodes of its view. */
export function hearShown(state: State, input: Input<'shown'>, { now }: RegistryContext): RegistryStep {
  const step = shown(state, input)
  const { registry, hearing } = step.state as State
  const isValid = step.rejected === undefined || step.rejected.code === 'TOKEN_CONFLICT'
  if (!isValid || whyFrozen(registry) === null) return step
  const { node, session, grant, reshape, memory, record, vouched = [] } = input
  const heard = new Map(hearing.shown).set(node, { grant, reshape, memory, record, session, at: now })
  const noted: RegistryStep = { ...step, state: { registry, hearing: { ...hearing, shown: heard } } }
  return vouched
    .filter((one) => !registry.nodes.has(one.node))
    .reduce((before, one) => followedBy(before, registerNode(before.state as State, one)), noted)
}

/** Follows each report, so a restore needs no timer, and goes on after a lost message or a restart. */
export function tendRestore(step: RegistryStep, { node, session }: Input<'report'>, now: Instant): RegistryStep {
  const { registry, hearing } = step.state as State
  if ((registry.frozen === null && registry.restore === null) || step.rejected?.code === 'PEER_UNEXPECTED') return step
  const state = { registry, hearing: { ...hearing, reportedAt: new Map(hearing.reportedAt).set(node, now) } }
  const next = followedBy(step, nextStep(state, node, session, now))
  const frozen = whyStill(next.state as State, now)
  return {
    ...next,
    send: next.send.map((send) => (send.kind === 'heard' && frozen !== null ? { ...send, frozen } : send)),
  }
}

function nextStep(state: State, node: NodeId, session: string, now: Instant): RegistryStep {
  const { registry, hearing } = state
  if (registry.restore !== null && registry.offer !== undefined) {
    // The last node that was awaited may have been revoked.
    const end = endOf(registry)
    if (end !== null) return changedTo({ hearing, registry: end.registry }, end.event, { who: node, ...end.about })
    return stepOf(state, { send: registry.restore.shown.has(node) ? [] : [wantShown(registry, session)] })
  }
  const { at = -Infinity, pauseMs = 0 } = hearing.offered ?? {}
  if (now - at < pauseMs || offerObstacle(state, now) !== null) {
    const asks = now - (hearing.shown?.get(node)?.at ?? -Infinity) >= ASK_AGAIN_MS
    return stepOf(state, { send: asks ? [wantShown(registry, session)] : [] })
  }
  const nextMs = now - at < PAUSES.forgetMs ? Math.min(2 * pauseMs, PAUSES.mostMs) : PAUSES.firstMs
  const next = {
    registry: offering(state),
    hearing: { ...hearing, shown: new Map(), offered: { at: now, pauseMs: nextMs } },
  }
  const step = changedTo(next, 'generation-raised', {
    who: node,
    why: 'every node has answered, so the registry restores itself',
  })
  return { ...step, send: [...step.send, ...askAll(next.registry, hearing)] }
}

/** The registry with an offer. It needs an open session: that id is random, and no other registry has it. */
export function offering(state: State, fence?: Pick<Restore, 'fenced' | 'word'>): Created {
  const generation = nextGeneration(state)
  const offer = `${generation}-${openSessions(state.hearing)[0]!.id}`
  const version = (state.registry.version + 1) as Version
  return {
    ...state.registry,
    generation,
    version,
    frozen: null,
    offer,
    restore: { shown: new Map(), elsewhere: null, ...fence },
  }
}

/** Only signed generations count, so no node can use up the numbers. */
export function nextGeneration({ registry, hearing }: State): Generation {
  const signed = [...(hearing.shown?.values() ?? [])].flatMap(({ grant, memory }) => [grant, memory?.promised])
  return (Math.max(registry.generation, ...signed.map((one) => one?.generation ?? 0)) + 1) as Generation
}

function openSessions({ sessions }: Hearing): readonly { readonly node: NodeId; readonly id: string }[] {
  return [...sessions].flatMap(([node, { state, id }]) => (state === 'open' ? { node, id } : []))
}

/** The nodes that answer now. The session of a lost host can stay open for minutes. */
function presentNodes(hearing: Hearing, now: Instant): readonly NodeId[] {
  const heardAt = (node: NodeId) =>
    Math.max(hearing.sessions.get(node)!.at, hearing.reports.get(node)?.at ?? 0, hearing.reportedAt?.get(node) ?? 0)
  return openSessions(hearing).flatMap(({ node }) => (now - heardAt(node) < ASK_AGAIN_MS ? node : []))
}

/** The known nodes that do not answer now, and what the others have shown. */
export function rollCall({ registry, hearing }: State, now: Instant) {
  const present = presentNodes(hearing, now)
  const heard = [...(hearing.shown ?? [])].filter(
    ([node, { session }]) => present.includes(node) && hearing.sessions.get(node)?.id === session,
  )
  const restore = { shown: new Map(heard), elsewhere: null }
  const away = [...new Set([...unanswered(registry, restore), ...present])].filter((node) => !restore.shown.has(node))
  return { present, restore, away }
}

/** A promise takes a node away from the earlier registry. So none is asked for unless this one could complete. */
function offerObstacle(state: State, now: Instant): string | null {
  const { restore, away } = rollCall(state, now)
  return away.length > 0 ? awaiting(away) : operatorNeeded(state.registry, restore)
}

/**
 * RG14: whether this registry cannot restore itself now, while another one may still be whole. Only signed statements count as signs of that one, so that
 * no member can take the control plane away from the others.
 */
export function isInTheWay({ registry, hearing }: RegistryState, now: Instant): boolean {
  if (registry.status === 'absent' || registry.frozen === null) return false
  const isForeign = ({ grant, memory }: Shown) =>
    (grant !== null && (registry.status === 'unfounded' || compareTokens(grant, registry.lastGrant) > 0)) ||
    (memory?.promised != null &&
      memory.promised.generation >= registry.generation &&
      memory.promised.id !== registry.offer)
  return [...(hearing.shown?.values() ?? [])].some(isForeign) && offerObstacle({ registry, hearing }, now) !== null
}

/** Why the registry grants nothing, and what ends that. Null: it grants. */
export function whyStill(state: State, now: Instant): string | null {
  const { frozen, restore } = state.registry
  if (frozen === null && restore === null) return null
  const end = restore
    ? awaiting(unanswered(state.registry, restore))
    : (offerObstacle(state, now) ?? 'It restores itself within seconds')
  return `${(frozen ?? 'restore in progress').slice(0, LIMITS.whyCharacters - end.length - 2)}. ${end}`.slice(
    0,
    LIMITS.whyCharacters,
  )
}

export function askAll(registry: Created, hearing: Hearing): readonly RegistrySend[] {
  return openSessions(hearing).map(({ id }) => wantShown(registry, id))
}

function wantShown({ network, cluster, generation, restore, offer: id }: Created, session: string): RegistrySend {
  return {
    kind: 'wantShown',
    session,
    offer: restore === null || id === undefined ? null : { network, cluster, generation, id },
  }
}

function changedTo(
  state: State,
  event: Parameters<typeof eventOf>[0],
  about: Parameters<typeof eventOf>[2],
): RegistryStep {
  const { write, send } = changed(state.registry)
  return stepOf(state, { write: [write], send: [send], events: [eventOf(event, state.registry, about)] })
}
