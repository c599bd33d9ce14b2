/** Writes each failure to a file as it happens. Vitest's own report comes at the end, so a run that is cut off would hide its failures. */
import { appendFileSync } from 'node:fs'
import type { Reporter, TestCase } from 'vitest/node'

export interface EarlyFailure {
  /** In Unix ms. */
  readonly at: number
  readonly what: string
  readonly why: string
}

export default class FailureReporter implements Reporter {
  onTestCaseResult(test: TestCase): void {
    const { state, errors = [] } = test.result()
    if (state !== 'failed') return
    const why = errors.map(({ stack, message }) => stack ?? message).join('\n')
    const failure: EarlyFailure = { at: Date.now(), what: `${test.module.relativeModuleId} > ${test.fullName}`, why }
    appendFileSync(process.env.BATON_FAILURES_FILE!, `${JSON.stringify(failure)}\n`)
  }
}
