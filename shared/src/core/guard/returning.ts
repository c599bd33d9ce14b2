/**
 * RG2: the guard of a returning master. It may run from an old disk, so the other nodes of its required set show their logs before it
 * leads, and it takes over what they have beyond its own. They may have more for two reasons: entries reach them before this node's fsync,
 * and an old disk lacks held entries.
 */
import { compareTokens, formatToken, type Instant, type LogIndex, type Ms, type NodeId, sameToken } from '../../ids.ts'
import { stepOf, unchanged } from '../step.ts'
import { requiredNodes } from './held.ts'
import { commonPosition, isHere } from './log.ts'
import type { GuardContext, GuardStep, GuardWrite, MutableGuardStep } from './machine-types.ts'
import { mergeEntries } from './merge.ts'
import type { GuardState, ReturningRole, ShownLog } from './state.ts'
import { ASK_AGAIN_MS, withRecorded } from './sync-set.ts'
import type { Attach, LogPosition, LogShown, RequiredSet } from './types.ts'

export function startReturning(state: GuardState, required: RequiredSet, context: GuardContext): GuardStep {
  const role: ReturningRole = {
    kind: 'returning',
    required,
    shown: new Map(),
    dead: new Set(),
    mayRemove: false,
    since: context.now,
    askedAt: null,
  }
  return goOn({ ...state, token: required.token }, role, context, [{ kind: 'required', required }])
}

/** Every other node of the required set has shown its log. */
export function hasSeenLogs({ policy, role }: GuardState): boolean {
  return role.kind === 'returning' && awaited(policy.self, role).length === 0
}

/** Nodes that have not shown their logs yet. */
export function awaited(self: NodeId, { required, shown }: ReturningRole): readonly NodeId[] {
  return requiredNodes(self, required).filter((node) => !shown.has(node))
}

/** A follower says where its log ends. */
export function hearLog(state: GuardState, from: NodeId, attach: Attach, context: GuardContext): GuardStep {
  const { role } = state
  if (role.kind !== 'returning') return unchanged(state)
  if (!sameToken(attach.token, state.token)) {
    const why = `${from} attaches at token ${formatToken(attach.token)}, this node holds ${formatToken(state.token)}`
    return unchanged(state, { code: 'PEER_UNEXPECTED', why })
  }
  const end = attach.tail.at(-1)?.last ?? attach.base
  if (isHere(state, context.log, end)) return noteShown(state, role, from, end, context)
  // That log ends in the part that is compacted here, so it has nothing that this one lacks.
  if (end.index < state.base.index) return noteShown(state, role, from, null, context)
  // A later master has cut what differs there. Even a required node can have such a tail, on an old disk.
  if (endsUnderLowerToken(attach, state)) return noteShown(state, role, from, null, context)
  // The extra entries of a node outside the required set may never have been held. They are taken only if that log is newer, since the
  // previous master may be such a node.
  const isRequired = requiredNodes(state.policy.self, role.required).includes(from)
  if (!isRequired && !endsLater(attach, state)) return noteShown(state, role, from, null, context)
  const common = commonPosition(state, context.log, attach)
  // Spans whose barrier is compacted do not show where two logs agree. That log then has this one's base, if they agree at all.
  if (common === null && attach.base.index < state.base.index) return ask(state, from, attach.base)
  if (common === null || common.index < attach.base.index) {
    return lost(state, from, `it begins at ${attach.base.index}, and this log ends at ${state.last.index}`)
  }
  return ask(state, from, common)
}

/** RC3: a node that offers its log to a recovering master has never followed that token, so it has no entry that this log lacks. */
export function hearOffer(state: GuardState, from: NodeId, context: GuardContext): GuardStep {
  const { role } = state
  return role.kind === 'returning' ? noteShown(state, role, from, null, context) : unchanged(state)
}

/** Takes over a chunk of what another log has beyond this one. */
export function takeLog(state: GuardState, from: NodeId, message: LogShown, context: GuardContext): GuardStep {
  const { role } = state
  const { base } = state
  const fits = message.after.index < base.index || isHere(state, context.log, message.after)
  if (role.kind !== 'returning' || !sameToken(message.token, state.token) || !fits) {
    return unchanged(state, { code: 'PEER_UNEXPECTED', why: `${from} shows a log that was not asked for` })
  }
  if (!isChain(message)) return unchanged(state, { code: 'PEER_MALFORMED', why: `the log of ${from} has a gap` })
  if (message.entries.some(({ index, hash }) => index === base.index && hash !== base.hash)) {
    return lost(state, from, `it differs from this log at ${base.index}, up to which this one is compacted`)
  }
  // Where this log differs, its tail is removed: the other node lacks it, so it was never held.
  const merged = mergeEntries(state, message.entries, context)
  if (!merged.ok) return lost(state, from, `it differs from this log after the held index ${merged.after}`)
  const end = endOf(message)
  // A node that shows its log is not absent, however long the log is. So the wait starts again.
  const next: GuardState = { ...state, ...merged.ends, role: { ...role, since: context.now } }
  const step = message.last ? noteShown(next, role, from, end, context) : ask(next, from, end)
  const events = merged.added === 0 ? [] : [{ kind: 'guard-log-taken', peer: from, entries: merged.added } as const]
  step.write.unshift(...merged.writes)
  step.send.unshift(...merged.sends)
  step.events.unshift(...merged.events, ...events)
  return step
}

/** FL3: a chunk of a log that is not shown yet is on its way. */
export function awaitLog(state: GuardState, from: NodeId, { now }: GuardContext): GuardStep {
  const { role } = state
  if (role.kind !== 'returning' || role.shown.has(from)) return unchanged(state)
  return stepOf({ ...state, role: { ...role, since: now } })
}

export function losePeer(state: GuardState, peer: NodeId, dead: boolean, context: GuardContext): GuardStep {
  const { role } = state
  if (role.kind !== 'returning') return unchanged(state)
  const known = role.shown.get(peer)
  const shown = known === undefined ? role.shown : new Map(role.shown).set(peer, { ...known, linked: false })
  return goOn(state, { ...role, shown, dead: dead ? new Set(role.dead).add(peer) : role.dead }, context)
}

/** This log has every act that the other clusters have seen, so nodes that do not show theirs may be removed from the sync set (RG4). */
export function allowRemoval(state: GuardState, context: GuardContext): GuardStep {
  const { role } = state
  return role.kind === 'returning' ? goOn(state, { ...role, mayRemove: true }, context) : unchanged(state)
}

/** RG4: the sync set that the registry shows at a higher version replaces the known one. Its logs count. */
export function learnRequired(
  state: GuardState,
  shown: Omit<RequiredSet, 'pending'>,
  context: GuardContext,
): GuardStep {
  const { role, policy } = state
  if (role.kind !== 'returning' || !sameToken(shown.token, state.token)) return unchanged(state)
  if (shown.version <= role.required.version || !shown.syncSet.includes(policy.self)) return unchanged(state)
  const required: RequiredSet = { token: state.token, version: shown.version, syncSet: shown.syncSet, pending: [] }
  const step = goOn(state, { ...role, required, askedAt: null }, context, [{ kind: 'required', required }])
  step.events.unshift({ kind: 'guard-sync-set', syncSet: shown.syncSet, version: shown.version })
  return step
}

/** RG4: a peer has passed on a sync set. The logs of its nodes count too. */
export function countRecorded(
  state: GuardState,
  recorded: Omit<RequiredSet, 'pending'>,
  context: GuardContext,
): GuardStep {
  const { role, policy } = state
  if (role.kind !== 'returning') return unchanged(state)
  const required = withRecorded(policy.self, role.required, recorded)
  if (required === null) return unchanged(state)
  return goOn(state, { ...role, required }, context, [{ kind: 'required', required }])
}

/** Called by the timer, and with `askAgain` when the arbiter can be reached again. */
export function waitOn(state: GuardState, context: GuardContext, askAgain: boolean): GuardStep {
  const { role } = state
  if (role.kind !== 'returning') return unchanged(state)
  return goOn(state, askAgain ? { ...role, askedAt: null } : role, context)
}

function noteShown(
  state: GuardState,
  role: ReturningRole,
  from: NodeId,
  end: LogPosition | null,
  context: GuardContext,
): MutableGuardStep {
  const log: ShownLog = { end, linked: true }
  const dead = new Set(role.dead)
  dead.delete(from)
  return goOn(state, { ...role, dead, shown: new Map(role.shown).set(from, log) }, context)
}

function ask(state: GuardState, from: NodeId, after: LogPosition): MutableGuardStep {
  const { index, hash } = after
  const message = { t: 'showLog', token: state.token, after: { index, hash } } as const
  return stepOf(state, { send: [{ kind: 'peer', to: from, message }] })
}

function lost(state: GuardState, from: NodeId, why: string): GuardStep {
  return stepOf(state, { send: [{ kind: 'logLost', why: `the log of ${from} cannot be taken over: ${why}` }] })
}

/** Asks for a sync set without the nodes that stay away, once that is allowed. */
function goOn(
  state: GuardState,
  role: ReturningRole,
  { now }: GuardContext,
  write: readonly GuardWrite[] = [],
): MutableGuardStep {
  const { self, suspectAfter } = state.policy
  const late = now - role.since >= suspectAfter
  const away = awaited(self, role).filter((node) => late || role.dead.has(node))
  const timers = [{ name: 'guard', after: Math.max(50, suspectAfter / 4) as Ms }] as const
  const waits = role.askedAt !== null && now - role.askedAt < ASK_AGAIN_MS
  if (!role.mayRemove || away.length === 0 || waits) {
    return stepOf({ ...state, role }, { write, timers })
  }
  const { syncSet, pending, version } = role.required
  // A pending addition may be recorded already, and only a higher version shows that. So it is requested again.
  const wanted = pending.length > 0 ? [...syncSet, ...pending] : syncSet.filter((node) => !away.includes(node))
  const send = [{ kind: 'reshape', token: state.token, syncSet: wanted, version }] as const
  const events = away.map((peer) => ({ kind: 'guard-suspect', peer, why: 'it has not shown its log' }) as const)
  return stepOf({ ...state, role: { ...role, askedAt: now as Instant } }, { write, send, timers, events })
}

function endsUnderLowerToken({ tail }: Attach, { last }: GuardState): boolean {
  const end = tail.at(-1)
  return end !== undefined && compareTokens(end.token, last.token) < 0
}

function endsLater({ base, tail }: Attach, { last }: GuardState): boolean {
  const end = tail.at(-1)
  if (end === undefined) return base.index > last.index
  return (compareTokens(end.token, last.token) || end.last.index - last.index) > 0
}

function endOf({ after, entries }: LogShown): LogPosition {
  const last = entries.at(-1)
  return last === undefined ? after : { index: last.index, hash: last.hash }
}

function isChain({ after, entries }: LogShown): boolean {
  let end = after
  for (const { index, hash, previous } of entries) {
    if (index !== end.index + 1 || previous !== end.hash) return false
    end = { index: index as LogIndex, hash }
  }
  return true
}
