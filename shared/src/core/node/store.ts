/**
 * Storage of a node: the writes that its machines return, and the reads of its driver. There is one implementation over
 * `node:sqlite` (node-runtime) and one in memory (test/support); both pass the same contract tests.
 */

import type { ClusterId, NodeId, Token } from '../../base/ids.ts'
import type { LogBase, LogEntry, RequiredSet } from '../../formats/log/types.ts'
import type { KeptView, SignedOffer } from '../../formats/registry-memory.ts'
import type { RecordedReshape } from '../../formats/statements/recorded-sync-set.ts'
import type { Mastership } from '../../formats/statements/types.ts'
import type { ChainReader, LedgerWrite } from '../chain/store.ts'
import type { LogReader, OwnToken, PromiseWrite } from '../mastership/store.ts'

export type NodeWrite = PromiseWrite | LedgerWrite

/** What a node reads when it starts. */
export interface StoredNode {
  readonly own: OwnToken | null
  readonly challenges: readonly string[]
  /** Null in a data folder from before 0.3.0. */
  readonly nodes: readonly NodeId[] | null
  readonly promised?: SignedOffer | undefined
  readonly view?: KeptView | undefined
  readonly required: RequiredSet | null
  readonly base: LogBase
  /** All entries above the base, with a verified hash chain. */
  readonly entries: readonly LogEntry[]
  readonly masterships: readonly Mastership[]
  readonly reshape: RecordedReshape | null
  /** The newest `recovered` and `crossed` tokens; null if none was written. */
  readonly recovered: Token | null
  readonly crossed: Token | null
  readonly resyncNeeded: boolean
  readonly resyncWhy: string
  readonly isDiskIntact?: true | undefined
}

export interface NodeStore extends ChainReader, LogReader {
  /** Reads and checks everything. Throws `STORAGE_DAMAGED` on a torn or altered row and never skips one. */
  load(): StoredNode
  /** Applies writes in order within the open transaction. They are durable after `commit`. */
  apply(writes: readonly NodeWrite[]): void
  /** One fsync for everything applied since the last commit. */
  commit(): void
  masterships(): ReadonlyMap<ClusterId, Mastership>
  close(): void
}

/** A start reads the entries once, so they need not be in memory together. */
export type StartingNode = Omit<StoredNode, 'entries'> & { readonly entries: Iterable<LogEntry> }
