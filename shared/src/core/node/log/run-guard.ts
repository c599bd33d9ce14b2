/** Runs the guard: writes records, and releases acts when their records are held. */
import { unreachable } from '../../../assert.ts'
import { decodeRecord, encodeRecord } from '../../../codec/record.ts'
import { type LogIndex, type NodeId, sameToken } from '../../../ids.ts'
import { guardStep } from '../../guard/machine.ts'
import type { GuardInput, GuardSend } from '../../guard/machine-types.ts'
import type { LogRecord } from '../../guard/records.ts'
import { acknowledgeEpoch } from '../recovery/epoch-ack.ts'
import { legacyHeld, recoveryHolds } from '../recovery/recovery.ts'
import { isLeading, type Release } from '../state.ts'
import { reject, type Turn } from '../turn.ts'
import { additionIn, describeAddition, isAwaited, isNamed, type SyncSetRequest } from './additions.ts'
import { noteRemovals } from './back-off.ts'
import { catchUpToBase } from './fetch-blocks.ts'
import { forgetAfter, interpret } from './interpret.ts'
import { markResync, mayAttach } from './resync.ts'

/** Runs the guard and whatever follows from it in this turn. */
export function runGuard(turn: Turn, input: GuardInput): void {
  const { now, hash, log } = turn.context
  const before = turn.state.guard
  const step = guardStep(before, input, { now, hash, log, tip: turn.state.chain.tip.height })
  turn.state = { ...turn.state, guard: step.state, current: turn.state.current || step.state.role.kind === 'leading' }
  noteRemovals(turn, before)
  reject(turn, step.rejected)
  turn.write.push(...step.write)
  for (const write of step.write)
    if (write.kind === 'required') turn.state = { ...turn.state, required: write.required }
  for (const send of step.stream ?? []) if (send.kind === 'peer') turn.stream.push(send)
  turn.timers.push(...step.timers)
  turn.events.push(...step.events)
  for (const send of step.send) route(turn, send)
  sendRequest(turn)
}

/** Writes a record into the log of this cluster; `release` leaves when the record is held (GU2). Does nothing if this node does not lead. */
export function writeRecord(turn: Turn, record: LogRecord, release: Release['what'] | null): void {
  if (!isLeading(turn.state)) return
  const index = (turn.state.guard.last.index + 1) as LogIndex
  if (release !== null) turn.state = { ...turn.state, releases: [...turn.state.releases, { index, what: release }] }
  interpret(turn, index, record, 'own')
  runGuard(turn, { kind: 'append', entryKind: record.kind, body: encodeRecord(record) })
}

function route(turn: Turn, send: GuardSend): void {
  switch (send.kind) {
    case 'peer':
      // EL6: this node may not be allowed to attach yet. The guard repeats the attach until the master answers.
      if (send.message.t !== 'attach' || mayAttach(turn.state)) turn.send.push(send)
      return
    case 'reshape':
      askForSyncSet(turn, send)
      return
    case 'logLost':
      markResync(turn, send.why)
      return
    case 'released':
      releaseUpTo(turn, send.upTo)
      return
    case 'appended':
      // A master interprets its own records as it writes them.
      if (isLeading(turn.state)) return
      for (const entry of send.entries) {
        const record = decodeRecord(entry.kind, entry.body)
        if (record.ok) interpret(turn, entry.index, record.value, 'master')
        else reject(turn, { code: record.code, why: `log entry ${entry.index}: ${record.why}` })
      }
      return
    case 'truncated':
      forgetAfter(turn, send.after)
      return
    case 'catchUp':
      if (catchUpToBase(turn, send.height, send.base, send.master as NodeId)) {
        runGuard(turn, { kind: 'rebase', base: send.base })
      }
      return
    default:
      unreachable(send)
  }
}

/** RG4: an addition is named in the log first. */
function askForSyncSet(turn: Turn, request: SyncSetRequest): void {
  turn.state = { ...turn.state, request }
  const addition = additionIn(turn.state.guard, request)
  if (addition === null || isNamed(addition, turn.state.addition)) return
  writeRecord(turn, { kind: 'barrier', process: describeAddition(addition) }, null)
}

/** Sends the request for a sync set when the nodes that answer have the entry that names the addition. */
function sendRequest(turn: Turn): void {
  const { request, addition, guard } = turn.state
  if (request === null) return
  const { role } = guard
  const required = role.kind === 'leading' || role.kind === 'returning' ? role.required : null
  // While the request waited, the registry may have shown a higher version. Its nodes are no longer required then.
  const isCurrent = sameToken(request.token, guard.token) && request.version === required?.version
  if (isCurrent && additionIn(guard, request) !== null && addition !== null && isAwaited(guard, addition.index)) return
  turn.state = { ...turn.state, request: null }
  if (isCurrent) turn.send.push(request)
}

/** GU2: the only place where acts are released. */
function releaseUpTo(turn: Turn, upTo: LogIndex): void {
  const { releases } = turn.state
  let count = 0
  for (const release of releases) {
    if (release.index > upTo) break
    count += 1
  }
  if (count === 0) return
  turn.state = { ...turn.state, releases: releases.slice(count) }
  for (const { what } of releases.slice(0, count)) leave(turn, what)
}

function leave(turn: Turn, what: Release['what']): void {
  const { token } = turn.state.guard
  switch (what.kind) {
    case 'act':
      turn.send.push({ kind: 'sign', token, act: what.act })
      return
    case 'height':
      turn.send.push({ kind: 'heldHeight', height: what.height })
      recoveryHolds(turn, what.height)
      return
    case 'token':
      turn.state = { ...turn.state, heldTokens: new Map(turn.state.heldTokens).set(what.cluster, what.token) }
      acknowledgeEpoch(turn, what.cluster)
      return
    case 'legacy':
      legacyHeld(turn, what.from)
      return
    case 'signature':
      turn.send.push({ kind: 'signature', token, request: what.request, date: what.date })
      return
    default:
      unreachable(what)
  }
}
