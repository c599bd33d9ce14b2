/** An alert as `/health` lists it. */

export interface HealthReason {
  readonly code: string
  readonly why: string
  /** The nodes whose hosts are to be checked, if that may not be the node with the alert. */
  readonly nodes?: readonly string[]
  /** AR5, of `archive-gap`: this restored node has not executed its whole archive, so a recovery would give up blocks. An `empty` one shows no file of this network, and may not be mounted. */
  readonly archive?: 'unexecuted' | 'empty' | undefined
}
