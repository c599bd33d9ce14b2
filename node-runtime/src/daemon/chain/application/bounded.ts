/**
 * LE53: bounds the calls into a module by a timer. An interpreter that counts steps would give all nodes the same limit, but it would not count the work
 * of built-in functions, and released modules import `node:crypto`. A timer differs between nodes, so it only refuses, and decides no result.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { EventBudget } from '@baton/shared/base/event-budget'
import type { Instant, Ms } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import type { LongWork } from '@baton/shared/base/long-work'
import type { Application } from '@baton/shared/core/chain/application'
import {
  BOUND,
  isStackOverflow,
  type MaybeBounded,
  type ModuleBound,
  Overrun,
  type Purpose,
  type SlowTimes,
} from '@baton/shared/core/chain/execution/module-bound'
import {
  CALL_MS,
  callOf,
  fullMs,
  type Measured,
  type ModuleCall,
  Overruns,
} from '@baton/shared/core/chain/execution/overruns'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { threadWorkMs } from '../../../platform/processor-wait.ts'
import { PULSE } from '../../../platform/program/pulse.ts'
import { keepLoopsStoppable, TIMED_OUT, withinMs } from '../../../platform/program/time-limit.ts'
import type { ModuleDeath } from '../../host/last-ends.ts'
import { routed, StoppableInstance } from './instances.ts'
import { ALLOCATION_BYTES_MAX, watchAllocations } from './large-allocations.ts'
import { leaveModuleCode } from './log-faults.ts'
import { leaveSeal } from './sealed.ts'
import { withEachCall, withMethods } from './with-methods.ts'

/** After a shared timer has fired, each call has its own for so long. Otherwise a starved node could begin the same work for ever. */
const UNSHARED_MS = 5_000
/** A query that pauses gets so many times the limit of one call in all. */
const QUERY_FACTOR = 3
/** The third instance runs code that is not optimized yet, and must not be stopped for that. */
const CONFIRM_MS = 3 * CALL_MS.vote
const LOGGED = { told: 10, windowMs: 60_000 as Ms, sources: 32 }
/**
 * As arguments, these fill two thirds of the stack below a trial. Optimized code has smaller frames, so without a margin a recursion could fit on the
 * masters, and overflow on a node that has just started.
 */
const STACK_MARGIN_WORDS = 80_000
let stackMargin: readonly number[] | undefined

/** A bounded call. */
interface Running {
  readonly call: ModuleCall
  readonly instance: StoppableInstance
  entry: string
  /** When the code of the module that runs now was entered. */
  since: number | null
  /** Counts also if the module catches the error. */
  excess: string | null
  slow: SlowTimes | null
}

let running: Running | null = null

export interface BoundPorts {
  readonly module: string
  readonly log: Pick<Log, 'error'>
  /** Asked at the first call. */
  readonly deaths: () => readonly ModuleDeath[]
  /** Another instance of the module. */
  readonly load: () => Promise<Application>
}

export async function bounded(application: Application, ports: BoundPorts): Promise<MaybeBounded> {
  keepLoopsStoppable()
  const second = new StoppableInstance(await ports.load(), ports.load)
  const third = new StoppableInstance(await ports.load(), ports.load)
  PULSE.noteModule()
  watchAllocations((method) => {
    if (running === null) return
    running.excess ??= `needs more than ${ALLOCATION_BYTES_MAX / 2 ** 20} MiB in one ${method}()`
    throw new RangeError(running.excess)
  })
  return withMethods(
    withEachCall(
      routed(application, () => running?.instance),
      watched,
    ),
    {
      [BOUND]: new TimedBound(ports, second, third),
    } as Partial<MaybeBounded>,
  )
}

function watched<Result>(run: () => Result, entry?: string): Result {
  const own = running
  if (own === null) return run()
  if (entry !== undefined) {
    own.entry = entry
    PULSE.at(entry)
  }
  own.since = performance.now()
  try {
    return run()
  } catch (error) {
    noteOverflow(own, error)
    throw error
  } finally {
    countTime(own)
  }
}

/** The depth at which the stack ends differs between nodes, so it must not become a receipt. */
function noteOverflow(own: Running, error: unknown): void {
  if (isStackOverflow(error)) own.excess ??= 'overflows the stack'
}

function countTime(own: Running): void {
  const ms = own.since === null ? 0 : performance.now() - own.since - CALL_MS.perAction
  own.since = null
  if (ms <= 0) return
  own.slow ??= new Map()
  add(own.slow, own.entry, ms)
}

function add(times: SlowTimes, entry: string, ms: number): void {
  times.set(entry, (times.get(entry) ?? 0) + ms)
}

/** Not the entry that runs last: a sender could let the time end in an action that it has chosen. */
function slowestOf({ slow, entry }: Running): string {
  return slow === null ? entry : [...slow].reduce((a, b) => (b[1] > a[1] ? b : a))[0]
}

/** Unix time that does not jump. */
const now = () => performance.timeOrigin + performance.now()

class TimedBound implements ModuleBound {
  readonly #ports: BoundPorts
  readonly #second: StoppableInstance
  readonly #third: StoppableInstance
  #isConfirming = false
  readonly #logged = new EventBudget<string>(LOGGED)
  #known: Overruns | undefined
  /** When the timer that runs has begun, by the clock and by the work of this thread. */
  #timer = { at: 0, workedMs: 0 }
  #isShared = false
  #sharesFrom = 0

  constructor(ports: BoundPorts, second: StoppableInstance, third: StoppableInstance) {
    this.#ports = ports
    this.#second = second
    this.#third = third
  }

  get isIntact(): boolean {
    return this.#second.stoppedIn.size === 0
  }

  get #overruns(): Overruns {
    this.#known ??= new Overruns(this.#ports.deaths().filter(({ module }) => module === this.#ports.module))
    return this.#known
  }

  doubt(signed: SignedTransaction): Overrun | null {
    const entry = this.isIntact ? undefined : callOf(signed).entries.find((one) => this.#second.stoppedIn.has(one))
    return entry === undefined
      ? null
      : new Overrun('MODULE_BUSY', `it fails after a call of ${entry} was stopped, so it waits for a new instance`)
  }

  confirm<Result>(signed: SignedTransaction, purpose: Purpose, run: () => Result, slow: SlowTimes): Result | Overrun {
    if (this.#third.stoppedIn.size > 0)
      return new Overrun('MODULE_BUSY', 'calls were stopped in both instances for trials, so it waits for a new one')
    // A confirmation needs a timer of its own, so `sliced` begins this work anew.
    if (this.#isShared) return new Overrun('MODULE_BUSY', 'a call before it was stopped')
    this.#isConfirming = true
    try {
      return this.#alone(callOf(signed), purpose, CONFIRM_MS, run, slow)
    } finally {
      this.#isConfirming = false
    }
  }

  suspects(signed: SignedTransaction): boolean {
    return !this.#isShared && this.#overruns.suspect(callOf(signed), now()) !== undefined
  }

  call<Result>(signed: SignedTransaction, purpose: Purpose, run: () => Result, slow?: SlowTimes): Result | Overrun {
    const call = callOf(signed)
    if (this.#isShared) return this.#overruns.fatal(call.id, now) ?? this.#run(call, purpose, run, slow)
    const limit = this.#overruns.allow(call, purpose, now())
    return limit instanceof Overrun ? limit : this.#alone(call, purpose, limit, run, slow)
  }

  *sliced<Result>(purpose: Purpose, begin: () => LongWork<Result>): LongWork<Result> {
    for (let steps = begin(); ; yield) {
      if (!this.isIntact || now() < this.#sharesFrom || !this.#overruns.isCalm(now())) return yield* steps
      const next = this.#shared(purpose, steps)
      if (next === TIMED_OUT || (!this.isIntact && purpose !== 'admit')) steps = begin()
      else if (next.done === true) return next.value
    }
  }

  *query<Result>(path: string, steps: LongWork<Result>): LongWork<Result | Overrun> {
    const call = { id: sha256(Buffer.from(path)), sender: /^[\w-]{0,64}/.exec(path)![0], entries: ['query'] }
    const limit = this.#overruns.allow(call, 'query', now())
    if (limit instanceof Overrun) return limit
    let workedMs = 0
    for (; workedMs < QUERY_FACTOR * limit; yield) {
      const next = this.#alone(call, 'query', limit, () => slice(steps))
      if (next instanceof Overrun) return next
      if (next.done === true) return next.value
      workedMs += this.#workedMs()
    }
    const overrun = this.#overruns.timedOut(call, 'query', QUERY_FACTOR * limit, { entry: 'query', workedMs }, now())
    return this.#told(call, 'query', overrun)
  }

  /** A slice begins no call after its end, so each call gets its full time. */
  #shared<Result>(purpose: Purpose, steps: LongWork<Result>) {
    this.#isShared = true
    try {
      const next = this.#timed(purpose, fullMs(purpose) + LIMITS.blockSliceMs, () => slice(steps))
      if (next !== TIMED_OUT) return next
      this.#sharesFrom = now() + UNSHARED_MS
      if (running !== null) this.#stopped(running, purpose, fullMs(purpose))
      return next
    } finally {
      this.#isShared = false
    }
  }

  #alone<Result>(call: ModuleCall, purpose: Purpose, limit: number, run: () => Result, slow?: SlowTimes) {
    const result = this.#timed(purpose, limit, () => this.#run(call, purpose, run, slow))
    if (result !== TIMED_OUT) return result
    // The timer can fire before the call has begun, or after its end.
    return running === null
      ? new Overrun('MODULE_BUSY', 'this node had no time for it')
      : this.#stopped(running, purpose, limit)
  }

  #timed<Result>(purpose: Purpose, ms: number, run: () => Result): Result | typeof TIMED_OUT {
    this.#timer = { at: now(), workedMs: threadWorkMs() }
    const hasMargin = (purpose === 'propose' || purpose === 'vote') && !this.#isConfirming
    const result = withinMs(ms, hasMargin ? () => withStackMargin(run) : run)
    if (result !== TIMED_OUT) return result
    // No `finally` around the call has run.
    PULSE.leave()
    leaveSeal()
    leaveModuleCode()
    return result
  }

  #workedMs(): number {
    return threadWorkMs() - this.#timer.workedMs
  }

  /** Under a timer. If that fires, `running` stays. */
  #run<Result>(call: ModuleCall, purpose: Purpose, run: () => Result, slow?: SlowTimes): Result | Overrun {
    const instance = this.#isConfirming ? this.#third : this.#second
    const own: Running = { call, instance, entry: call.entries[0]!, since: null, excess: null, slow: null }
    let result: Result | undefined
    running = own
    PULSE.enter(this.#ports.module, call.id, call.sender)
    try {
      result = run()
    } catch (error) {
      noteOverflow(own, error)
      if (own.excess === null) throw error
    } finally {
      if (own.excess !== null) instance.stopped(own.entry)
      PULSE.leave()
      running = null
    }
    if (own.excess !== null) {
      const measured = { entry: own.entry, workedMs: this.#workedMs() }
      return this.#told(call, own.entry, this.#overruns.exceeded(call, purpose, own.excess, measured, now()))
    }
    this.#overruns.ended(call, purpose, this.#timer.at)
    if (slow !== undefined && own.slow !== null) for (const [entry, ms] of own.slow) add(slow, entry, ms)
    if (now() - this.#timer.at > CALL_MS.slow) this.#overruns.wasSlow(call, purpose, this.#measured(own), now())
    return result as Result
  }

  #measured(own: Running): Measured {
    return { entry: slowestOf(own), workedMs: this.#workedMs() }
  }

  #stopped(own: Running, purpose: Purpose, limit: number): Overrun {
    running = null
    countTime(own)
    own.instance.stopped(own.entry)
    const measured = this.#measured(own)
    return this.#told(own.call, measured.entry, this.#overruns.timedOut(own.call, purpose, limit, measured, now()))
  }

  #told({ id, sender }: ModuleCall, action: string, overrun: Overrun): Overrun {
    const { module, log } = this.#ports
    // No timer must stop the logger.
    process.nextTick(() => {
      this.#logged.settle(now() as Instant)
      if (!this.#logged.spend(`${overrun.code} ${action}`, now() as Instant)) return
      const whose = action === 'query' ? { path: sender } : { sender, transaction: id }
      log.error(
        { event: 'module-limit', code: overrun.code, module, action, ...whose },
        `a call into the module is refused: ${overrun.why}`,
      )
    })
    return overrun
  }
}

function withStackMargin<Result>(run: () => Result): Result {
  stackMargin ??= new Array(STACK_MARGIN_WORDS).fill(0)
  return Reflect.apply(run, undefined, stackMargin)
}

function slice<Result>(steps: LongWork<Result>) {
  for (const end = performance.now() + LIMITS.blockSliceMs; ;) {
    const next = steps.next()
    if (next.done === true || performance.now() >= end) return next
  }
}
