/** What a step or a section of a check has found. */
export interface Outcome {
  readonly passed: number
  readonly failures: readonly Failure[]
}

export interface Failure {
  readonly what: string
  readonly why: string
}

export function failed(what: string, why: string): Outcome {
  return { passed: 0, failures: [{ what, why }] }
}

export function sum(outcomes: readonly Outcome[]): Outcome {
  return {
    passed: outcomes.reduce((total, { passed }) => total + passed, 0),
    failures: outcomes.flatMap(({ failures }) => failures),
  }
}

/** The closing line of every check. */
export function countOf({ passed, failures }: Outcome): string {
  return `${passed} passed, ${failures.length} failed`
}
