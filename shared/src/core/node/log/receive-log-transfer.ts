/** RC3, the receiver of a log transfer: a recovering master reads the logs of the last clean sync set. */

import { type Hash, type NodeId, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { reject } from '../../../base/step.ts'
import { decodeContent } from '../../../formats/log/content-codec.ts'
import type { EntryContent } from '../../../formats/log/entry-content.ts'
import type { LogTransfer } from '../../../formats/peer-messages.ts'
import type { LastClean } from '../../../formats/registry-view.ts'
import { decodeBlock } from '../../chain/codec/block.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { NO_FACTS } from '../facts.ts'
import { noteHeight } from '../peers/peer-heights.ts'
import { bindingActs, covers, described, endMarks, isWhole, logsRead, provesStale } from '../recovery/binding-acts.ts'
import { hasWitnesses, lastClean, marked, mayFallBack, missingLogs } from '../recovery/ending.ts'
import { NO_REACH, reachAfter } from '../recovery/reach.ts'
import { expectTransfer, noteStaleLog, releaseSender, restartTransfers } from '../recovery/recovery.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import { keepBody, learnToken, lowersHeight } from './interpret.ts'
import { logBody, logDecided } from './log-entries.ts'
import { adoptCopy, copyRecords, NOTHING_COPIED } from './records/copying.ts'
import { writeEntry } from './run-guard.ts'
import type { IncomingTransfer } from './types.ts'

export function receiveTransfer(step: CurrentStep, from: NodeId, message: LogTransfer): void {
  const { guard, recovery } = step.state
  // The sender repeats its offer until this node leads.
  if (!isLeading(step.state) || !sameToken(message.token, guard.token)) {
    reject(step, { code: 'NOT_MASTER', why: `${from} sent its log to a node that does not hold its token` })
    return
  }
  if (recovery === null) {
    releaseSender(step, from)
    return
  }
  const clean = lastClean(step.state)
  // The registry has not yet said whose logs count. The sender repeats its offer until then.
  if (clean === null) return
  const read = logsRead(step.state, clean).find((mark) => mark.from === from)
  if (read !== undefined && isWhole(message, clean)) {
    const isHeld = guard.role.kind === 'leading' && guard.role.held >= read.index
    if (isHeld || isOnlyDisk(step.state)) releaseSender(step, from)
    return
  }
  // The sender has compacted its acts up to its tip. This master must execute up to there first, since it votes only above that.
  if (tipHeight(step.state) < message.height) {
    noteHeight(step, from, message.height)
    return
  }
  receiveChunk(step, from, message, clean)
}

/** If the log of this master counts, it is the first one read. */
export function readOwnLog(step: CurrentStep): void {
  const { recovery, config } = step.state
  if (recovery === null) return
  const clean = lastClean(step.state)
  if (clean === null || logsRead(step.state, clean).length > 0) return
  const { node } = config.election
  const { origin } = recovery
  if (!marked(clean).includes(node) || !isWhole(origin, clean) || isStale(clean, node, origin.length)) return
  if (clean.syncSet.includes(node) && provesStale(step.state, origin.reach)) noteStaleLog(step)
  else takeOver(step, node, bindingContents(step.state))
}

/** The arbiter has not found this log short, because its node had not reported yet, or has lost entries since. So it must not count as read. */
function isStale({ syncSet, lengths = [] }: LastClean, node: NodeId, length: number): boolean {
  return syncSet.includes(node) && lengths.some((known) => known.node === node && length < known.length)
}

function receiveChunk(step: CurrentStep, from: NodeId, message: LogTransfer, clean: LastClean): void {
  const { recovery } = step.state
  if (recovery === null) return
  const before: IncomingTransfer | undefined = message.first
    ? { end: message.after, contents: [], records: NOTHING_COPIED, reach: message.after.index === 0 ? NO_REACH : null }
    : recovery.incoming.get(from)
  if (before === undefined || before.end.hash !== message.after.hash) return
  const incoming = extended(step, before, message)
  if (incoming === null) {
    expectTransfer(step, from, null)
    reject(step, { code: 'PEER_MALFORMED', why: `the log of ${from} cannot be taken over` })
    return
  }
  expectTransfer(step, from, message.last ? null : incoming)
  if (!message.last) {
    sendTo(step, from, { t: 'legacyAck', token: message.token, index: incoming.end.index, done: false })
    return
  }
  // Compaction may now remove the drafts of other senders.
  if (adoptCopy(step, incoming.records)) restartTransfers(step)
  const counts = marked(clean).includes(from) && isWhole(message, clean)
  const isBehind = clean.syncSet.includes(from) && provesStale(step.state, incoming.reach?.height ?? Infinity)
  const isShort = counts && (isBehind || isStale(clean, from, incoming.end.index))
  if (isShort && !hasWitnesses(step.state)) noteStaleLog(step)
  if (counts && !isShort) {
    if (readLog(step, from, incoming.contents, clean)) return
    if (outranks(step.state, from, message, clean)) takeOver(step, from, incoming.contents, { replaces: true })
    else releaseSender(step, from)
    return
  }
  if (message.lastToken.epoch > 0) readMarked(step, incoming, clean)
  salvage(step, from, incoming.contents)
}

/** A log that has changed in this recovery no longer counts itself. But it has the acts of each log that an earlier master has marked in it as read. */
function readMarked(step: CurrentStep, { marks = [], contents, reach: end }: IncomingTransfer, clean: LastClean): void {
  for (const { from, height, reach } of endMarks(marks, clean)) {
    // That master has taken only the acts above its own tip.
    if (height > tipHeight(step.state)) continue
    if (clean.syncSet.includes(from) && provesStale(step.state, reach, end?.decided)) continue
    const binding = bindingContents(step.state)
    const agrees = covers(step.state, contents, binding) || covers(step.state, binding, contents)
    if (agrees && missingLogs(step.state).includes(from)) readLog(step, from, contents, clean)
  }
}

/** Null when the entries do not continue the log, or are too many or unreadable. */
function extended(step: CurrentStep, before: IncomingTransfer, { entries }: LogTransfer): IncomingTransfer | null {
  let contents = [...before.contents]
  const marks = [...(before.marks ?? [])]
  let { end, records, reach } = before
  for (const entry of entries) {
    if (entry.index !== end.index + 1 || entry.previous !== end.hash) return null
    end = { index: entry.index, hash: entry.hash }
    const content = decodeContent(entry.kind, entry.body)
    if (!content.ok) return null
    // The sender took over a log in an earlier recovery, which replaced its acts.
    if (content.value.kind === 'legacy' && content.value.part === 'begin') contents = withoutActs(contents)
    reach = reachAfter(reach, content.value)
    if (content.value.kind === 'legacy')
      marks.push({ ...content.value, index: entry.index, token: entry.token, reach: reach!.height })
    if (isOfUse(step, content.value)) contents.push(content.value)
    if (content.value.kind === 'records') records = copyRecords(step, records, entry.index, content.value)
  }
  return contents.length <= LIMITS.transferEntries ? { end, contents, records, reach, marks } : null
}

function isOfUse(step: CurrentStep, content: EntryContent): boolean {
  const tip = tipHeight(step.state)
  switch (content.kind) {
    case 'vote':
    case 'proposal':
    case 'polka':
      return content.height > tip
    case 'body': {
      const block = decodeBlock(step.context.hash, content.block)
      return block.ok && block.value.header.height > tip
    }
    case 'decided': {
      const certificate = decodeCertificate(content.certificate)
      return certificate.ok && certificate.value.height > tip
    }
    case 'token':
      return true
    default:
      return false
  }
}

/**
 * A log has arrived whole. Of it and the logs that are read, the one that has the acts of the other binds. If each has an act that the other
 * lacks, nothing tells which was released. Then the new log counts as missing, and the result is false.
 */
function readLog(step: CurrentStep, from: NodeId, offered: readonly EntryContent[], clean: LastClean): boolean {
  const binding = bindingContents(step.state)
  const isFirst = logsRead(step.state, clean).length === 0
  const isAhead = covers(step.state, binding, offered) && !covers(step.state, offered, binding)
  if (isAhead && contradiction(step, binding) === null) takeOver(step, from, [...withoutActs(offered), ...binding])
  else if (isFirst || covers(step.state, offered, binding)) takeOver(step, from, offered)
  else return false
  return true
}

/**
 * Only a log of the sync set allows a fallback, so short logs must not keep it out by arriving first. It must end in the last clean epoch, or it may be an old
 * disk with acts that were never released. The other members still have to confirm that no released act is missing.
 */
function outranks(state: NodeState, from: NodeId, { lastToken }: LogTransfer, clean: LastClean): boolean {
  const isBelieved = (node: NodeId) => clean.syncSet.includes(node)
  const isFirst = isBelieved(from) && !logsRead(state, clean).some((mark) => isBelieved(mark.from))
  return isFirst && sameToken(lastToken, clean.token) && hasWitnesses(state) && mayFallBack(state)
}

/**
 * A log that cannot end the recovery is still cut, and may be the last copy of a released act: every log that counts may be lost or stale. So if
 * it continues the binding acts, they grow by its further acts. No end mark is written, so the log stays missing. Keeping an act that was never
 * released is safe, because the result is still the whole sequence of acts of one earlier master.
 */
function salvage(step: CurrentStep, from: NodeId, offered: readonly EntryContent[]): void {
  const binding = bindingContents(step.state)
  const isAhead = covers(step.state, offered, binding) && !covers(step.state, binding, offered)
  if (isAhead && contradiction(step, offered) === null) {
    const known = new Set(binding.map(placeOf))
    for (const content of offered) {
      const place = placeOf(content)
      if (isOfUse(step, content) && (place === null || !known.has(place))) takeEntry(step, content)
    }
  }
  releaseSender(step, from)
}

function placeOf(content: EntryContent): string | null {
  if (content.kind === 'polka') return `${content.height}/${content.round} polka`
  return content.kind === 'vote' || content.kind === 'proposal' ? described(content).place : null
}

function bindingContents(state: NodeState): readonly EntryContent[] {
  return bindingActs(state).map(({ content }) => content)
}

function withoutActs(contents: readonly EntryContent[]): EntryContent[] {
  return contents.filter(({ kind }) => kind !== 'vote' && kind !== 'proposal' && kind !== 'polka')
}

/** Writes everything in one step and thus in one commit. A copy that ends in between has no `end` entry and cannot end the recovery. */
function takeOver(step: CurrentStep, from: NodeId, contents: readonly EntryContent[], { replaces = false } = {}): void {
  const problem = contradiction(step, contents)
  if (problem !== null) {
    reject(step, { code: 'PEER_MALFORMED', why: `the log of ${from} cannot be taken over: ${problem}` })
    return
  }
  const mark = { kind: 'legacy', from, height: tipHeight(step.state) } as const
  // A beginning without an end makes the logs that were read missing again.
  if (replaces) writeEntry(step, { ...mark, part: 'begin' }, null)
  writeEntry(step, { ...mark, part: 'begin' }, null)
  // The tip may have risen since the first chunk.
  for (const content of contents) if (isOfUse(step, content)) takeEntry(step, content)
  writeEntry(step, { ...mark, part: 'end' }, { kind: 'legacy', from })
  const isOwn = from === step.state.config.election.node
  if (!isOwn) step.events.push({ kind: 'legacy-taken', from, records: contents.length })
  if (isOnlyDisk(step.state)) releaseSender(step, from)
}

/**
 * RG5: whether this master needs a second disk and is alone in its sync set. Then it holds nothing until a second node joins, and that can
 * only be the sender, which must first be allowed to follow. So the transferred log counts as held when it is on this disk, as it is when
 * this step's outputs leave.
 */
function isOnlyDisk({ guard: { role, policy } }: NodeState): boolean {
  if (role.kind !== 'leading' || policy.durability !== 'required') return false
  return role.required.syncSet.length === 1 && role.required.pending.length === 0
}

function takeEntry(step: CurrentStep, content: EntryContent): void {
  const { bodies, decided } = step.state.log
  if (content.kind === 'body') {
    const block = decodeBlock(step.context.hash, content.block)
    if (!block.ok) return
    if (!bodies.has(block.value.hash)) keepBody(step, { block: block.value, facts: NO_FACTS, logged: null })
    logBody(step, block.value.hash)
  } else if (content.kind === 'decided') {
    const certificate = decodeCertificate(content.certificate)
    const isNew = certificate.ok && !decided.has(certificate.value.height) && bodies.has(certificate.value.block)
    if (isNew) logDecided(step, certificate.value, false)
  } else if (content.kind === 'token') {
    learnToken(step, content.credential)
    // RC1: the cluster may have acknowledged the token with that height.
    if (lowersHeight(step.state.log, content)) writeEntry(step, content, null)
  } else writeEntry(step, content, null)
}

/** Finds faults that would stop this process later: two different acts for one place, or an act without its block (GU7). */
function contradiction(step: CurrentStep, contents: readonly EntryContent[]): string | null {
  const acts = new Map<string, string>()
  const bodies = new Set<Hash>(step.state.log.bodies.keys())
  for (const content of contents) {
    if (content.kind === 'body') {
      const block = decodeBlock(step.context.hash, content.block)
      if (block.ok) bodies.add(block.value.hash)
    }
    if (content.kind !== 'vote' && content.kind !== 'proposal') continue
    if (content.block !== null && !bodies.has(content.block))
      return `a vote or proposal names block ${content.block} without its body`
    const { place, value } = described(content)
    if ((acts.get(place) ?? value) !== value) return `two votes or proposals at ${place}`
    acts.set(place, value)
  }
  return null
}
