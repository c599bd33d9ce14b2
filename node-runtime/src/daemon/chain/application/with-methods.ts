import type { Application, CallOutcome, ExecutionContext, OwnAction } from '@baton/shared/core/chain/application'

/** The application with some properties replaced. It may be frozen, or have private fields. */
export function withMethods(application: Application, replaced: Partial<Application>): Application {
  return new Proxy(replaced as Application, {
    get(_, name: keyof Application) {
      const own: unknown = replaced[name] ?? application[name]
      return typeof own === 'function' && !(name in replaced) ? own.bind(application) : own
    },
  })
}

/** The application whose methods and own actions all run inside `around`. */
export function withEachCall(application: Application, around: <Result>(run: () => Result) => Result): Application {
  const methods = (['check', 'execute', 'canRead', 'query'] as const).flatMap((name) => {
    const method = application[name] as ((...given: unknown[]) => unknown) | undefined
    return method === undefined ? [] : [[name, (...given: unknown[]) => around(() => method.apply(application, given))]]
  })
  const accept: Application['accept'] = (...given) => {
    const accepted = around(() => application.accept!(...given))
    const surcharge = accepted?.surcharge
    return surcharge === undefined ? accepted : { ...accepted, surcharge: (bytes) => around(() => surcharge(bytes)) }
  }
  return withMethods(application, {
    ...Object.fromEntries(methods),
    ...(application.accept !== undefined && { accept }),
    actions: actionsWith(application, (_, run) => around(run)),
  })
}

export function actionsWith(
  { actions = {} }: Application,
  around: (context: ExecutionContext, run: () => CallOutcome) => CallOutcome,
): Readonly<Record<string, OwnAction>> {
  const wrapped = Object.entries(actions).map(([name, action]): [string, OwnAction] => [
    name,
    {
      arguments: action.arguments,
      execute: (given, context, view) => around(context, () => action.execute(given, context, view)),
    },
  ])
  return Object.fromEntries(wrapped)
}
