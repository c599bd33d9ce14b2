/**
 * Runs the machine of one node on a real host. Inputs queue up while the event loop runs. The driver steps through each batch, commits its writes
 * with one fsync (group commit), and only then sends anything (base/step.ts): stream → write → fsync → send → timers → events.
 *
 * While the disk syncs, the event loop decodes, verifies and serves clients, but the machine takes no step: it counts its own earlier entries as durable.
 * A master's heartbeats go on all the same (EL11).
 */

import { AssertionFailure } from '@baton/shared/base/assert'
import type { Instant, Ms, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { HashFunction, Rejection } from '@baton/shared/base/step'
import type { Timers } from '@baton/shared/base/timers'
import type { Applications } from '@baton/shared/core/chain/execution/module-votes'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeContext, NodeEvent, NodeInput, NodeSend, NodeTimer } from '@baton/shared/core/node/io'
import { nodeStep } from '@baton/shared/core/node/machine'
import { LastWords } from '@baton/shared/core/node/mastership/last-words'
import type { NodeState } from '@baton/shared/core/node/state'
import type { NodeWrite } from '@baton/shared/core/node/store'
import { namedTimers } from '../platform/timers.ts'
import type { SqliteStore } from './store/sqlite-store.ts'

export interface DriverPorts extends Applications {
  readonly now: () => Instant
  readonly hash: HashFunction
  readonly store: Omit<
    SqliteStore,
    'owner' | 'bind' | 'replace' | 'flush' | 'space' | 'fitInto' | 'unflushedBytes' | 'writtenBytes'
  >
  /** Carries out one output; called in order, after the commit (or before it, for `stream`). */
  readonly perform: (send: NodeSend, driver: Driver) => void
  /** Checks whether this process has stood still; if so, it calls `enqueueFirst` (EL2). */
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

/** Inputs that are processed before their writes are committed. */
const BATCH_MAX = 256
const TICK = { kind: 'timer', name: 'election:tick' } as const satisfies NodeInput

export class Driver {
  #state: NodeState
  readonly #ports: DriverPorts
  readonly #queue: NodeInput[] = []
  /** The number of inputs at the front of the queue that have passed the others. */
  #ahead = 0
  readonly #timers: Timers<NodeTimer>
  readonly #lastWords = new LastWords()
  #scheduled = false
  #hasWork = false
  #stopped = false
  #isCommitting = false
  #committed = Promise.resolve()
  readonly #awaited = new Map<NodeInput, () => void>()
  /** The callbacks of the inputs of the running batch. They verify further messages, so they wait until its outputs are on their way. */
  readonly #taken: (() => void)[] = []

  constructor(state: NodeState, ports: DriverPorts) {
    this.#state = state
    this.#ports = ports
    this.#timers = namedTimers(ports, (name) => this.enqueue({ kind: 'timer', name }))
  }

  get state(): NodeState {
    return this.#state
  }

  get queued(): number {
    return this.#queue.length
  }

  /** Resolves when the running commit has ended and its outputs have left, before the next step. Never rejects. */
  get committed(): Promise<void> {
    return this.#committed
  }

  /** @param taken called when `state` shows the effect of the input; never, if the node stops first. Not for `work` and timers, which may be merged. */
  enqueue(input: NodeInput, taken?: () => void): void {
    if (this.#stopped) return
    // LM5: no input may be lost, and peers cannot fill the queue. So the machine has stood still for very long, or this program has a bug.
    if (this.#queue.length >= LIMITS.driverInputs) {
      const why = this.#isCommitting ? 'a write to the disk does not end' : 'they come faster than it takes them'
      this.#fail(new AssertionFailure(`${this.#queue.length} inputs wait for the node's machine: ${why}`))
      return
    }
    if (taken !== undefined) this.#awaited.set(input, taken)
    // There is one `work` input per transaction. One in the queue is enough for all that have arrived.
    if (input.kind === 'work') {
      if (this.#hasWork) return
      this.#hasWork = true
    }
    // Other clusters wait for a signed act, and the arbiter for a master's report. So these leave before this node reads on.
    if (input.kind === 'signed' || (input.kind === 'wantReport' && this.#isMaster))
      this.#queue.splice(this.#ahead++, 0, input)
    else this.#queue.push(input)
    this.#schedule()
  }

  /** EL2: a node must notice a stall before it handles what has waited meanwhile, so the stall goes to the front of the queue. */
  enqueueFirst(input: NodeInput): void {
    if (this.#stopped) return
    this.#queue.unshift(input)
    this.#ahead++
    this.#schedule()
  }

  get #isMaster(): boolean {
    return this.#state.election.role.kind === 'master'
  }

  #schedule(): void {
    if (this.#scheduled || this.#isCommitting || this.#queue.length === 0) return
    this.#scheduled = true
    setImmediate(this.#run)
  }

  /** Nothing is processed or sent after this. */
  stop(): void {
    if (this.#stopped) return
    this.#stopped = true
    this.#timers.stop()
  }

  readonly #run = (): void => {
    this.#scheduled = false
    if (this.#stopped || this.#isCommitting) return
    try {
      this.#ports.checkStall()
      const waiting = this.#batch()
      if (!this.#stopped) this.#ports.stepped()
      if (this.#stopped) return
      if (waiting.length > 0 || this.#ports.store.isFlushDue())
        this.#committed = this.#commit(waiting).catch(this.#fail)
      else this.commitExecuted()
      this.#schedule()
      for (const taken of this.#taken) if (!this.#stopped) taken()
      this.#taken.length = 0
    } catch (error) {
      this.#fail(error)
    }
  }

  readonly #fail = (error: unknown): void => {
    if (this.#stopped) return
    this.#stopped = true
    this.#ports.fail(error)
  }

  /** Returns the steps whose outputs wait for a commit: the first one that has promised something, and all after it. */
  #batch(): readonly NodeStep[] {
    const { now } = this.#ports
    const until = now() + LIMITS.iterationMs
    const waiting: NodeStep[] = []
    const { lastTickAt, config } = this.#state.election
    if (this.#isMaster && now() - lastTickAt >= config.heartbeatMs) this.#tickFirst()
    for (let stepped = 0; stepped < BATCH_MAX && this.#queue.length > 0 && !this.#stopped; stepped++) {
      this.#ahead = Math.max(0, this.#ahead - 1)
      const input = this.#queue.shift()!
      const step = this.#step(input)
      if (waiting.length > 0 || step.write.some(isPromise)) waiting.push(step)
      else {
        this.#carryOut(step)
        if (input === TICK) this.#ports.flush()
      }
      // Inputs that arrive on the links meanwhile, such as a heartbeat, wait for one long step at most.
      if (now() >= until) break
    }
    return waiting
  }

  /** EL1: a master's heartbeat leaves before the inputs that wait, any of which may take long. */
  #tickFirst(): void {
    const fired = this.#queue.findIndex((input) => input.kind === 'timer' && input.name === TICK.name)
    if (fired !== -1 && fired < this.#ahead) return
    if (fired !== -1) this.#queue.splice(fired, 1)
    this.#queue.splice(this.#ahead++, 0, TICK)
  }

  #step(input: NodeInput): NodeStep {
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
    if (input.kind === 'work') this.#hasWork = false
    const step = nodeStep(this.#state, input, context)
    this.#state = step.state
    for (const send of step.stream ?? []) perform(send, this)
    store.apply(step.write)
    if (step.rejected !== undefined) rejected(step.rejected, input)
    const taken = this.#awaited.get(input)
    if (taken !== undefined) {
      this.#awaited.delete(input)
      this.#taken.push(taken)
    }
    return step
  }

  #carryOut({ send: sends, timers, events }: NodeStep): void {
    if (this.#stopped) return
    for (const send of sends) {
      this.#lastWords.note(send)
      if (send.kind === 'self') this.enqueue(send.input)
      else this.#ports.perform(send, this)
    }
    for (const { name, after } of timers) this.#setTimer(name, after)
    for (const event of events) this.#ports.observe(event)
  }

  /** A timeout of the round before may have fired during the commit. It must not end the new round. */
  #setTimer(name: NodeTimer, after: Ms | null): void {
    this.#timers.set(name, after)
    if (!name.startsWith('consensus:')) return
    const fired = this.#queue.findIndex((input) => input.kind === 'timer' && input.name === name)
    if (fired !== -1) this.#queue.splice(fired, 1)
  }

  async #commit(waiting: readonly NodeStep[]): Promise<void> {
    this.#isCommitting = true
    this.#ports.flush()
    const repeats = this.#isMaster ? this.#repeatLastWords() : undefined
    try {
      await this.#ports.store.commitInBackground()
    } finally {
      clearInterval(repeats)
    }
    for (const step of waiting) this.#carryOut(step)
    this.#isCommitting = false
    this.#schedule()
  }

  #repeatLastWords(): NodeJS.Timeout {
    const { now, perform } = this.#ports
    const since = now()
    return setInterval(() => {
      if (this.#stopped) return
      const isAsked = this.#queue.some(({ kind }) => kind === 'wantReport')
      try {
        for (const send of this.#lastWords.again(this.#state, now(), { since, isAsked })) perform(send, this)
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

/** True for what must be on disk before anything is sent. The rest is derived from decided blocks and can wait for the next commit. */
function isPromise(write: NodeWrite): boolean {
  switch (write.kind) {
    case 'block':
    case 'transaction':
    case 'state':
    case 'bucket':
    case 'dropBlock':
    case 'dropReceipts':
    case 'compact':
      return false
    default:
      return true
  }
}
