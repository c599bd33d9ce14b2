/** WL1: what the `records` entries of the log mean, on the master and on its followers. */

import { assert } from '../../../../base/assert.ts'
import type { LogIndex } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { decodeContent } from '../../../../formats/log/content-codec.ts'
import type { RecordsContent } from '../../../../formats/log/entry-content.ts'
import type { LogEntry } from '../../../../formats/log/types.ts'
import type { LogReader } from '../../../mastership/store.ts'
import { type CurrentStep, setLog } from '../../current-step.ts'
import type { NodeState } from '../../state.ts'
import type { Head, RecordsState } from './types.ts'

/** What a row costs beside its bytes. */
const ENTRY_BYTES = 256
/** The most that one read takes from the disk, unless a single entry is larger. */
export const PIECE_BYTES = 1_000_000

export function changeRecords(step: CurrentStep, parts: Partial<RecordsState>): void {
  setLog(step, { records: { ...step.state.log.records, ...parts } })
}

export function afterEntry(records: RecordsState, index: LogIndex, content: RecordsContent): RecordsState {
  const { series, written, total, previous, keeps, bytes } = content
  const since = records.head?.series === series ? records.head.since : index
  const head = written === null ? records.head : { series, written, total, previous, index, since }
  return { ...records, head, keeps, grown: records.grown + bytes.length + ENTRY_BYTES }
}

/** GU3: goes back to the newest entry that a truncation leaves. The truncated entries are still readable in this step. */
export function forgetRecords(step: CurrentStep, after: LogIndex): void {
  const {
    guard,
    log: { records },
  } = step.state
  if (records.head === null || records.head.index <= after) return
  let left: RecordsState = records
  while (left.head !== null && left.head.index > after) {
    const { previous } = left.head
    left = { ...records, head: null }
    if (previous <= guard.base.index || after <= guard.base.index) break
    const content = recordsIn(step.context.log.entries(previous, previous, 1)[0])
    assert(content !== null, `WL1: log entry ${previous} has no records`)
    left = afterEntry(left, previous, content)
  }
  changeRecords(step, { head: left.head, keeps: left.head === null ? 0 : left.keeps })
}

/** The head, if this log has its series from the first entry on. A node that still copies its master's log may have only the end of an earlier one. */
export function wholeHead({
  log: {
    records: { head },
  },
  guard,
}: NodeState): Head | null {
  return head !== null && head.series > guard.base.index ? head : null
}

/** The next bytes of a series, from the entry `from` on and at most up to `upTo`, and the entry at which to go on. None of them may be compacted. */
export function readSeries(
  log: LogReader,
  series: LogIndex,
  from: LogIndex,
  upTo: LogIndex,
): { readonly pieces: readonly Uint8Array[]; readonly next: LogIndex } {
  const entries = log.entries(from, Math.min(upTo, from + 4 * LIMITS.appendEntries) as LogIndex, PIECE_BYTES)
  assert(entries[0]?.index === from, `WL1: log entry ${from} is missing`)
  const pieces = entries.map(recordsIn).flatMap((content) => (content?.series === series ? [content.bytes] : []))
  return { pieces, next: (from + entries.length) as LogIndex }
}

function recordsIn(entry: LogEntry | undefined): RecordsContent | null {
  if (entry?.kind !== 'records') return null
  const content = decodeContent(entry.kind, entry.body)
  assert(content.ok && content.value.kind === 'records', `WL1: log entry ${entry.index} cannot be read`)
  return content.value
}
