/** Defects of the write-ahead log that a cluster keeps for a program (WL1 to WL4). */
import { type Mutant, mutant, type Wanted } from './mutant.ts'

const WRITING = 'node/log/records/writing.ts'
const COPYING = 'node/log/records/copying.ts'
const FAILOVERS: Wanted = { focus: ['kill', 'pause', 'isolate'], network: [1, 3], safetyMs: 8_000, loadEveryMs: 200 }
/** The third node recovers, and may have missed records. */
const RECOVERIES: Wanted = { ...FAILOVERS, focus: ['loseSyncSet', 'confirmFenced', 'cut'], safetyMs: 30_000 }
const COMPLETE = 'WL1 a read returns every answered record'

const DEFECTS: readonly Mutant[] = [
  {
    ...mutant(
      'append-answered-early',
      'an append is answered before its entry is held',
      WRITING,
      'else writeRecords(step, records.head, bytes, written, request)',
      `else {
        const { series, total } = writeRecords(step, records.head, bytes, written)
        step.send.push({ kind: 'recordsHeld', token: step.state.guard.token, request, series, total, upTo: written.index })
      }`,
      FAILOVERS,
    ),
    by: COMPLETE,
  },
  {
    ...mutant(
      'stale-reader',
      'a master answers a read from its own disk, also when it has been replaced',
      WRITING,
      'changeRecords(step, { writer, draft: null, waitingRead: request })',
      `changeRecords(step, { writer, draft: null, waitingRead: request })
      const head = wholeHead(step.state)
      if (head !== null) {
        changeRecords(step, { waitingRead: null })
        step.send.push({ ...head, kind: 'recordsHeld', token: step.state.guard.token, request, upTo: head.index })
        return
      }`,
      FAILOVERS,
    ),
    by: 'WL2 a fenced program gets no answer',
  },
  {
    ...mutant(
      'first-program-not-fenced',
      'a program may append after a second one on its host has read',
      WRITING,
      'writer === records.writer &&',
      'records.writer !== null &&',
      FAILOVERS,
    ),
    by: 'WL2 a fenced program gets no answer',
  },
  {
    ...mutant(
      'checkpoint-compacted',
      'compaction removes the beginning of the series',
      'node/log/compaction.ts',
      ', state.log.records.keeps)',
      ')',
      FAILOVERS,
    ),
    by: COMPLETE,
  },
  {
    ...mutant(
      'piece-replaces-log',
      'the first piece of a checkpoint replaces the log',
      WRITING,
      "part === 'piece' ? null : written, request",
      'written, request',
      FAILOVERS,
    ),
    by: COMPLETE,
  },
  {
    ...mutant(
      'read-during-recovery',
      'a recovering master answers reads',
      WRITING,
      "state.recovery === null ? null : 'lost'",
      'null',
      RECOVERIES,
    ),
    by: COMPLETE,
  },
  {
    ...mutant(
      'later-records-not-adopted',
      'a recovering master keeps its own records, although a transferred log has later ones',
      COPYING,
      '(compareTokens(head.written, own) || head.written.index - own.index) <= 0',
      'true',
      RECOVERIES,
    ),
    by: COMPLETE,
  },
  {
    ...mutant(
      'series-never-copied',
      'an old series is not copied, so the log of a program without checkpoints grows with the chain',
      COPYING,
      'draft === null && isDue',
      'false',
      FAILOVERS,
    ),
    stalls: true,
  },
]

export const RECORD_MUTANTS = DEFECTS.map((defect): Mutant => ({ ...defect, records: true }))
