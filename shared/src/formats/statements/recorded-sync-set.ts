/** Sync sets as the registry has recorded them, with the proof for others (RG4, RG8). */

import type { Jws } from '../../base/ids.ts'
import type { RecordedSyncSet, Reshape } from './types.ts'

/** A verified sync-set statement of a master that the registry has confirmed (RG8). */
export interface RecordedReshape {
  readonly reshape: Reshape
  readonly statement: Jws
}

/** The verified content, the text to show to others, and the master's verified statement. */
export interface KnownSyncSet {
  readonly recorded: RecordedSyncSet
  readonly statement: Jws
  readonly reshape: RecordedReshape | null
}
