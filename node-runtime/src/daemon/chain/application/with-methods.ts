import type { Application } from '@baton/shared/core/chain/application'

/** The application with some properties replaced. It may be frozen, or have private fields. */
export function withMethods(application: Application, replaced: Partial<Application>): Application {
  return new Proxy(replaced as Application, {
    get(_, name: keyof Application) {
      const own: unknown = replaced[name] ?? application[name]
      return typeof own === 'function' && !(name in replaced) ? own.bind(application) : own
    },
  })
}
