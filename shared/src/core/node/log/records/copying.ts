/** A master copies the write-ahead log into a new series: so that compaction can go on (GU6), and out of a transferred log (WL4). */

import { concatBytes } from '../../../../base/crypto/bytes.ts'
import { compareTokens, type LogIndex } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { RecordsContent } from '../../../../formats/log/entry-content.ts'
import type { CurrentStep } from '../../current-step.ts'
import { changeRecords, readSeries, wholeHead } from './series.ts'
import type { CopiedRecords } from './types.ts'
import { NO_BYTES, whyUnreadable, writeRecords } from './writing.ts'

/** A copy is due after one further height for each so many bytes of the log. That bounds what copies add to a block, on average. */
const BYTES_PER_HEIGHT = 16_000

/**
 * Compaction stops at the first entry of the series, so an engine without checkpoints would keep every entry of Baton's own chain. The master
 * therefore copies an old series, one piece at each tick. Appends go on in the old series, until the copy reaches its end and replaces it.
 */
export function renewRecords(step: CurrentStep): void {
  const { guard, log, config } = step.state
  const { head, draft } = log.records
  if (head === null || whyUnreadable(step.state) !== null || wholeHead(step.state) === null) return
  const heights = (config.logHeightsKept ?? LIMITS.logHeightsKept) + Math.ceil(head.total / BYTES_PER_HEIGHT)
  const isDue = (log.executedAt.at(-heights)?.index ?? 0) > head.series
  const from = draft === null && isDue ? head.series : draft?.copiesFrom
  // While nothing is held, further pieces would only pile up.
  if (from === undefined || (guard.role.kind === 'leading' && guard.role.held < (draft?.last ?? head.since))) return
  const { pieces, next } = readSeries(step.context.log, head.series, from, head.index)
  const isWhole = next > head.index
  const copy = writeRecords(step, draft, concatBytes(pieces), isWhole ? head.written : null)
  changeRecords(step, { draft: isWhole ? null : { ...copy, copiesFrom: next, last: step.state.guard.last.index } })
}

export const NOTHING_COPIED: CopiedRecords = { drafts: new Map(), head: null }

/** WL4: copies one entry of a transferred log as a draft. A series whose beginning the sender has compacted is of no use. */
export function copyRecords(
  step: CurrentStep,
  copied: CopiedRecords,
  index: LogIndex,
  { series, written, bytes }: RecordsContent,
): CopiedRecords {
  const begun = copied.drafts.get(series) ?? null
  const head = written === null ? copied.head : { series, written }
  if (begun === null && series !== index) return { ...copied, head }
  // The sender can return only to its head. It completes a later draft, or abandons it.
  const drafts = new Map([...copied.drafts].filter(([first]) => written === null || first > series))
  return { drafts: drafts.set(series, writeRecords(step, begun, bytes, null)), head }
}

/**
 * WL4: the copy replaces this master's log if its last read or append is later. Both are written only behind a held barrier, so the log with the
 * latest one has every record that was acknowledged before, under any token.
 * @returns whether it has replaced it
 */
export function adoptCopy(step: CurrentStep, { drafts, head }: CopiedRecords): boolean {
  const draft = head && drafts.get(head.series)
  if (!draft) return false
  const own = wholeHead(step.state)?.written
  if (own && (compareTokens(head.written, own) || head.written.index - own.index) <= 0) return false
  writeRecords(step, draft, NO_BYTES, head.written)
  return true
}
