/** An alert as `/health` lists it. */

import type { EngineCause } from './engine-report.ts'

/** Causes that need another remedy than their alert usually does. The list is open. */
type AlertCause =
  /** RT11, of `archive-gap`: this node cannot execute the later blocks of a folder, so a recovery would give up blocks. */
  | 'archive-unexecuted'
  /** The same, and the folder shows no file of this network. It may not be mounted. */
  | 'archive-empty'
  /** MJ1, of `no-majority`: the owner has announced another key for this node. */
  | 'key-replaced'
  /** Of `resync`: this node has no log, or only that of a backup. A node with wrong results has that alert too, and its log may be the only one. */
  | 'log-lost'
  /** Of `old-disk`: this node has log entries that its master lacks, and would drop them if the master went on. */
  | 'master-outdated'
  /** Of `authority-down`: the control plane has answered, so the network is not at fault. */
  | 'refused'
  /** RT11, of `recovery-fallback`: this node has executed blocks of a folder that no peer had. */
  | 'rolled-forward'
  /** RC6, of `history-differs`: there are two chains, and no operator has ordered that. */
  | 'fork'
  /** GU8, of `differs-from-network`. */
  | 'repairs-itself'
  /** Of `slow-node`: short faults have repeated. */
  | 'recurs'
  /** AR7, of `archive-stuck`: files leave a folder that works. */
  | 'files-vanish'
  /** Of `engine-behind`. */
  | EngineCause

export interface HealthReason {
  readonly code: string
  readonly why: string
  /** The nodes whose hosts are to be checked, if that may not be the node with the alert. */
  readonly nodes?: readonly string[]
  readonly cause?: AlertCause | undefined
}
