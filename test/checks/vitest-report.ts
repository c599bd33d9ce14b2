/** Judges the JSON report of vitest. A skipped test, an error outside a test, and a file that did not run are failures. */
import { relative } from 'node:path'
import { failed, type Outcome, sum } from './outcome.ts'

export interface VitestReport {
  readonly testResults: readonly {
    readonly name: string
    /** Why the file did not load, or why one of its hooks failed. */
    readonly message: string
    readonly assertionResults: readonly {
      readonly status: string
      readonly fullName: string
      readonly failureMessages: readonly string[]
    }[]
  }[]
}

/** @param files that had to run, relative to the root */
export function judgeReport({ testResults }: VitestReport, files: readonly string[], root: string): Outcome {
  const results = new Map(testResults.map((result) => [relative(root, result.name), result]))
  return sum(
    files.flatMap((file) => {
      const { message = '', assertionResults = [] } = results.get(file) ?? {}
      const tests = assertionResults.map(({ status, fullName, failureMessages }) => {
        if (status === 'passed') return { passed: 1, failures: [] }
        const why = status === 'failed' ? failureMessages.join('\n') : `${status}, and nothing may be skipped`
        return failed(`${file} > ${fullName}`, why)
      })
      if (message !== '') return [failed(file, message), ...tests]
      return tests.length === 0 ? [failed(file, 'no test of this file has run')] : tests
    }),
  )
}
