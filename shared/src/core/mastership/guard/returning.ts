/**
 * RG2: the guard of a returning master. It may run from a stale disk, so it reads the log of every other node of its required set before it
 * leads. They may have more for two reasons: entries reach them before this node's fsync, and a stale disk lacks held entries.
 *
 * This log only grows here. Of two logs that differ, nothing on a disk tells which one was held, so the other one counts as not shown.
 */
import { compareTokens, formatToken, type LogIndex, type NodeId, sameToken } from '../../../base/ids.ts'
import { stepOf, unchanged } from '../../../base/step.ts'
import type { Attach, LogPosition, LogShown, RequiredSet } from '../../../formats/log/types.ts'
import { requiredNodes } from './held.ts'
import { isHere } from './log.ts'
import type { GuardContext, GuardStep, MutableGuardStep } from './machine-types.ts'
import { mergeEntries } from './merge.ts'
import type { GuardState, ReturningRole } from './state.ts'
import { storing } from './sync-set.ts'

export function startReturning(state: GuardState, required: RequiredSet, { now }: GuardContext): GuardStep {
  const role: ReturningRole = { kind: 'returning', required, shown: new Map(), since: now }
  return stepOf({ ...state, token: required.token, role }, { write: storing(required) })
}

/** The nodes whose logs a returning master has yet to read. */
export function awaited({ policy, role }: GuardState): readonly NodeId[] {
  if (role.kind !== 'returning') return []
  return requiredNodes(policy.self, role.required).filter((node) => !role.shown.has(node))
}

/**
 * If the whole required set has stale disks, another node may have the only copy of a held entry. Its log is read last: it may also continue this
 * one with entries that were never held, and a required log that differs from those would then count as not shown.
 */
function mayShow(state: GuardState, { required }: ReturningRole, node: NodeId): boolean {
  return requiredNodes(state.policy.self, required).includes(node) || awaited(state).length === 0
}

/** A follower says where its log ends. */
export function hearLog(state: GuardState, from: NodeId, attach: Attach, context: GuardContext): GuardStep {
  const { role, base, last } = state
  if (role.kind !== 'returning' || !mayShow(state, role, from)) return unchanged(state)
  if (!sameToken(attach.token, state.token)) {
    const why = `${from} attaches at token ${formatToken(attach.token)}, this node holds ${formatToken(state.token)}`
    return unchanged(state, { code: 'PEER_UNEXPECTED', why })
  }
  const span = attach.tail.at(-1)
  const end = span?.last ?? attach.base
  if (isHere(state, context.log, end)) return noteShown(state, role, from, end)
  // What is compacted here was held, so an older log adds nothing. But a recovery may have begun a newer log at a lower index.
  const isOlder = end.index < base.index && (span === undefined || compareTokens(span.token, base.token) <= 0)
  if (isOlder) return noteShown(state, role, from, null)
  const isOvertaken = attach.base.index > last.index && span !== undefined && compareTokens(span.token, last.token) >= 0
  if (isOvertaken && awaited(state).length === 0)
    return stepOf({ ...state, role: { ...role, overtakenBy: { node: from, base: attach.base.index } } })
  // The follower answers only if its log has this position.
  return end.index > last.index ? ask(state, from, last) : unchanged(state)
}

/** Takes over a chunk of a log that continues this one. */
export function takeLog(state: GuardState, from: NodeId, message: LogShown, context: GuardContext): GuardStep {
  const { role } = state
  const isAsked = sameToken(message.token, state.token) && isHere(state, context.log, message.after)
  if (role.kind !== 'returning' || !isAsked || role.shown.has(from) || !mayShow(state, role, from)) {
    return unchanged(state, { code: 'PEER_UNEXPECTED', why: `${from} shows a log that was not asked for` })
  }
  if (!isChain(message)) return unchanged(state, { code: 'PEER_MALFORMED', why: `the log of ${from} has a gap` })
  // Another node may have shown a part of these entries meanwhile, or different ones.
  const merged = mergeEntries(state, message.entries, context)
  if (!merged.ok || merged.writes.some(({ kind }) => kind === 'truncate')) return unchanged(state)
  const end = endOf(message)
  const reading: ReturningRole = { ...role, since: context.now }
  const next: GuardState = { ...state, ...merged.ends, role: reading }
  const step = message.last ? noteShown(next, reading, from, end) : ask(next, from, end)
  step.write.push(...merged.writes)
  step.send.unshift(...merged.sends)
  if (merged.added > 0) step.events.push({ kind: 'guard-log-taken', peer: from, entries: merged.added })
  return step
}

/** FL3: a chunk of a log that is awaited is on its way. */
export function awaitLog(state: GuardState, from: NodeId, { now }: GuardContext): GuardStep {
  const { role } = state
  if (role.kind !== 'returning' || !awaited(state).includes(from)) return unchanged(state)
  return stepOf({ ...state, role: { ...role, since: now } })
}

/** The log of that node stays read, but the node must attach again before it follows. */
export function losePeer(state: GuardState, peer: NodeId): GuardStep {
  const { role } = state
  if (role.kind !== 'returning' || !role.shown.has(peer)) return unchanged(state)
  return noteShown(state, role, peer, null)
}

function noteShown(state: GuardState, role: ReturningRole, from: NodeId, end: LogPosition | null): MutableGuardStep {
  return stepOf({ ...state, role: { ...role, shown: new Map(role.shown).set(from, end) } })
}

function ask(state: GuardState, from: NodeId, { index, hash }: LogPosition): MutableGuardStep {
  const message = { t: 'showLog', token: state.token, after: { index, hash } } as const
  return stepOf(state, { send: [{ kind: 'peer', to: from, message }] })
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
