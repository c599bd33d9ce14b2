/** The state that a node keeps about the write-ahead log of its engine (WL1). Its size does not depend on that log. */

import type { LogIndex } from '../../../../base/ids.ts'
import type { RecordsContent, Written } from '../../../../formats/log/entry-content.ts'

/** The newest entry that is no draft. */
export interface Head extends Pick<RecordsContent, 'series' | 'total' | 'previous'> {
  readonly written: Written
  readonly index: LogIndex
  /** The series has been complete since this entry at the latest. */
  readonly since: LogIndex
}

/** A series that this master has begun and not completed. */
export type Draft = Pick<RecordsContent, 'series' | 'total'>

export interface RecordsState {
  readonly head: Head | null
  /** GU6: compaction must keep the entries from this index on. */
  readonly keeps: number
  /** About how many bytes of such entries the log has gained since they last caused a compaction. */
  readonly grown: number
  /** WL2: the program that has read last under this master. Only it may append. */
  readonly writer: string | null
  /** The request of that read, until its entry is written. */
  readonly waitingRead: number | null
  /** A checkpoint in pieces, or a copy of the log. A copy goes on at the entry `copiesFrom`, when its `last` piece is held. */
  readonly draft: (Draft & { readonly copiesFrom?: LogIndex; readonly last?: LogIndex }) | null
}

export const NO_RECORDS: RecordsState = {
  head: null,
  keeps: Infinity,
  grown: 0,
  writer: null,
  waitingRead: null,
  draft: null,
}

/** `piece`: a part of a checkpoint, which counts only with the `checkpoint` that ends it. */
export type AppendPart = 'append' | 'piece' | 'checkpoint'

export type RecordsRefusal = 'not-master' | 'lost' | 'fenced' | 'full'

/** RC3: what a recovering master has copied of the write-ahead log in a transferred log. */
export interface CopiedRecords {
  /** By the series of the sender. */
  readonly drafts: ReadonlyMap<LogIndex, Draft>
  /** The sender's newest entry that is no draft. */
  readonly head: Pick<Head, 'series' | 'written'> | null
}
