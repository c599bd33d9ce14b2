/**
 * Logs what an application throws, and each outcome that the ledger cannot use. The receipt `APPLICATION_FAULT` cannot say it, because a receipt must be the
 * same on all nodes.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import { inspect } from 'node:util'
import { AssertionFailure } from '@baton/shared/base/assert'
import type { Clock } from '@baton/shared/base/clock'
import { BatonError } from '@baton/shared/base/errors'
import { EventBudget } from '@baton/shared/base/event-budget'
import type { Ms } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type { LongWork } from '@baton/shared/base/long-work'
import type { Application, CallOutcome, ExecutionContext, QueryOutcome } from '@baton/shared/core/chain/application'
import { withEvents } from '@baton/shared/core/chain/execution/calls'
import { checkedExecution, isStoreError } from '@baton/shared/core/chain/execution/execute-transaction'
import { OutOfWork } from '@baton/shared/core/chain/execution/work'
import { actionsWith, withEachCall, withMethods } from './with-methods.ts'

type Method = 'check' | 'accept' | 'execute' | 'query' | 'a promise'

/** For each method. A client that makes the application throw can neither fill the log, nor hide the faults of another method. */
const FAULTS = { told: 10, windowMs: 60_000 as Ms, sources: 5 }
const ERROR_CHARACTERS = 2_000

/** Has a value in the code of a module, also after an `await`. */
const moduleCode = new AsyncLocalStorage<((error: unknown) => void) | undefined>()

/** After a timer has stopped a call, which skips `finally`. */
export function leaveModuleCode(): void {
  moduleCode.enterWith(undefined)
}

/**
 * For the event `unhandledRejection`. A promise of a module that fails would otherwise end each node that executes the transaction. No result depends on it.
 * @throws `error` unless the promise is one of a module
 */
export function logRejectionOfModule(error: unknown): void {
  const report = moduleCode.getStore()
  if (report === undefined) throw error
  report(error)
}

export interface FaultPorts {
  readonly log: Pick<Log, 'error'>
  readonly now: Clock['now']
  /** The built-in application needs no check of its outcomes, which encodes each receipt a second time. */
  readonly isModule: boolean
  readonly defer?: (write: () => void) => void
}

/** The same application, with the same receipts. */
export function withFaultLog(
  given: Application,
  { log, now, isModule, defer = (write) => write() }: FaultPorts,
): Application {
  const budget = new EventBudget<Method>(FAULTS)
  const rejected = (error: unknown) => moduleCode.exit(() => report('a promise', error))
  const application = isModule ? withEachCall(given, (run) => moduleCode.run(rejected, run)) : given

  function report(method: Method, error: unknown, context?: ExecutionContext): void {
    for (const { source, events } of budget.settle(now())) {
      defer(() =>
        log.error(
          { event: 'application-faults-left-out', method: source, events },
          `${events} more faults in ${source}`,
        ),
      )
    }
    if (!budget.spend(method, now())) return
    const place = context && { transaction: context.id, height: context.height }
    const fields = { event: 'application-fault', method, ...place, error: described(error) }
    // LE53: a timer may stop the code that runs now, and must not stop the logger.
    defer(() => log.error(fields, `the application has failed in ${method}`))
  }

  /** The ledger makes a receipt of the error. */
  function inBlock(method: Method, context: ExecutionContext, run: () => CallOutcome): CallOutcome {
    let outcome: CallOutcome
    try {
      outcome = run()
    } catch (error) {
      if (!isStoreError(error) && !(error instanceof OutOfWork)) report(method, error, context)
      throw error
    }
    try {
      if (isModule) checkedExecution(outcome.ok && outcome.events ? withEvents(outcome) : outcome, context)
    } catch (error) {
      report(method, error, context)
    }
    return outcome
  }

  /** A client waits for the answer. It learns nothing of the module. */
  function forClient(method: Method, error: unknown): unknown {
    if (error instanceof AssertionFailure || error instanceof OutOfWork || isStoreError(error)) return error
    if (error instanceof BatonError && error.code === 'NOT_HERE') return error
    report(method, error)
    if (error instanceof BatonError) return error
    return new BatonError('INTERNAL', `the application has failed in ${method}; the log of the node has the reason`)
  }

  function* restOf(rest: LongWork<unknown>): LongWork<unknown> {
    try {
      return yield* rest
    } catch (error) {
      throw forClient('query', error)
    }
  }

  const logged: Partial<Application> = {
    execute: (part, context, view) => inBlock('execute', context, () => application.execute(part, context, view)),
    actions: actionsWith(application, (context, run) => inBlock('execute', context, run)),
    ...(application.accept && {
      accept: (sender, context, view) => inBlock('accept', context, () => application.accept!(sender, context, view)),
    }),
    check(...given) {
      try {
        return application.check(...given)
      } catch (error) {
        throw forClient('check', error)
      }
    },
    query(...given): QueryOutcome {
      try {
        const outcome = application.query(...given)
        const rest = outcome.ok ? outcome.rest : undefined
        // A copy would read `value`, which may be a getter that does all steps at once.
        return rest === undefined ? outcome : Object.create(outcome, { rest: { value: restOf(rest) } })
      } catch (error) {
        throw forClient('query', error)
      }
    },
  }
  return withMethods(application, logged)
}

/** With the stack, if there is one. Anything can be thrown, also a value that throws when it is read. */
function described(error: unknown): string {
  try {
    return inspect(error, { depth: 2, maxStringLength: ERROR_CHARACTERS }).slice(0, ERROR_CHARACTERS)
  } catch {
    return 'a value that cannot be shown'
  }
}
