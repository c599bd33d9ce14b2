/** Runs the guard: writes entries, and releases acts when their entries are held. */

import { unreachable } from '../../../assert.ts'
import { decodeContent, encodeContent } from '../../../codec/entry-content.ts'
import { type LogIndex, type NodeId, sameToken } from '../../../ids.ts'
import type { EntryContent } from '../../guard/entry-content.ts'
import { guardStep } from '../../guard/machine.ts'
import type { GuardInput, GuardSend } from '../../guard/machine-types.ts'
import { reject } from '../../step.ts'
import type { CurrentStep } from '../current-step.ts'
import { acknowledgeEpoch } from '../recovery/epoch-ack.ts'
import { recoveryHolds, transferHeld } from '../recovery/recovery.ts'
import { isLeading, type Release } from '../state.ts'
import { additionIn, describeAddition, isAwaited, isNamed, type SyncSetRequest } from './additions.ts'
import { noteRemovals } from './back-off.ts'
import { catchUpToBase } from './fetch-blocks.ts'
import { forgetAfter, interpret } from './interpret.ts'
import { markResync, mayAttach } from './resync.ts'

/** Runs the guard and whatever follows from it in this step. Only `keep-standby.ts` lets it remove silent nodes (SP1). */
export function runGuard(step: CurrentStep, input: GuardInput, { removesSilent = false } = {}): void {
  const { now, hash, log } = step.context
  const before = step.state.guard
  const taken = guardStep(before, input, {
    now,
    hash,
    log,
    tip: step.state.chain.tip.height,
    keepsSilent: !removesSilent,
  })
  step.state = { ...step.state, guard: taken.state, current: step.state.current || taken.state.role.kind === 'leading' }
  noteRemovals(step, before)
  reject(step, taken.rejected)
  step.write.push(...taken.write)
  for (const write of taken.write)
    if (write.kind === 'required') step.state = { ...step.state, required: write.required }
  for (const send of taken.stream ?? []) if (send.kind === 'peer') step.stream.push(send)
  step.timers.push(...taken.timers)
  step.events.push(...taken.events)
  for (const send of taken.send) route(step, send)
  sendRequest(step)
}

/** Writes an entry into the log of this cluster; `release` leaves when the entry is held (GU2). Does nothing if this node does not lead. */
export function writeEntry(step: CurrentStep, content: EntryContent, release: Release['what'] | null): void {
  if (!isLeading(step.state)) return
  const index = (step.state.guard.last.index + 1) as LogIndex
  if (release !== null) step.state = { ...step.state, releases: [...step.state.releases, { index, what: release }] }
  interpret(step, index, content, 'own')
  runGuard(step, { kind: 'append', entryKind: content.kind, body: encodeContent(content) })
}

function route(step: CurrentStep, send: GuardSend): void {
  switch (send.kind) {
    case 'peer':
      // EL6: this node may not be allowed to attach yet. The guard repeats the attach until the master answers.
      if (send.message.t !== 'attach' || mayAttach(step.state)) step.send.push(send)
      return
    case 'reshape':
      askForSyncSet(step, send)
      return
    case 'logLost':
      markResync(step, send.why)
      return
    case 'released':
      releaseUpTo(step, send.upTo)
      return
    case 'appended':
      // A master interprets its own entries as it writes them.
      if (isLeading(step.state)) return
      for (const entry of send.entries) {
        const content = decodeContent(entry.kind, entry.body)
        if (content.ok) interpret(step, entry.index, content.value, 'master')
        else reject(step, { code: content.code, why: `log entry ${entry.index}: ${content.why}` })
      }
      return
    case 'truncated':
      forgetAfter(step, send.after)
      return
    case 'catchUp':
      if (catchUpToBase(step, send.height, send.base, send.master as NodeId)) {
        runGuard(step, { kind: 'rebase', base: send.base })
      }
      return
    default:
      unreachable(send)
  }
}

/** RG4: an addition is named in the log first. */
function askForSyncSet(step: CurrentStep, request: SyncSetRequest): void {
  step.state = { ...step.state, request }
  const addition = additionIn(step.state.guard, request)
  if (addition === null || isNamed(addition, step.state.addition)) return
  writeEntry(step, { kind: 'barrier', process: describeAddition(addition) }, null)
}

/** Sends the request for a sync set when the nodes that answer have the entry that names the addition. */
function sendRequest(step: CurrentStep): void {
  const { request, addition, guard } = step.state
  if (request === null) return
  const { role } = guard
  const required = role.kind === 'leading' || role.kind === 'returning' ? role.required : null
  // While the request waited, the registry may have shown a higher version. Its nodes are no longer required then.
  const isCurrent = sameToken(request.token, guard.token) && request.version === required?.version
  if (isCurrent && additionIn(guard, request) !== null && addition !== null && isAwaited(guard, addition.index)) return
  step.state = { ...step.state, request: null }
  if (isCurrent) step.send.push(request)
}

/** GU2: the only place where acts are released. */
function releaseUpTo(step: CurrentStep, upTo: LogIndex): void {
  const { releases } = step.state
  let count = 0
  for (const release of releases) {
    if (release.index > upTo) break
    count += 1
  }
  if (count === 0) return
  step.state = { ...step.state, releases: releases.slice(count) }
  for (const { what } of releases.slice(0, count)) leave(step, what)
}

function leave(step: CurrentStep, what: Release['what']): void {
  const { token } = step.state.guard
  switch (what.kind) {
    case 'act':
      step.send.push({ kind: 'sign', token, act: what.act })
      return
    case 'height':
      step.send.push({ kind: 'heldHeight', height: what.height })
      recoveryHolds(step, what.height)
      return
    case 'token':
      step.state = { ...step.state, heldTokens: new Map(step.state.heldTokens).set(what.cluster, what.token) }
      acknowledgeEpoch(step, what.cluster)
      return
    case 'legacy':
      transferHeld(step, what.from)
      return
    case 'signature':
      step.send.push({ kind: 'signature', token, request: what.request, date: what.date })
      return
    default:
      unreachable(what)
  }
}
