/** An alert as `/health` lists it. */

export interface HealthReason {
  readonly code: string
  readonly why: string
  /** The nodes whose hosts are to be checked, if that may not be the node with the alert. */
  readonly nodes?: readonly string[]
}

/** AR5: begins the alert `archive-gap` of a node whose archive has blocks that a recovery would give up. The diagnosis knows that case by these words. */
export const UNEXECUTED_ARCHIVE = 'this restored node'
/** The cause in such an alert that an operator can fix without a choice. */
export const EMPTY_ARCHIVE = 'it has no file, so its disk may not be mounted'
