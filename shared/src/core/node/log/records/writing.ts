/** WL1 to WL3, WL5: the master answers the reads and appends of its engine. Each writes an entry, and is answered when that is held (GU2). */

import type { LogIndex } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { Written } from '../../../../formats/log/entry-content.ts'
import { holdsBarrier } from '../../../mastership/guard/held.ts'
import type { CurrentStep } from '../../current-step.ts'
import type { NodeInput } from '../../io.ts'
import { isLeading, type NodeState } from '../../state.ts'
import { writeEntry } from '../run-guard.ts'
import { changeRecords, wholeHead } from './series.ts'
import type { Draft, RecordsRefusal } from './types.ts'

export const NO_BYTES = new Uint8Array(0)

/** Why this node gives out no log now; null if it does. */
export function whyUnreadable(state: NodeState): RecordsRefusal | null {
  if (!isLeading(state)) return 'not-master'
  // RG6: the log of a recovering master may lack records that were acknowledged.
  return state.recovery === null ? null : 'lost'
}

/**
 * WL2: a read writes an empty entry. When that is held, this node was still master after the request, and every append that any program was
 * ever told of lies before it. The earlier writer is fenced at once, so none of its appends can follow that entry.
 */
export function readRecords(step: CurrentStep, { request, writer }: Extract<NodeInput, { kind: 'readRecords' }>): void {
  const why = whyUnreadable(step.state)
  if (why !== null) {
    refuse(step, request, why)
    return
  }
  const { waitingRead } = step.state.log.records
  if (waitingRead !== null) refuse(step, waitingRead, 'fenced')
  changeRecords(step, { writer, draft: null, waitingRead: request })
}

/**
 * WL4: a read counts as the latest write, so that an append which it has excluded cannot return in a recovery. That must wait for the barrier: only then is
 * it certain that this log has every held record, and a stale log must not look newer than a complete one.
 */
export function writeRead(step: CurrentStep): void {
  const { waitingRead } = step.state.log.records
  if (waitingRead === null || !holdsBarrier(step.state.guard)) return
  changeRecords(step, { waitingRead: null })
  writeRecords(step, wholeHead(step.state), NO_BYTES, writtenNow(step.state), waitingRead)
}

function writtenNow({ guard }: NodeState): Written {
  return { ...guard.token, index: (guard.last.index + 1) as LogIndex }
}

export function appendRecords(step: CurrentStep, input: Extract<NodeInput, { kind: 'appendRecords' }>): void {
  const { request, writer, part, bytes } = input
  const { records } = step.state.log
  const why = whyUnreadable(step.state) ?? (writer === records.writer && records.waitingRead === null ? null : 'fenced')
  if (why !== null) {
    refuse(step, request, why)
    return
  }
  const written = writtenNow(step.state)
  if (part === 'append') {
    if ((records.head?.total ?? 0) + bytes.length > LIMITS.recordLogBytes) refuse(step, request, 'full')
    else writeRecords(step, records.head, bytes, written, request)
    return
  }
  // A checkpoint makes a running copy needless.
  const begun = records.draft?.copiesFrom === undefined ? records.draft : null
  const draft = writeRecords(step, begun, bytes, part === 'piece' ? null : written, request)
  changeRecords(step, { draft: part === 'piece' ? draft : null })
}

/**
 * Continues a series, or begins one.
 * @param written null for a draft
 * @param request is answered when the entry is held
 */
export function writeRecords(
  step: CurrentStep,
  onto: Draft | null,
  bytes: Uint8Array,
  written: Written | null,
  request?: number,
): Draft {
  const {
    guard,
    log: { records },
  } = step.state
  const { head } = records
  const index = (guard.last.index + 1) as LogIndex
  const [series, total] = [onto?.series ?? index, (onto?.total ?? 0) + bytes.length]
  // A series replaces the earlier ones only when it is held: until then, a successor may truncate it.
  const isHeld = head !== null && head.since <= guard.knownHeld
  const keeps = (isHeld ? head.series : Math.min(records.keeps, series)) as LogIndex
  writeEntry(
    step,
    { kind: 'records', series, written, total, previous: head?.index ?? (0 as LogIndex), keeps, bytes },
    request === undefined ? null : { kind: 'records', request, series, total },
  )
  return { series, total }
}

function refuse(step: CurrentStep, request: number, why: RecordsRefusal): void {
  step.send.push({ kind: 'recordsRefused', request, why })
}
