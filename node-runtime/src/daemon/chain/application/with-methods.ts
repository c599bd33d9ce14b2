import type { Application, CallOutcome, ExecutionContext, OwnAction } from '@baton/shared/core/chain/application'
import { BOUND, type MaybeBounded } from '@baton/shared/core/chain/execution/module-bound'
import type { TransactionPart } from '@baton/shared/core/chain/types'

const PROPERTIES = ['name', 'snapshot', 'actions', 'check', 'accept', 'canRead', 'execute', 'query', BOUND] as const

/** The application with some properties replaced. It may be frozen, or have private fields. */
export function withMethods(application: Application, replaced: Partial<Application>): Application {
  const own: Record<string | symbol, unknown> = {}
  for (const name of PROPERTIES) {
    const value = (application as MaybeBounded)[name]
    own[name] = typeof value === 'function' ? value.bind(application) : value
  }
  return { ...own, ...replaced } as Application
}

/** The application whose methods and own actions all run inside `around`. `entry` is the action, `accept` or `query`. */
export function withEachCall(
  application: Application,
  around: <Result>(run: () => Result, entry?: string) => Result,
): Application {
  const methods = (['check', 'execute', 'canRead', 'query'] as const).flatMap((name) => {
    const method = application[name] as ((...given: unknown[]) => unknown) | undefined
    const entryOf = ([first]: unknown[]) =>
      name === 'canRead'
        ? undefined
        : name === 'query'
          ? name
          : (first as Partial<TransactionPart> | undefined)?.action?.kind
    return method === undefined
      ? []
      : [[name, (...given: unknown[]) => around(() => method.apply(application, given), entryOf(given))]]
  })
  const accept: Application['accept'] = (...given) => {
    const accepted = around(() => application.accept!(...given), 'accept')
    const surcharge = accepted?.surcharge
    return surcharge === undefined ? accepted : { ...accepted, surcharge: (bytes) => around(() => surcharge(bytes)) }
  }
  return withMethods(application, {
    ...Object.fromEntries(methods),
    ...(application.accept !== undefined && { accept }),
    actions: actionsWith(application, (_, run, name) => around(run, name)),
  })
}

export function actionsWith(
  { actions = {} }: Application,
  around: (context: ExecutionContext, run: () => CallOutcome, name: string) => CallOutcome,
): Readonly<Record<string, OwnAction>> {
  const wrapped = Object.entries(actions).map(([name, action]): [string, OwnAction] => [
    name,
    {
      arguments: action.arguments,
      execute: (given, context, view) => around(context, () => action.execute(given, context, view), name),
    },
  ])
  return Object.fromEntries(wrapped)
}
