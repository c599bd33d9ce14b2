/** LE53: admits the transactions that arrive together under one timer of the module's bound. */

import type { LongWork } from '@baton/shared/base/long-work'
import type { ModuleBound } from '@baton/shared/core/chain/execution/module-bound'
import type { TimeSlices } from '../../../api/time-slices.ts'

export class Admissions<Result> {
  readonly #slices: Pick<TimeSlices, 'goOn'>
  readonly #waiting: (PromiseWithResolvers<Result> & { readonly admit: () => Result })[] = []
  #isRunning = false

  constructor(slices: Pick<TimeSlices, 'goOn'>) {
    this.#slices = slices
  }

  /** In the order of the calls. `admit` must change nothing, because it may be stopped and run again. */
  run(bound: ModuleBound, admit: () => Result): Promise<Result> {
    const one = { ...Promise.withResolvers<Result>(), admit }
    this.#waiting.push(one)
    if (!this.#isRunning) void this.#drain(bound)
    return one.promise
  }

  async #drain(bound: ModuleBound): Promise<void> {
    this.#isRunning = true
    while (this.#waiting.length > 0) {
      // After the other promises of the same batch of signatures.
      await new Promise((resolve) => process.nextTick(resolve))
      const batch = this.#waiting.splice(0)
      let at = 0
      await this.#slices.goOn(
        bound.sliced('admit', function* (): LongWork<void> {
          while (at < batch.length) {
            const { admit, resolve, reject } = batch[at]!
            try {
              resolve(admit())
            } catch (error) {
              reject(error)
            }
            at++
            yield
          }
        }),
      )
    }
    this.#isRunning = false
  }
}
