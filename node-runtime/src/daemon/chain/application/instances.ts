/**
 * LE56: a call that is stopped can leave the memory of its module half changed, such as a table that is built at its first use. So the calls that can be
 * stopped go to a second instance of the module, and decided blocks to one that is never stopped. Any client can spoil the second one. A third one then
 * confirms its trials, and gets only calls that have ended in the second.
 */

import type { Application, OwnAction } from '@baton/shared/core/chain/application'
import { withMethods } from './with-methods.ts'

/** Node never frees an imported module, so the wait for a new instance doubles, until an instance has lasted for a day. */
const RENEW_MS = { first: 100, most: 3_600_000, lasted: 86_400_000 }

/** Passes each call to the instance that `stoppable` names, and otherwise to `first`. */
export function routed(first: Application, stoppable: () => StoppableInstance | undefined): Application {
  const chosen = () => stoppable()?.application ?? first
  const actions = Object.entries(first.actions ?? {}).map(([name, action]): [string, OwnAction] => [
    name,
    { arguments: action.arguments, execute: (...given) => chosen().actions![name]!.execute(...given) },
  ])
  return withMethods(first, {
    actions: Object.fromEntries(actions),
    check: (...given) => chosen().check(...given),
    execute: (...given) => chosen().execute(...given),
    query: (...given) => chosen().query(...given),
    ...(first.accept && { accept: (...given) => chosen().accept!(...given) }),
    ...(first.canRead && { canRead: (...given) => chosen().canRead!(...given) }),
  })
}

export class StoppableInstance {
  /** The entries in which a call was stopped. */
  readonly stoppedIn = new Set<string>()
  application: Application
  readonly #load: () => Promise<Application>
  #waitMs = RENEW_MS.first
  #renewedAt = performance.now()

  constructor(application: Application, load: () => Promise<Application>) {
    this.application = application
    this.#load = load
  }

  stopped(entry: string): void {
    const isFirst = this.stoppedIn.size === 0
    this.stoppedIn.add(entry)
    if (!isFirst) return
    if (performance.now() - this.#renewedAt > RENEW_MS.lasted) this.#waitMs = RENEW_MS.first
    // The caller may still run under a timer.
    process.nextTick(() => this.#renewLater())
  }

  #renewLater(): void {
    const take = (loaded: Application) => {
      this.application = loaded
      this.stoppedIn.clear()
      this.#renewedAt = performance.now()
    }
    setTimeout(() => this.#load().then(take, () => this.#renewLater()), this.#waitMs).unref()
    this.#waitMs = Math.min(2 * this.#waitMs, RENEW_MS.most)
  }
}
