/**
 * Runs the machine of one arbiter node (MJ1). What a step writes is on stable storage before any output of that step, or of a later one, is sent. So
 * each input is processed, written and sent before the next one. Inputs are few, so a vote does not have to wait.
 */

import type { Clock } from '@baton/shared/base/clock'
import type { Rejection } from '@baton/shared/base/step'
import type { Timers } from '@baton/shared/base/timers'
import { arbiterStep, startArbiter } from '@baton/shared/core/mastership/arbiter/machine'
import type {
  ArbiterContext,
  ArbiterEvent,
  ArbiterInput,
  ArbiterSend,
  ArbiterTimer,
} from '@baton/shared/core/mastership/arbiter/messages'
import type { ArbiterConfig, ArbiterState } from '@baton/shared/core/mastership/arbiter/types'
import { namedTimers } from '../../../platform/timers.ts'
import type { SeatStore } from '../../store/seat-store.ts'

export interface ArbiterDriverPorts {
  readonly clock: Clock
  readonly store: SeatStore
  readonly prove: ArbiterContext['prove']
  readonly perform: (send: ArbiterSend) => void
  readonly observe: (event: ArbiterEvent) => void
  readonly rejected: (rejection: Rejection, input: ArbiterInput) => void
  /** Called after a broken invariant or a failed disk: nothing may be sent after that. Must end the process. */
  readonly fail: (error: unknown) => void
}

export class ArbiterDriver {
  #state: ArbiterState
  readonly #ports: ArbiterDriverPorts
  readonly #queue: ArbiterInput[] = []
  readonly #timers: Timers<ArbiterTimer>
  #running = false
  #stopped = false

  /** `life` identifies this process. @throws BatonError STORAGE_DAMAGED */
  constructor(config: ArbiterConfig, life: string, ports: ArbiterDriverPorts) {
    this.#ports = ports
    this.#timers = namedTimers(ports.clock, (name) => this.feed({ kind: 'timer', name }))
    this.#state = startArbiter(config, ports.store.load(), life, ports.clock.now())
  }

  get state(): ArbiterState {
    return this.#state
  }

  /** Processes the input at once, or after those that are waiting: an output may cause another input. */
  feed(input: ArbiterInput): void {
    if (this.#stopped) return
    this.#queue.push(input)
    if (this.#running) return
    this.#running = true
    try {
      for (let next = this.#queue.shift(); next !== undefined && !this.#stopped; next = this.#queue.shift()) {
        this.#step(next)
      }
    } catch (error) {
      this.stop()
      this.#ports.fail(error)
    } finally {
      this.#running = false
    }
  }

  stop(): void {
    this.#stopped = true
    this.#timers.stop()
  }

  #step(input: ArbiterInput): void {
    const { clock, store, prove, perform, observe, rejected } = this.#ports
    const step = arbiterStep(this.#state, input, { now: clock.now(), wallClock: clock.wallNow(), prove })
    for (const { seat } of step.write) store.keep(seat)
    this.#state = step.state
    for (const send of step.send) perform(send)
    for (const { name, after } of step.timers) this.#timers.set(name, after)
    for (const event of step.events) observe(event)
    if (step.rejected !== undefined) rejected(step.rejected, input)
  }
}
