/** Stops synchronous code, also a regular expression, and a loop that catches errors. */
import { setFlagsFromString } from 'node:v8'
import { type Context, createContext, Script } from 'node:vm'

export const TIMED_OUT = Symbol('timed out')

let runner: { readonly script: Script; readonly context: Context } | undefined

/** Call this before the code is hot. */
export function keepLoopsStoppable(): void {
  // The optimizer of Node 24 can remove the check for interrupts from a loop that it unrolls.
  setFlagsFromString('--no-turboshaft-loop-unrolling')
  // Code of Maglev, the middle tier, can miss a timer while the optimizer works on the same function. A sender could try until it does.
  setFlagsFromString('--no-maglev')
}

/** No `finally` of the stopped code runs. Each call starts a thread for its timer. */
export function withinMs<Result>(timeout: number, run: () => Result): Result | typeof TIMED_OUT {
  runner ??= { script: new Script('run()'), context: createContext() }
  let outcome = null as { value: Result } | { error: unknown } | null
  runner.context.run = () => {
    try {
      outcome = { value: run() }
    } catch (error) {
      outcome = { error }
    }
  }
  try {
    runner.script.runInContext(runner.context, { timeout })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error
  }
  runner.context.run = null
  if (outcome === null) return TIMED_OUT
  if ('error' in outcome) throw outcome.error
  return outcome.value
}
