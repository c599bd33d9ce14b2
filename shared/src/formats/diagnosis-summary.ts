/** A diagnosis for programs: in an alert, in the overview, and in the JSON of commands (DG2). */

import type { Remedy, Step } from './remedy.ts'

/** `unsafe`: a guarantee is at stake. `outage`: a vote is missing. `risk`: the next fault, or time, may cost one. */
export type Severity = 'unsafe' | 'outage' | 'risk' | 'notice'

export interface DiagnosisSummary {
  readonly chain: 'moves' | 'stands' | 'unknown'
  /** The code of the first problem, and what it is about. Null: none is known. */
  readonly cause: string | null
  readonly subject: string | null
  /** Cause, effect and remedy, each on a line of its own. */
  readonly text: string
  /** DG5. */
  readonly well?: boolean
  /** The root cause first. */
  readonly problems?: readonly ProblemSummary[]
  /** The steps of all root causes, each once. */
  readonly toDo?: readonly Step[]
}

export interface ProblemSummary {
  readonly code: string
  readonly severity?: Severity
  /** Of `node-unhealthy`. */
  readonly alert?: string
  readonly subject: string
  readonly cluster: string | null
  readonly nodes: readonly string[]
  /** What was observed, in English. */
  readonly evidence: readonly string[]
  readonly remedy: Remedy
}
