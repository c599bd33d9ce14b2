import { inject } from 'vitest'

declare module 'vitest' {
  interface ProvidedContext {
    /** `BATON_SEED`. It comes through `vitest.config.ts`, because tests in workerd do not see the environment. */
    seed: number | null
  }
}

/** The seed of a random test: the named one, unless `BATON_SEED` replaces it, as in `.ci/full`. */
export function seedOr(named: number): number {
  return inject('seed') ?? named
}
