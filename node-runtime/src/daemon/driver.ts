/**
 * Runs the machine of one node on a real host. Inputs queue up while the event loop runs. `StepScheduler` of the core decides their order, and
 * which outputs wait for the one fsync of a batch (group commit). The driver supplies the clock, the timers and the disk.
 *
 * While the disk syncs, the event loop decodes, verifies and serves clients, but the machine takes no step: it counts its own earlier entries as durable.
 * A master's heartbeats go on all the same (EL11).
 */

import { AssertionFailure } from '@baton/shared/base/assert'
import type { Instant, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { HashFunction, Rejection } from '@baton/shared/base/step'
import type { Timers } from '@baton/shared/base/timers'
import type { Applications } from '@baton/shared/core/chain/execution/module-votes'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeContext, NodeEvent, NodeInput, NodeSend, NodeTimer } from '@baton/shared/core/node/io'
import { nodeStep } from '@baton/shared/core/node/machine'
import type { NodeState } from '@baton/shared/core/node/state'
import { StepScheduler } from '@baton/shared/core/node/step-scheduler'
import { namedTimers } from '../platform/timers.ts'
import type { SqliteStore } from './store/sqlite-store.ts'

export interface DriverPorts extends Applications {
  readonly now: () => Instant
  readonly hash: HashFunction
  readonly store: Omit<
    SqliteStore,
    'owner' | 'bind' | 'loadForStart' | 'replace' | 'flush' | 'space' | 'fitInto' | 'unflushedBytes' | 'writtenBytes'
  >
  /** Carries out one output; called in order, after the commit (or before it, for `stream`). */
  readonly perform: (send: NodeSend, driver: Driver) => void
  /** Checks whether this process has stood still; if so, it enqueues `stalled` (EL2). */
  readonly checkStall: () => void
  /** Called after some steps, before a file gets their writes. It may stop the driver (LM7). */
  readonly stepped: () => void
  /** Sends what `perform` has queued, before the commit that follows delays it. */
  readonly flush: () => void
  readonly observe: (event: NodeEvent) => void
  readonly rejected: (rejection: Rejection, input: NodeInput) => void
  /** Called after a broken invariant or a failed disk: nothing may be sent after that. Must end the process. */
  readonly fail: (error: unknown) => void
}

export class Driver {
  #state: NodeState
  readonly #ports: DriverPorts
  readonly #scheduler: StepScheduler
  readonly #timers: Timers<NodeTimer>
  #scheduled = false
  #stopped = false
  #isCommitting = false
  #committed = Promise.resolve()

  constructor(state: NodeState, ports: DriverPorts) {
    this.#state = state
    this.#ports = ports
    const { now, flush } = ports
    this.#scheduler = new StepScheduler({
      now,
      flush,
      state: () => this.#state,
      step: this.#step,
      release: this.#release,
    })
    this.#timers = namedTimers(ports, (name) => this.enqueue({ kind: 'timer', name }))
  }

  get state(): NodeState {
    return this.#state
  }

  get queued(): number {
    return this.#scheduler.queued
  }

  /** Resolves when the running commit has ended and its outputs have left, before the next step. Never rejects. */
  get committed(): Promise<void> {
    return this.#committed
  }

  /** @param taken called when `state` shows the effect of the input; never, if the node stops first. Not for `work` and timers, which may be merged. */
  enqueue(input: NodeInput, taken?: () => void): void {
    if (this.#stopped) return
    // LM5: no input may be lost, and peers cannot fill the queue. So the machine has stood still for very long, or this program has a bug.
    if (this.queued >= LIMITS.driverInputs && input.kind !== 'stalled') {
      const why = this.#isCommitting ? 'a write to the disk does not end' : 'they come faster than it takes them'
      this.#fail(new AssertionFailure(`${this.queued} inputs wait for the node's machine: ${why}`))
      return
    }
    this.#scheduler.enqueue(input, taken)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#scheduled || this.#isCommitting || this.queued === 0) return
    this.#scheduled = true
    setImmediate(this.#run)
  }

  /** Nothing is processed or sent after this. */
  stop(): void {
    if (this.#stopped) return
    this.#stopped = true
    this.#scheduler.stop()
    this.#timers.stop()
  }

  readonly #run = (): void => {
    this.#scheduled = false
    if (this.#stopped || this.#isCommitting) return
    try {
      this.#ports.checkStall()
      const needsCommit = this.#scheduler.runBatch()
      if (!this.#stopped) this.#ports.stepped()
      if (this.#stopped) return
      if (needsCommit || this.#ports.store.isFlushDue()) this.#committed = this.#commit().catch(this.#fail)
      else this.commitExecuted()
      this.#schedule()
      this.#scheduler.notifyTaken()
    } catch (error) {
      this.#fail(error)
    }
  }

  readonly #fail = (error: unknown): void => {
    if (this.#stopped) return
    this.#stopped = true
    this.#scheduler.stop()
    this.#ports.fail(error)
  }

  readonly #step = (input: NodeInput): NodeStep => {
    const { store, application, modules, hash, now, perform, rejected } = this.#ports
    const began = now()
    const isSliceOver = () => now() - began >= LIMITS.blockSliceMs
    const wallClock = Date.now() as UnixMs
    const context: NodeContext = {
      now: began,
      wallClock,
      hash,
      log: store,
      chain: store,
      application,
      modules,
      isSliceOver,
    }
    const step = nodeStep(this.#state, input, context)
    this.#state = step.state
    for (const send of step.stream ?? []) perform(send, this)
    store.apply(step.write)
    if (step.rejected !== undefined) rejected(step.rejected, input)
    return step
  }

  readonly #release = ({ send: sends, timers, events }: NodeStep): void => {
    for (const send of sends) {
      if (send.kind === 'self') this.enqueue(send.input)
      else this.#ports.perform(send, this)
    }
    for (const { name, after } of timers) this.#timers.set(name, after)
    for (const event of events) this.#ports.observe(event)
  }

  async #commit(): Promise<void> {
    this.#isCommitting = true
    this.#ports.flush()
    const repeats = this.#state.election.role.kind === 'master' ? this.#repeatLastWords() : undefined
    try {
      await this.#ports.store.commitInBackground()
    } finally {
      clearInterval(repeats)
    }
    this.#scheduler.committed()
    this.#isCommitting = false
    this.#schedule()
  }

  #repeatLastWords(): NodeJS.Timeout {
    const { now, perform } = this.#ports
    const since = now()
    return setInterval(() => {
      if (this.#stopped) return
      try {
        for (const send of this.#scheduler.repeatsDuringCommit(since)) perform(send, this)
      } catch (error) {
        this.#fail(error)
      }
    }, this.#state.election.config.heartbeatMs).unref()
  }

  /** Lets other readers of the folder see the executed blocks. Nothing depends on these writes, so the next promise syncs them. Ends the node after a failed flush. */
  readonly commitExecuted = (): void => {
    if (this.#stopped) return
    try {
      this.#ports.store.commitWithoutSync()
    } catch (error) {
      this.#fail(error)
    }
  }
}
