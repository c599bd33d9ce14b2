/** RG8: a restore. The registry learns the last master and sync set from the statements that its nodes and the directory show. */

import { compareTokens, type Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { Offer, RegistryMemory } from '../../../../formats/registry-memory.ts'
import type { Grant, Reshape } from '../../../../formats/statements/types.ts'
import { isNewer } from '../../election/known.ts'
import { contradicted } from '../eligibility/freeze.ts'
import { bestOf, named, operatorNeeded, unanswered } from '../eligibility/restore-best.ts'
import type { RegistryEvent, RegistryEvidence, RegistryInput, RegistryStep } from '../messages.ts'
import { changed, eventOf } from '../outcome.ts'
import type { Created, RegistryState, Shown } from '../types.ts'
import { grantOf } from '../view.ts'
import { adopt } from './restore-adopt.ts'

type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>
type State = RegistryState & { readonly registry: Created }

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
      record: input.record ?? known.record,
    }),
  }
  return learned(state, { ...registry, restore }, node)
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
  const more = knowsMore(registry, grant, null)
  if (more !== null) return conflicting(state, 'directory', more, evidence)
  const { restore } = registry
  if (restore === null || (restore.elsewhere !== null && compareTokens(grant, restore.elsewhere) <= 0))
    return stepOf(state)
  return learned(state, { ...registry, restore: { ...restore, elsewhere: grant } }, 'directory')
}

/** RG13: only what a node has stored with its promise. */
function counts({ offer }: Created, { memory }: Input<'shown'>): boolean {
  return memory.isStored && memory.promised !== null && memory.promised.id === offer
}

/** They are registered by now, and their certificates would fill the registry's row. */
function withoutNodes(memory: RegistryMemory<Offer>): RegistryMemory<Offer> {
  return { ...memory, view: memory.view && { ...memory.view, members: [], record: undefined } }
}

function learned(state: State, known: Created, who: string): RegistryStep {
  const end = endOf(known)
  const registry: Created = end?.registry ?? { ...known, version: (known.version + 1) as Version }
  const { write, send } = changed(registry)
  const events: RegistryEvent[] = end === null ? [] : [eventOf(end.event, registry, { who, ...end.about })]
  return stepOf({ ...state, registry }, { write: [write], send: [send], events })
}

/** How the restore ends now; null if it does not. */
export function endOf(before: Created) {
  const { restore } = before
  if (restore === null || unanswered(before, restore).length > 0) return null
  const version = (before.version + 1) as Version
  if (restore.fenced === undefined && operatorNeeded(before, restore) !== null) {
    // A frozen registry keeps asking, and says what it lacks.
    const why = 'a node has lost its disk or its grant since the offer'
    return {
      event: 'frozen',
      registry: { ...before, version, frozen: why, restore: null } as Created,
      about: { why },
    } as const
  }
  const best = bestOf(before, restore)
  const nodes = [...restore.shown.keys()].sort()
  // A node of 0.6.0 does not always tell how far its copies reach, so no master may wait for that.
  const promised = nodes.filter((node) => restore.shown.get(node)!.memory?.isCurrent !== undefined)
  const registry: Created = {
    ...(best === null ? { ...before, version, restore: null } : adopt(before, restore, best)),
    promised,
  }
  const answered = `${named(nodes)} answered${restore.fenced?.length ? `, and an operator has fenced ${named(restore.fenced)}` : ''}`
  const doubt = best?.lost.length ? `${named(best.lost)} may have had a later grant` : best?.conflict
  const outcome =
    best === null
      ? 'no grant is known'
      : doubt
        ? `the cluster recovers, because ${doubt}`
        : `${best.grant.node} stays master`
  const why = `${answered}: ${outcome}. Repeat any order that you gave while no node had a session`
  const grant = registry.status === 'founded' ? grantOf(registry, registry.lastGrant) : null
  const about = { why, evidence: { kind: 'shown', grant, reshape: null } } as const
  return { event: restore.fenced === undefined ? 'restored' : 'restore-accepted', registry, about } as const
}

/** Why a statement is newer than the registry; null when it is not. */
function knowsMore(registry: Created, grant: Grant | null, reshape: Reshape | null): string | null {
  if (registry.restore !== null) {
    const generation = Math.max(grant?.generation ?? 0, reshape?.generation ?? 0)
    return generation < registry.generation
      ? null
      : `it has a statement of generation ${generation}, in which nothing was granted yet`
  }
  // The restore has seen this grant, and could not record its master. So it has believed no log.
  const believesNone = registry.status === 'unfounded' || registry.recovery?.lastClean.syncSet.length === 0
  if (grant && grant.generation < registry.generation && !registry.nodes.has(grant.node) && believesNone) return null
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
