/** The guard of a follower: it stores the master's entries and acknowledges them. */
import { compareTokens, formatToken, type LogIndex, type Ms, type NodeId, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { reject, stepOf, unchanged } from '../../../base/step.ts'
import type { Append, Attach, Behind, LogBase, ShowLog } from '../../../formats/log/types.ts'
import { compactTo, isHere, positionAt } from './log.ts'
import type { GuardContext, GuardStep, MutableGuardStep } from './machine-types.ts'
import { mergeEntries } from './merge.ts'
import type { GuardState } from './state.ts'

/**
 * Attaches to the master, and repeats this until the master answers: the message may have arrived before the master led, or been lost with
 * a link.
 */
export function seekMaster(state: GuardState, context: GuardContext, tail = state.spans): MutableGuardStep {
  const { role, policy } = state
  if (role.kind !== 'following' || role.attached || role.master === null || role.master === policy.self) {
    return stepOf(state)
  }
  const attach: Attach = {
    t: 'attach',
    token: state.token,
    base: { index: state.base.index, hash: state.base.hash },
    tail,
    height: context.tip,
  }
  const again = { name: 'guard', after: (policy.suspectAfter / 2) as Ms } as const
  return stepOf(state, { send: [{ kind: 'peer', to: role.master, message: attach }], timers: [again] })
}

/** FL2: the master's answer to an attach is on its way. Another attach would bring the same entries again. */
export function awaitEntries(state: GuardState, from: NodeId): GuardStep {
  const { role, policy } = state
  if (role.kind !== 'following' || role.attached || role.master !== from) return unchanged(state)
  return stepOf(state, { timers: [{ name: 'guard', after: policy.suspectAfter }] })
}

/** Attaches again, because this log does not fit the master's entries, or has changed. */
function attachAnew(state: GuardState, context: GuardContext, tail = state.spans): MutableGuardStep {
  if (state.role.kind !== 'following') return stepOf(state)
  return seekMaster({ ...state, role: { ...state.role, attached: false } }, context, tail)
}

/**
 * GU1, GU3: takes the entries that continue this log. Where they differ from this log, the master's entries replace its tail, but never
 * below what is known to be held.
 */
export function receiveAppend(state: GuardState, from: NodeId, message: Append, context: GuardContext): GuardStep {
  const order = compareTokens(message.token, state.token)
  if (order < 0) {
    return unchanged(state, {
      code: 'LOWER_TOKEN',
      why: `entries under token ${formatToken(message.token)}, but ${formatToken(state.token)} is promised`,
    })
  }
  if (order > 0 || state.role.kind !== 'following' || state.role.master !== from) {
    return unchanged(state, {
      code: 'PEER_UNEXPECTED',
      why: `${from} is not this node's master at token ${formatToken(message.token)}`,
    })
  }
  const position = positionAt(state, context.log, message.after.index)
  if (position === null || position.hash !== message.after.hash) {
    // GU3: across a recovering grant the logs may differ below this log's base. Then this node shows only its base, and continues from the
    // master's.
    const parted = state.role.across && message.after.index < state.base.index
    const step = attachAnew(state, context, parted ? [] : state.spans)
    const why = `entries after ${message.after.index} do not continue a log that ends at ${state.last.index}`
    reject(step, { code: 'PEER_UNEXPECTED', why })
    return step
  }

  const merged = mergeEntries(state, message.entries, context)
  if (!merged.ok) return refuseCut(state, from, merged.after)
  const { ends } = merged
  // Acknowledges only what this message has compared. The master may still truncate entries above that.
  const { index, hash } = message.entries.at(-1) ?? message.after
  const ack = { t: 'appendAck', token: state.token, durable: { index, hash } } as const
  const knownHeld = Math.max(state.knownHeld, Math.min(message.held, index)) as LogIndex
  return stepOf(
    { ...state, ...ends, knownHeld, role: { kind: 'following', master: from, attached: true, across: false } },
    {
      write: merged.writes,
      send: [...merged.sends, { kind: 'peer', to: from, message: ack }],
      events: merged.events,
    },
  )
}

/**
 * GU3: the master would cut this log below an entry that is known to be held. A held entry may have left the cluster as a vote, and an
 * honest master has all of them, so this master runs from a stale disk. This log may be the last copy. If it were cut, the master could hold
 * and release a vote that contradicts the lost one.
 *
 * So this node keeps its log, and acknowledges nothing more to that process. If it is in the sync set, the master can hold nothing, and
 * stalls. That ends with the next process of the master, which reads this log first (RG2), or when the registry has recorded that the
 * master goes on without this node (`excuse`).
 */
function refuseCut(state: GuardState, from: NodeId, after: LogIndex): GuardStep {
  const { role, knownHeld } = state
  if (role.kind !== 'following') return unchanged(state)
  const why = `the master would cut this log after index ${after}, but index ${knownHeld} is held`
  return stepOf(
    { ...state, role: { ...role, attached: false, contradicted: true } },
    {
      events: role.contradicted ? [] : [{ kind: 'guard-cut-refused', peer: from, after, held: knownHeld }],
      rejected: { code: 'NOT_HELD', why },
    },
  )
}

/** GU3: the registry has recorded that the master may go on without this node. So this node may follow it and cut its log. */
export function excuse(state: GuardState, context: GuardContext): GuardStep {
  const { role } = state
  if (role.kind !== 'following' || role.contradicted !== true) return unchanged(state)
  const next = { kind: 'following', master: role.master, attached: false, across: true } as const
  return seekMaster({ ...state, knownHeld: state.base.index, role: next }, context)
}

/** RG2: a returning master asks for the part of this log that its own lacks. */
export function showLog(state: GuardState, from: NodeId, { token, after }: ShowLog, context: GuardContext): GuardStep {
  const { role } = state
  if (role.kind !== 'following' || role.master !== from || !sameToken(token, state.token)) {
    return unchanged(state, { code: 'PEER_UNEXPECTED', why: `${from} asks for this log and is not this node's master` })
  }
  // This log does not have that position, for example after a compaction. This node attaches again soon, and then says where its log
  // begins.
  if (!isHere(state, context.log, after)) return unchanged(state)
  const upTo = Math.min(state.last.index, after.index + LIMITS.appendEntries) as LogIndex
  const first = (after.index + 1) as LogIndex
  const entries = upTo < first ? [] : context.log.entries(first, upTo, LIMITS.appendBytes)
  const last = (entries.at(-1)?.index ?? after.index) === state.last.index
  const message = { t: 'logShown', token, after, entries, last } as const
  return stepOf(state, { send: [{ kind: 'peer', to: from, message }] })
}

/** GU5: the master found no common position at or above its base. This node fetches the blocks up to there, then continues from that base. */
export function receiveBehind(state: GuardState, from: NodeId, message: Behind, context: GuardContext): GuardStep {
  if (!sameToken(message.token, state.token) || state.role.kind !== 'following' || state.role.master !== from) {
    return unchanged(state, { code: 'PEER_UNEXPECTED', why: `${from} is not this node's master` })
  }
  const { base, height } = message
  if (isHere(state, context.log, base)) return continueFrom(state, base, context)
  return stepOf(state, {
    send: [{ kind: 'catchUp', base, height: height as never, master: from }],
    events: [{ kind: 'guard-needs-blocks', peer: from, last: base.index }],
  })
}

/**
 * Continues this log from the master's base, since this node has executed all blocks below it. Entries above the base are dropped only if
 * this log does not have the base: on a standby they may be all that is left of a held entry.
 */
export function rebase(state: GuardState, base: LogBase, context: GuardContext): GuardStep {
  const { role } = state
  if (role.kind !== 'following' || role.master === null) return unchanged(state)
  // A master's base only rises. Across a recovering grant the master has another log, whose base may be lower.
  if (base.index < state.base.index && !role.across) return unchanged(state)
  if (isHere(state, context.log, base)) return continueFrom(state, base, context)
  const forgets = role.across && state.knownHeld === state.base.index
  if (state.knownHeld >= base.index && !forgets) return refuseCut(state, role.master, 0 as LogIndex)
  const next: GuardState = { ...state, base, last: base, spans: [], knownHeld: base.index }
  const step = attachAnew(next, context)
  step.write.push({ kind: 'resetLog', base })
  // The whole old log is gone, also below the new base.
  step.send.unshift({ kind: 'truncated', after: 0 as LogIndex })
  return step
}

/** This log has the master's base. Drops only the entries below it, and attaches again with that base. */
function continueFrom(state: GuardState, base: LogBase, context: GuardContext): MutableGuardStep {
  const knownHeld = Math.max(state.knownHeld, base.index) as LogIndex
  const step = attachAnew({ ...state, ...compactTo(state, base), knownHeld }, context)
  if (base.index !== state.base.index) step.write.push({ kind: 'compact', base })
  return step
}
