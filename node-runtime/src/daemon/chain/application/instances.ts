/**
 * LE56: a call that is stopped can leave the memory of its module half changed, such as a table that is built at its first use. So the calls that can be
 * stopped go to a second instance of the module, and decided blocks to one that is never stopped. Any client can spoil the second one. A third one then
 * confirms its trials, and gets only calls that have ended in the second.
 */

import type { Application, OwnAction } from '@baton/shared/core/chain/application'
import { threadWorkMs } from '../../../platform/processor-wait.ts'
import { withMethods } from './with-methods.ts'

/** The pause between two loads of an instance: so many times the work of the last load. */
const REST = { factor: 10, leastMs: 100 }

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
  #restsUntil = 0

  constructor(application: Application, load: () => Promise<Application>) {
    this.application = application
    this.#load = load
  }

  stopped(entry: string): void {
    const isFirst = this.stoppedIn.size === 0
    this.stoppedIn.add(entry)
    // The caller may still run under a timer.
    if (isFirst) process.nextTick(() => this.#renewLater())
  }

  #renewLater(): void {
    setTimeout(() => void this.#renew(), Math.max(0, this.#restsUntil - performance.now())).unref()
  }

  async #renew(): Promise<void> {
    const workedMs = threadWorkMs()
    const loaded = await this.#load().catch(() => null)
    this.#restsUntil = performance.now() + Math.max(REST.leastMs, REST.factor * (threadWorkMs() - workedMs))
    if (loaded === null) return this.#renewLater()
    this.application = loaded
    this.stoppedIn.clear()
  }
}
