/**
 * RG13: a frozen registry restores itself. This is the first phase of Paxos, with all nodes as the quorum: it offers a generation, and each node promises
 * to take no further decision of a lower one. So the earlier registry may still run.
 */

import type { Generation, Instant, NodeId } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { stepOf } from '../../../../base/step.ts'
import { whyFrozen } from '../eligibility/freeze.ts'
import { bestOf, named, unanswered, unwitnessed } from '../eligibility/restore-best.ts'
import type { RegistryContext, RegistryInput, RegistrySend, RegistryStep } from '../messages.ts'
import { registerNode } from '../nodes/registration.ts'
import { changed, eventOf, followedBy } from '../outcome.ts'
import type { Created, Hearing, RegistryState } from '../types.ts'
import { endOf, raise, shown } from './restore.ts'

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
  const { node, session, grant, reshape, memory, vouched = [] } = input
  const heard = new Map(hearing.shown).set(node, { grant, reshape, memory, session, at: now })
  const noted =
    registry.frozen === null ? step : { ...step, state: { registry, hearing: { ...hearing, shown: heard } } }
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
  if (registry.restore !== null) {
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
export function offering(state: State, only?: readonly NodeId[]): Created {
  const generation = nextGeneration(state)
  const raised = raise(state.registry, { generation, bars: [], orders: [] })
  const offer = `${generation}-${openSessions(state.hearing)[0]!.id}`
  return { ...raised, offer, restore: { shown: new Map(), elsewhere: null, only } }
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
export function presentNodes(hearing: Hearing, now: Instant): readonly NodeId[] {
  const heardAt = (node: NodeId) =>
    Math.max(hearing.sessions.get(node)!.at, hearing.reports.get(node)?.at ?? 0, hearing.reportedAt?.get(node) ?? 0)
  return openSessions(hearing).flatMap(({ node }) => (now - heardAt(node) < ASK_AGAIN_MS ? node : []))
}

/** A promise takes a node away from the earlier registry. So none is asked for unless this one could complete. */
function offerObstacle({ registry, hearing }: State, now: Instant): string | null {
  const byHand = `run baton restore accept-incomplete ${registry.cluster}`
  if (registry.restoresItself !== true)
    return `To end the freeze, run baton restore raise-generation ${registry.cluster}`
  const present = presentNodes(hearing, now)
  const heard = [...(hearing.shown ?? [])].filter(
    ([node, { session }]) => present.includes(node) && hearing.sessions.get(node)?.id === session,
  )
  const restore = { shown: new Map(heard), elsewhere: null }
  const away = [...new Set([...unanswered(registry, restore), ...present])].filter((node) => !restore.shown.has(node))
  if (away.length > 0) return `It waits for ${named(away)}. If a node is lost for good, fence it, and ${byHand}`
  const best = bestOf({ ...registry, restore })
  if (best === null || (best.doubt !== null && best.emptied.length === 0))
    return `All nodes answer, but their disks lack something (${best?.doubt ?? 'no node has shown a grant'}): ${byHand}`
  const emptied = unwitnessed(restore, best)
  if (emptied.length === 0) return null
  const unknown = `${named(emptied)} may have been master alone, and no other member could tell. The cause is a lost disk or a doubted grant`
  return `All nodes answer, but ${unknown}. Put a lost disk back, or start the other members. Otherwise ${byHand}`
}

/** Why the registry grants nothing, and what ends that. Null: it grants. */
export function whyStill(state: State, now: Instant): string | null {
  const { frozen, cluster } = state.registry
  const why = whyFrozen(state.registry)
  if (why === null) return null
  const end =
    frozen === null
      ? `If a node is lost for good, fence it, and run baton restore accept-incomplete ${cluster}`
      : (offerObstacle(state, now) ?? 'It restores itself within seconds')
  return `${why.slice(0, LIMITS.whyCharacters - end.length - 2)}. ${end}`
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
