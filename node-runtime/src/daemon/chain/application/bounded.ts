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
  type MaybeBounded,
  type ModuleBound,
  Overrun,
  type Purpose,
} from '@baton/shared/core/chain/execution/module-bound'
import { CALL_MS, type ModuleCall, Overruns } from '@baton/shared/core/chain/execution/overruns'
import { applicationActions, type SignedTransaction } from '@baton/shared/core/chain/types'
import { threadWorkMs } from '../../../platform/processor-wait.ts'
import { PULSE } from '../../../platform/program/pulse.ts'
import { keepLoopsStoppable, TIMED_OUT, withinMs } from '../../../platform/program/time-limit.ts'
import type { ModuleDeath } from '../../host/last-ends.ts'
import { Instances } from './instances.ts'
import { ALLOCATION_BYTES_MAX, watchAllocations } from './large-allocations.ts'
import { leaveModuleCode } from './log-faults.ts'
import { leaveSeal } from './sealed.ts'
import { withEachCall, withMethods } from './with-methods.ts'

/** For the calls that share a timer. After it has fired, each call has its own for a while. */
const SHARED = { ms: 200, pauseMs: 5_000 }
/** A query that pauses gets so many times the limit of one call in all. */
const QUERY_FACTOR = 3
const LOGGED = { told: 10, windowMs: 60_000 as Ms, sources: 8 }

/** Of the bounded call that runs. `excess` counts also if the module catches the error. */
let running: { entry: string; excess: string | null; spent: Map<string, number> | null } | null = null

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
  const instances = new Instances(application, await ports.load(), ports.load)
  PULSE.noteModule()
  watchAllocations((method) => {
    if (running === null) return
    running.excess ??= `needs more than ${ALLOCATION_BYTES_MAX / 2 ** 20} MiB in one ${method}()`
    throw new RangeError(running.excess)
  })
  const routed = instances.routed(() => running !== null)
  return withMethods(withEachCall(routed, watched), {
    [BOUND]: new TimedBound(ports, instances),
  } as Partial<MaybeBounded>)
}

function watched<Result>(run: () => Result, entry?: string): Result {
  if (running === null) return run()
  if (entry !== undefined) {
    running.entry = entry
    PULSE.at(entry)
  }
  const { spent } = running
  const began = spent === null ? 0 : performance.now()
  try {
    return run()
  } catch (error) {
    // The depth at which the stack ends differs between nodes, so it must not become a receipt.
    if (error instanceof RangeError && /call stack/.test(error.message)) running.excess ??= 'overflows the stack'
    throw error
  } finally {
    spent?.set(running.entry, (spent.get(running.entry) ?? 0) + performance.now() - began)
  }
}

/** Unix time that does not jump. */
const now = () => performance.timeOrigin + performance.now()

class TimedBound implements ModuleBound {
  readonly #ports: BoundPorts
  readonly #instances: Instances
  /** The time of each entry in the block that is being proposed. */
  readonly #spent = new Map<string, number>()
  readonly #logged = new EventBudget<string>(LOGGED)
  #known: Overruns | undefined
  /** When the slice with the shared timer began; null outside one. */
  #sharedSince: number | null = null
  #sharesFrom = 0

  constructor(ports: BoundPorts, instances: Instances) {
    this.#ports = ports
    this.#instances = instances
  }

  get isIntact(): boolean {
    return this.#instances.isIntact
  }

  hasTimeFor(signed: SignedTransaction): boolean {
    for (const [entry, ms] of this.#spent)
      if (ms > CALL_MS.block && callOf(signed).entries.includes(entry)) return false
    return true
  }

  get #overruns(): Overruns {
    this.#known ??= new Overruns(this.#ports.deaths().filter(({ module }) => module === this.#ports.module))
    return this.#known
  }

  suspects(signed: SignedTransaction): boolean {
    if (this.#sharedSince !== null) return false
    return this.#overruns.suspect(callOf(signed), now()) !== undefined
  }

  call<Result>(signed: SignedTransaction, purpose: Purpose, run: () => Result): Result | Overrun {
    const call = callOf(signed)
    const limit =
      this.#sharedSince === null ? this.#overruns.allow(call, purpose, now()) : this.#overruns.fatal(call.id)
    return limit instanceof Overrun ? limit : this.#run(call, purpose, limit, run)
  }

  *sliced<Result>(begin: () => LongWork<Result>): LongWork<Result> {
    const anew = () => {
      this.#spent.clear()
      return begin()
    }
    for (let steps = anew(); ; yield) {
      if (now() < this.#sharesFrom || !this.#overruns.isCalm(now())) return yield* steps
      const next = this.#shared(steps)
      if (next === TIMED_OUT) steps = anew()
      else if (next.done === true) return next.value
    }
  }

  *query<Result>(path: string, steps: LongWork<Result>): LongWork<Result | Overrun> {
    const call = { id: sha256(Buffer.from(path)), sender: /^[\w-]{0,64}/.exec(path)![0], entries: ['query'] }
    const limit = this.#overruns.allow(call, 'query', now())
    if (limit instanceof Overrun) return limit
    let ms = 0
    for (; ms < QUERY_FACTOR * limit; yield) {
      const began = threadWorkMs()
      const next = this.#run(call, 'query', limit, () => slice(steps))
      if (next instanceof Overrun) return next
      if (next.done === true) return next.value
      ms += threadWorkMs() - began
    }
    return this.#exceeded(call, 'query', 'query', ms, `takes more than ${QUERY_FACTOR * limit} ms`)
  }

  #shared<Result>(steps: LongWork<Result>) {
    this.#sharedSince = now()
    try {
      const next = this.#stoppable(SHARED.ms, () => slice(steps))
      if (next === TIMED_OUT) this.#sharesFrom = now() + SHARED.pauseMs
      return next
    } finally {
      this.#sharedSince = null
    }
  }

  /** @param limit null under the shared timer */
  #run<Result>(call: ModuleCall, purpose: Purpose, limit: number | null, run: () => Result): Result | Overrun {
    const own = {
      entry: call.entries[0]!,
      excess: null as string | null,
      spent: purpose === 'propose' ? this.#spent : null,
    }
    const began = limit === null ? 0 : threadWorkMs()
    let result: Result | typeof TIMED_OUT = TIMED_OUT
    running = own
    PULSE.enter(this.#ports.module, call.id, call.sender)
    try {
      result = limit === null ? run() : this.#stoppable(limit, run)
    } catch (error) {
      if (own.excess === null) throw error
    } finally {
      if (own.excess !== null) this.#instances.stopped()
      running = null
      PULSE.leave()
    }
    const ms = limit === null ? 0 : threadWorkMs() - began
    const isLate = result === TIMED_OUT || ms > CALL_MS.vote
    if (!isLate && own.excess === null) {
      this.#overruns.ended(call.sender, purpose, this.#sharedSince ?? now())
      return result as Result
    }
    // A call that has hardly had the processor is not shown to be too long.
    const excess = own.excess ?? (ms > limit! / 4 ? `takes more than ${limit} ms` : null)
    return this.#exceeded(call, purpose, own.entry, isLate ? Math.max(ms, limit ?? 0) : ms, excess)
  }

  /** Does what the `finally` blocks around a call would have done. */
  #stoppable<Result>(ms: number, run: () => Result): Result | typeof TIMED_OUT {
    const result = withinMs(ms, run)
    if (result !== TIMED_OUT) return result
    if (running !== null) this.#instances.stopped()
    running = null
    PULSE.leave()
    leaveSeal()
    leaveModuleCode()
    return result
  }

  #exceeded(call: ModuleCall, purpose: Purpose, entry: string, ms: number, excess: string | null): Overrun {
    const overrun =
      excess === null
        ? new Overrun('MODULE_BUSY', `this node had no time for ${entry}`)
        : new Overrun('MODULE_LIMIT', `${entry} ${excess}`)
    this.#overruns.exceeded(call, purpose, { entry, ms, overrun }, now())
    const { module, log } = this.#ports
    // The shared timer must not stop the logger.
    process.nextTick(() => {
      this.#logged.settle(now() as Instant)
      if (!this.#logged.spend(entry, now() as Instant)) return
      const whose = purpose === 'query' ? { path: call.sender } : { sender: call.sender, transaction: call.id }
      log.error(
        { event: 'module-limit', code: overrun.code, module, action: entry, ...whose },
        `a call into the module is refused: ${overrun.why}`,
      )
    })
    return overrun
  }
}

function callOf({ id, transaction }: SignedTransaction): ModuleCall {
  const entries = applicationActions(transaction).map((action) => (action.kind === 'call' ? action.name : action.kind))
  return { id, sender: transaction.sender, entries: ['accept', ...entries] }
}

function slice<Result>(steps: LongWork<Result>) {
  for (const end = performance.now() + LIMITS.blockSliceMs; ; ) {
    const next = steps.next()
    if (next.done === true || performance.now() >= end) return next
  }
}
