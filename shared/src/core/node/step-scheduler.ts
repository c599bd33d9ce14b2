/**
 * Decides in which order a node takes its inputs, where a batch ends, and which outputs wait for the commit (SC1 to SC4 in SPEC.md). The daemon's
 * driver and the simulator both run this class. They supply the machine, the disk and the time.
 */

import type { Instant } from '../../base/ids.ts'
import { LIMITS } from '../../base/limits.ts'
import type { NodeStep } from './current-step.ts'
import type { NodeInput, NodeSend, NodeTimer } from './io.ts'
import { LastWords } from './mastership/last-words.ts'
import type { NodeState } from './state.ts'
import type { NodeWrite } from './store.ts'

export interface SchedulerPorts {
  readonly now: () => Instant
  /** The state after the last step. */
  readonly state: () => NodeState
  /** Runs the machine, sends the step's `stream`, and applies its writes without a commit. Returns null if the process has ended meanwhile. */
  readonly step: (input: NodeInput) => NodeStep | null
  /** Carries out the step's sends, timers and events, in that order. */
  readonly release: (step: NodeStep) => void
  /** Puts the released messages on the wire now, without waiting for the end of the batch. */
  readonly flush: () => void
}

/** The most inputs whose writes share one commit. */
export const BATCH_MAX = 256
const TICK = { kind: 'timer', name: 'election:tick' } as const satisfies NodeInput

export class StepScheduler {
  readonly #ports: SchedulerPorts
  readonly #queue: NodeInput[] = []
  /** The number of inputs at the front of the queue that have priority. */
  #urgent = 0
  #hasWork = false
  #isStopped = false
  /** The steps whose outputs wait for the commit. */
  #uncommitted: NodeStep[] = []
  readonly #callbacks = new Map<NodeInput, () => void>()
  /** The callbacks of the inputs of the last batch. */
  readonly #taken: (() => void)[] = []
  readonly #lastWords = new LastWords()

  constructor(ports: SchedulerPorts) {
    this.#ports = ports
  }

  get queued(): number {
    return this.#queue.length
  }

  /**
   * SC1.
   * @param taken `notifyTaken` calls it after the batch with this input. Not for `work` and timers, which may be merged or discarded.
   */
  enqueue(input: NodeInput, taken?: () => void): void {
    if (taken !== undefined) this.#callbacks.set(input, taken)
    const { kind } = input
    // There is one `work` input per transaction. One in the queue is enough for all that have arrived.
    if (kind === 'work') {
      if (this.#hasWork) return
      this.#hasWork = true
    }
    if (kind === 'stalled') {
      // EL2: a node must notice a stall before it handles what has waited meanwhile.
      this.#queue.unshift(input)
      this.#urgent++
    } else if (kind === 'signed' || (kind === 'wantReport' && this.#ports.state().election.role.kind === 'master')) {
      // Other clusters wait for a signed act, and the arbiter waits for a master's report.
      this.#queue.splice(this.#urgent++, 0, input)
    } else this.#queue.push(input)
  }

  /**
   * SC2, SC3: steps through one batch, and releases the steps before its first promise.
   * @returns true if steps wait for a commit. The caller then commits, calls `committed`, and runs no batch in between.
   */
  runBatch(): boolean {
    const ports = this.#ports
    const began = ports.now()
    const { role, lastTickAt, config } = ports.state().election
    if (role.kind === 'master' && began - lastTickAt >= config.heartbeatMs) this.#prioritizeTick()
    for (let stepped = 0; stepped < BATCH_MAX && this.#queue.length > 0 && !this.#isStopped; stepped++) {
      if (this.#urgent > 0) this.#urgent--
      const input = this.#queue.shift()!
      if (input.kind === 'work') this.#hasWork = false
      const step = ports.step(input)
      if (step === null) break
      const taken = this.#callbacks.get(input)
      if (taken !== undefined) {
        this.#callbacks.delete(input)
        this.#taken.push(taken)
      }
      // A step after a promise may depend on that promise, even if it writes nothing itself.
      if (this.#uncommitted.length > 0 || step.write.some(isPromise)) this.#uncommitted.push(step)
      else {
        this.#release(step)
        if (input === TICK) ports.flush()
      }
      // Inputs that arrive on the links meanwhile, such as a heartbeat, wait for one long step at most.
      if (ports.now() - began >= LIMITS.iterationMs) break
    }
    return this.#uncommitted.length > 0
  }

  /** SC3: the writes of the last batch are on stable storage, so its remaining outputs leave. */
  committed(): void {
    const steps = this.#uncommitted
    this.#uncommitted = []
    for (const step of steps) this.#release(step)
  }

  /** Runs the callbacks of the last batch. They verify further messages, so call this only after the commit has begun. */
  notifyTaken(): void {
    for (const taken of this.#taken) if (!this.#isStopped) taken()
    this.#taken.length = 0
  }

  /** EL11: what a master sends again in each heartbeat interval of a commit that began at `since`. */
  repeatsDuringCommit(since: Instant): readonly NodeSend[] {
    const isAsked = this.#queue.some(({ kind }) => kind === 'wantReport')
    return this.#lastWords.again(this.#ports.state(), this.#ports.now(), { since, isAsked })
  }

  /** No step is taken or released after this. */
  stop(): void {
    this.#isStopped = true
  }

  /** EL1: a master's heartbeat leaves before the inputs that wait, any of which may take long. */
  #prioritizeTick(): void {
    const fired = this.#indexOfTimer(TICK.name)
    if (fired !== -1 && fired < this.#urgent) return
    if (fired !== -1) this.#queue.splice(fired, 1)
    this.#queue.splice(this.#urgent++, 0, TICK)
  }

  #release(step: NodeStep): void {
    if (this.#isStopped) return
    for (const send of step.send) this.#lastWords.note(send)
    this.#ports.release(step)
    // SC4: a timeout of the previous round may have fired during the commit. It must not end the new round.
    for (const { name } of step.timers) {
      const fired = name.startsWith('consensus:') ? this.#indexOfTimer(name) : -1
      if (fired !== -1) this.#queue.splice(fired, 1)
    }
  }

  #indexOfTimer(name: NodeTimer): number {
    return this.#queue.findIndex((input) => input.kind === 'timer' && input.name === name)
  }
}

/** True for a write that must be on disk before anything is sent. The others follow from decided blocks, and can wait for the next commit. */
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
