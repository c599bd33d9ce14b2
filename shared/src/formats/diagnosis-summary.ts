/** A diagnosis for programs: in an alert, in the overview, and in the JSON of commands (DG2). */

import type { Remedy } from './remedy.ts'

export interface DiagnosisSummary {
  readonly chain: 'moves' | 'stands' | 'unknown'
  /** The code of the first problem, and what it is about. Null: none is known. */
  readonly cause: string | null
  readonly subject: string | null
  /** Cause, effect and remedy, each on a line of its own. */
  readonly text: string
  /** DG5. Versions before 0.5.0 lack this and `problems`. */
  readonly well?: boolean
  /** The root cause first. */
  readonly problems?: readonly ProblemSummary[]
}

export interface ProblemSummary {
  readonly code: string
  /** Of `node-unhealthy`. */
  readonly alert?: string
  readonly subject: string
  readonly cluster: string | null
  readonly nodes: readonly string[]
  /** What was observed, in English. */
  readonly evidence: readonly string[]
  readonly remedy: Remedy
}
