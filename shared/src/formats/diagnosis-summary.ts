/** A diagnosis for programs: in an alert, in the overview, and in the JSON of commands (DG2). */

export interface DiagnosisSummary {
  readonly chain: 'moves' | 'stands' | 'unknown'
  /** The code of the first problem, and what it is about. Null: none is known. */
  readonly cause: string | null
  readonly subject: string | null
  /** Cause, effect and remedy, each on a line of its own. */
  readonly text: string
}
