/** Merges entries of another log into this one. Where the logs differ, the other one wins. */
import { assert } from '../../../base/assert.ts'
import type { LogIndex } from '../../../base/ids.ts'
import type { LogEntry } from '../../../formats/log/types.ts'
import { cutAfter, extend, positionAt } from './log.ts'
import type { GuardContext, GuardEvent, GuardSend, GuardWrite } from './machine-types.ts'
import type { GuardState } from './state.ts'

export type Merge =
  | {
      readonly ok: true
      readonly ends: Pick<GuardState, 'base' | 'last' | 'spans'>
      readonly writes: readonly GuardWrite[]
      readonly sends: readonly GuardSend[]
      readonly events: readonly GuardEvent[]
      readonly added: number
    }
  /** GU3: refused, because this log would be cut after `after`, below what is known to be held. */
  | { readonly ok: false; readonly after: LogIndex }

/** `entries` follow a position that both logs have. From the first difference on, the entries of this log are removed. */
export function mergeEntries(state: GuardState, entries: readonly LogEntry[], context: GuardContext): Merge {
  const writes: GuardWrite[] = []
  const sends: GuardSend[] = []
  const events: GuardEvent[] = []
  const fresh: LogEntry[] = []
  let ends: Pick<GuardState, 'base' | 'last' | 'spans'> = state
  for (const entry of entries) {
    if (entry.index <= ends.last.index) {
      const own = positionAt(ends, context.log, entry.index)
      if (own === null || own.hash === entry.hash) continue
      const after = positionAt(ends, context.log, (entry.index - 1) as LogIndex)
      assert(after !== null, `nothing known at index ${entry.index - 1}`)
      if (after.index < state.knownHeld) return { ok: false, after: after.index }
      writes.push({ kind: 'truncate', after: after.index })
      sends.push({ kind: 'truncated', after: after.index })
      events.push({ kind: 'guard-truncated', after: after.index, from: ends.last.index })
      ends = cutAfter(ends, { index: after.index, hash: after.hash }, after.token)
    }
    ends = extend(ends, entry)
    writes.push({ kind: 'entry', entry })
    fresh.push(entry)
  }
  if (fresh.length > 0) sends.push({ kind: 'appended', entries: fresh })
  return { ok: true, ends, writes, sends, events, added: fresh.length }
}
