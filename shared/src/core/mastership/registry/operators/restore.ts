/** RG8: a restore. The registry learns the last master and sync set from the statements that its nodes and the directory show. */

import { compareTokens, type Generation, type NodeId, type Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { stepOf } from '../../../../base/step.ts'
import type { Offer, RegistryMemory } from '../../../../formats/registry-memory.ts'
import type { OrderView } from '../../../../formats/registry-view.ts'
import type { Grant, Reshape } from '../../../../formats/statements/types.ts'
import { isNewer } from '../../election/known.ts'
import { contradicted } from '../eligibility/freeze.ts'
import { bestOf, named, unanswered, unwitnessed } from '../eligibility/restore-best.ts'
import type { RegistryEvent, RegistryEvidence, RegistryInput, RegistryStep } from '../messages.ts'
import { changed, eventOf } from '../outcome.ts'
import type { Created, RegistryState, Restore, Shown } from '../types.ts'
import { acceptIncomplete, adopt, adoptEmptied } from './restore-adopt.ts'

type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>
type State = RegistryState & { readonly registry: Created }

/** Starts a restore under a new generation. The recorded master and sync set are void until the nodes have shown their statements. */
export function raise(
  registry: Created,
  to: { readonly generation: Generation; readonly bars: readonly NodeId[]; readonly orders: readonly OrderView[] },
): Created {
  const bars = [...new Set([...registry.bars, ...to.bars, ...to.orders.map(({ node }) => node)])]
  const raised = {
    generation: to.generation,
    version: (registry.version + 1) as Version,
    bars,
    frozen: null,
    restoresItself: undefined,
    offer: undefined,
    restore: { shown: new Map(), elsewhere: null },
  }
  if (registry.status === 'unfounded') return { ...registry, ...raised }
  const entered = to.orders.filter(({ id }) => !registry.ordersSeen.includes(id))
  const orders = [...registry.orders, ...entered]
  const ordersSeen = [...registry.ordersSeen, ...entered.map(({ id }) => id)].slice(-LIMITS.ordersRemembered)
  return { ...registry, ...raised, orders, ordersSeen, coming: null, fenced: null, dataLoss: null, switchover: null }
}

/** Handles the statements that a node shows. A restore collects them; otherwise a newer one freezes the registry. */
export function shown(state: State, input: Input<'shown'>): RegistryStep {
  const { registry, hearing } = state
  const { node, session, grant, reshape, memory } = input
  const open = hearing.sessions.get(node)
  if (open?.state !== 'open' || open.id !== session) {
    return stepOf(state, { rejected: { code: 'PEER_UNEXPECTED', why: 'the statements come from a closed session' } })
  }
  if ([grant, reshape].some((statement) => statement !== null && !isOurs(registry, statement))) {
    return stepOf(state, {
      rejected: {
        code: 'STATEMENT_INVALID',
        why: 'a statement is for another cluster, or its sync set lacks its own master',
      },
    })
  }
  const evidence: RegistryEvidence = { kind: 'shown', grant, reshape }
  if (isLateWitness(registry, grant)) {
    return accepted(state, { shown: new Map([[node, { grant, reshape }]]), elsewhere: null }, node, evidence)
  }
  const more = knowsMore(registry, grant, reshape) ?? remembersMore(registry, memory)
  if (more !== null) return conflicting(state, node, more, evidence)
  if (registry.restore === null || !counts(registry, input)) return stepOf(state)
  const known: Shown = registry.restore.shown.get(node) ?? { grant: null, reshape: null }
  // A grant that is kept stays hearsay if it was.
  const said = grant === null && known.grant !== null ? known.memory : memory
  const restore = {
    ...registry.restore,
    shown: new Map(registry.restore.shown).set(node, {
      ...better(known, input),
      ...(said && { memory: withoutNodes(said) }),
    }),
  }
  return learned(state, { ...registry, restore }, node, evidence)
}

/** Handles a grant of this cluster that the directory has verified. It counts like one shown by a node. */
export function directoryKnows(state: State, { grant }: Input<'directoryKnows'>): RegistryStep {
  const { registry } = state
  if (!isOurs(registry, grant)) {
    return stepOf(state, {
      rejected: {
        code: 'STATEMENT_INVALID',
        why: 'the grant is for another cluster, or its sync set lacks its own master',
      },
    })
  }
  const evidence: RegistryEvidence = { kind: 'shown', grant, reshape: null }
  if (isLateWitness(registry, grant))
    return accepted(state, { shown: new Map(), elsewhere: grant }, 'directory', evidence)
  const more = knowsMore(registry, grant, null)
  if (more !== null) return conflicting(state, 'directory', more, evidence)
  const { restore } = registry
  if (restore === null || (restore.elsewhere !== null && compareTokens(grant, restore.elsewhere) <= 0))
    return stepOf(state)
  return learned(state, { ...registry, restore: { ...restore, elsewhere: grant } }, 'directory', evidence)
}

/** RG13: after an offer, only what a node has stored with its promise. */
function counts({ offer }: Created, { memory }: Input<'shown'>): boolean {
  return offer === undefined || (memory.isStored && memory.promised?.id === offer)
}

/** They are registered by now, and their certificates would fill the registry's row. */
function withoutNodes(memory: RegistryMemory<Offer>): RegistryMemory<Offer> {
  return { ...memory, view: memory.view && { ...memory.view, members: [] } }
}

function learned(state: State, known: Created, who: string, evidence: RegistryEvidence): RegistryStep {
  const end = endOf(known)
  const registry: Created = end?.registry ?? { ...known, version: (known.version + 1) as Version }
  const { write, send } = changed(registry)
  const events: RegistryEvent[] = [eventOf('shown', registry, { who, why: 'it has shown its statements', evidence })]
  if (end !== null) events.push(eventOf(end.event, registry, { who, ...end.about }))
  return stepOf({ ...state, registry }, { write: [write], send: [send], events })
}

/** How the restore ends now; null if it does not. */
export function endOf(registry: Created) {
  const { restore, offer } = registry
  if (restore === null || (offer !== undefined && unanswered(registry, restore).length > 0)) return null
  const best = bestOf(registry)
  const isByItself = offer !== undefined && restore.only === undefined
  // A disk or a link was lost since the offer. A frozen registry keeps asking, and then makes the next one.
  if (isByItself && best !== null && unwitnessed(restore, best).length > 0) {
    const why = 'a node has lost its disk, and no other member was linked at the promise'
    const version = (registry.version + 1) as Version
    const frozen: Created = { ...registry, version, frozen: why, restoresItself: true, restore: null }
    return { event: 'frozen', registry: frozen, about: { why } } as const
  }
  if (isByItself && best?.emptied.length) {
    const why = `all nodes have answered, but the cluster recovers: ${named(best.emptied)} may have lost a later grant with a disk, or doubts its grant`
    return { event: 'restored', registry: adoptEmptied(registry, best), about: { why } } as const
  }
  if (best?.doubt === null) {
    const who = best.grant.node
    const why = `all nodes of the sync set of ${who} have shown their grants, and none is newer. Repeat any eviction or pause that ${who} has not seen`
    return { event: 'restored', registry: adopt(registry, best), about: { who, why } } as const
  }
  if (restore.only === undefined) return null
  const why = 'all nodes that are not fenced have shown their statements'
  return { event: 'restore-accepted', registry: acceptIncomplete(registry), about: { why } } as const
}

/**
 * Whether `grant` can still be taken over after an incomplete restore was accepted. It can until the next grant, because that one is recovering
 * anyway. It must be: its master may still be running, and claims an epoch of the new generation only if it is the recorded master.
 */
function isLateWitness(registry: Created, grant: Grant | null): grant is Grant {
  if (registry.status !== 'founded' || registry.frozen !== null || registry.restore !== null || grant === null) {
    return false
  }
  const recovers = registry.recovery?.lastClean.syncSet.length === 0
  return recovers && grant.generation < registry.generation && compareTokens(grant, registry.lastGrant) > 0
}

/** Takes over a late grant as if it had been shown before the restore was accepted. */
function accepted(state: State, restore: Restore, who: string, evidence: RegistryEvidence): RegistryStep {
  const next = acceptIncomplete({ ...state.registry, restore })
  const { write, send } = changed(next)
  const why = 'it has shown its statements after the restore was accepted'
  return stepOf(
    { ...state, registry: next },
    { write: [write], send: [send], events: [eventOf('shown', next, { who, why, evidence })] },
  )
}

/** Why a statement is newer than the registry; null when it is not. */
function knowsMore(registry: Created, grant: Grant | null, reshape: Reshape | null): string | null {
  if (registry.restore !== null) {
    const generation = Math.max(grant?.generation ?? 0, reshape?.generation ?? 0)
    return generation < registry.generation
      ? null
      : `it has a statement of generation ${generation}, in which nothing was granted yet`
  }
  if (registry.status === 'unfounded') return grant === null ? null : 'it has a grant, but this registry is empty'
  const order = grant === null ? -1 : compareTokens(grant, registry.lastGrant)
  if (order > 0) return 'it has a grant with a higher token than the recorded one'
  if (order === 0 && grant?.node !== registry.master) return `it has a grant of the recorded token to ${grant?.node}`
  if (order === 0 && grant?.generation === registry.generation && grant.nonce !== registry.lastGrant.nonce)
    return 'it has another grant of the recorded token'
  const later = reshape !== null && reshape.generation === registry.generation && reshape.version > registry.version
  return later ? 'it has a reshape of a later version than the recorded one' : null
}

/** RG13: the same for a promise or a view. */
function remembersMore(registry: Created, { promised, view }: RegistryMemory<Offer>): string | null {
  if (promised && promised.generation >= registry.generation && promised.id !== registry.offer)
    return `it has promised generation ${promised.generation} to another registry`
  return view && isNewer(view, registry) ? 'it has seen a later state of the registry than the recorded one' : null
}

function conflicting(state: State, who: string, why: string, evidence: RegistryEvidence): RegistryStep {
  return contradicted(stepOf(state, { rejected: { code: 'TOKEN_CONFLICT', why } }), who, why, evidence)
}

/** Keeps the higher of two grants and of two reshapes, so that a node cannot take back what it has shown. */
function better(known: Shown, now: Shown): Shown {
  const grant =
    known.grant !== null && (now.grant === null || order(known.grant, now.grant) > 0) ? known.grant : now.grant
  const reshape =
    known.reshape !== null && (now.reshape === null || order(known.reshape, now.reshape) > 0)
      ? known.reshape
      : now.reshape
  return { grant, reshape }
}

function order(a: Grant | Reshape, b: Grant | Reshape): number {
  return compareTokens(a, b) || a.version - b.version
}

function isOurs(registry: Created, statement: Grant | Reshape): boolean {
  const { network, cluster, node, syncSet } = statement
  return network === registry.network && cluster === registry.cluster && syncSet.includes(node)
}
