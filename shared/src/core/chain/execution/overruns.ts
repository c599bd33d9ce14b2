/** LE54: how much time a call into a module gets, by the calls that have exceeded their bound. */

import { applicationActions, type SignedTransaction } from '../types.ts'
import { Overrun, type Purpose } from './module-bound.ts'

export interface ModuleCall {
  /** Of the transaction, or the hash of a query's path. */
  readonly id: string
  /** Of a query: the first part of its path. */
  readonly sender: string
  /** The names of its actions, `accept` or `query`. */
  readonly entries: readonly string[]
}

/** The process has ended during this call. */
export interface Death {
  readonly id: string
  readonly sender: string
  readonly entry: string
  readonly at: number
  /** The call was within its limits of time and memory when it was last seen, so something else has probably ended the process. */
  readonly wasOrdinary?: boolean
}

/** What the daemon has measured of a call. */
export interface Measured {
  /** The one that has taken most of the time. */
  readonly entry: string
  /** The time that the call has had on a processor. */
  readonly workedMs: number
}

/** `full` is below `suspectAfter` of the preset `lan`, and far above the heaviest transaction of the built-in ledger. */
export const CALL_MS = { full: 400, vote: 1_000, short: 20, perAction: 0.3, slow: 100 } as const
/** For the slow calls of one action in a block. A correct proposer exceeds its part by one call at most. */
export const BLOCK_MS = { propose: CALL_MS.slow, vote: 5 * (CALL_MS.slow + CALL_MS.full) } as const
/** Calls that are stopped may take this part of the time, and so much at once. */
const WASTE = { part: 0.2, mostMs: 1_000 }
const SUSPECT_MS = 60_000
const BAN_MS = 3_600_000
/** So many ends in ordinary calls within the time of a ban are no accident. */
const ORDINARY_DEATHS = 5
const REMEMBERED = 10_000

export function callOf({ id, transaction }: SignedTransaction): ModuleCall {
  const entries = applicationActions(transaction).map((action) => (action.kind === 'call' ? action.name : action.kind))
  return { id, sender: transaction.sender, entries: ['accept', ...entries] }
}

export function fullMs(purpose: Purpose): number {
  return purpose === 'vote' ? CALL_MS.vote : CALL_MS.full
}

/** The ends that ban a sender or an action now. */
export function banningDeaths(deaths: readonly Death[], now: number): readonly Death[] {
  const recent = deaths.filter(({ at }) => now - at < BAN_MS)
  return recent.length >= ORDINARY_DEATHS ? recent : recent.filter(({ wasOrdinary }) => !wasOrdinary)
}

export class Overruns {
  readonly #deaths: readonly Death[]
  /** Until when, by entry. */
  readonly #suspects = new Map<string, number>()
  /** By id. `MODULE_BUSY`: the short time is too short for it. */
  readonly #stopped = new Map<string, { readonly overrun: Overrun; readonly until: number; readonly ofVote: boolean }>()
  /** The ids of slow transactions that have ended in time at their admission. */
  readonly #admitted = new Set<string>()
  /** Senders whose calls ended in time while nothing was suspect. */
  readonly #known = new Set<string>()
  /** Senders of a call that was stopped. */
  readonly #wasters = new Set<string>()
  /** When the wasted time is paid off. */
  #paidAt = Number.NEGATIVE_INFINITY
  /** When no action is suspect any more. */
  #calmAt = Number.NEGATIVE_INFINITY
  readonly #bansEnd: number
  /** By id: until when a transaction that has ended the node is refused. */
  readonly #fatalUntil = new Map<string, number>()

  constructor(deaths: readonly Death[] = []) {
    this.#deaths = deaths
    this.#bansEnd = Math.max(...deaths.map(({ at }) => at + BAN_MS))
    for (const { id, entry, at, wasOrdinary } of deaths) {
      // After one end in an ordinary call, such as a power cut, the transaction gets a second try.
      const until = wasOrdinary && !this.#fatalUntil.has(id) ? at + SUSPECT_MS : Number.POSITIVE_INFINITY
      if (entry !== 'query') this.#fatalUntil.set(id, until)
    }
  }

  /** Then every transaction gets its full time, unless it is `fatal`. */
  isCalm(now: number): boolean {
    return now >= this.#calmAt && now >= this.#bansEnd
  }

  /** @param now called only for a transaction that has ended the node, because every call comes here */
  fatal(id: string, now: () => number): Overrun | null {
    const until = this.#fatalUntil.get(id)
    return until !== undefined && now() < until ? new Overrun('MODULE_LIMIT', 'it has ended this node before') : null
  }

  suspect({ entries }: ModuleCall, now: number): string | undefined {
    return entries.find((entry) => now < (this.#suspects.get(entry) ?? now))
  }

  /** The time for this call in ms, or why it is not made. */
  allow(call: ModuleCall, purpose: Purpose, now: number): number | Overrun {
    const stopped = this.#stopped.get(call.id)
    const before =
      stopped !== undefined && now < stopped.until && (stopped.ofVote || purpose !== 'vote') ? stopped.overrun : null
    if (before?.code === 'MODULE_LIMIT') return before
    const fatal = this.fatal(call.id, () => now)
    // Another member has tried the transaction, so what this node knows of its sender must not cost that member its turn.
    if (purpose === 'vote') return fatal ?? CALL_MS.vote
    const banned = fatal ?? this.#banned(call, now)
    const suspect = this.suspect(call, now)
    if (banned !== null || suspect === undefined) return banned ?? CALL_MS.full
    if (purpose === 'propose' && this.#admitted.has(call.id)) return CALL_MS.full
    const owedMs = (this.#paidAt - now) * WASTE.part
    const isKnown = this.#known.has(call.sender)
    if (owedMs > (isKnown ? 2 : this.#wasters.has(call.sender) ? 0.8 : 1) * WASTE.mostMs) return mustWait(suspect)
    if (owedMs <= (isKnown ? WASTE.mostMs + CALL_MS.full : 0)) return CALL_MS.full
    return before ?? Math.ceil(CALL_MS.short + CALL_MS.perAction * call.entries.length)
  }

  /** Admission proves little, because it may execute nothing. Anybody can make keys, but the kinds of queries are those of the module. */
  ended(call: ModuleCall, purpose: Purpose, now: number): void {
    const { sender } = call
    if (purpose === 'admit' || this.#known.has(sender)) return
    const isTrusted =
      purpose === 'query' ? !this.#wasters.has(sender) || this.suspect(call, now) === undefined : now >= this.#calmAt
    if (isTrusted) remember(this.#known, sender)
  }

  /** A call has ended in time, but after `CALL_MS.slow`. A block bounds such calls itself; outside it they count as lost time. */
  wasSlow(call: ModuleCall, purpose: Purpose, { entry, workedMs }: Measured, now: number): void {
    if (purpose === 'propose' || purpose === 'vote' || workedMs <= CALL_MS.slow) return
    this.#lose(workedMs, now)
    if (this.suspect(call, now) === undefined) this.#blame(entry, now)
    if (purpose === 'admit') remember(this.#admitted, call.id)
  }

  /** A timer has stopped the call. Only its full time shows that it is beyond the bound. */
  timedOut(call: ModuleCall, purpose: Purpose, limitMs: number, measured: Measured, now: number): Overrun {
    const { entry, workedMs } = measured
    const lostMs = Math.max(workedMs, limitMs)
    if (limitMs < CALL_MS.full) {
      // No action is blamed: a garbage collection can use up so short a time, and correct slow calls would keep their action suspect for good.
      this.#lose(lostMs, now)
      return this.#refuse(call, purpose, mustWait(this.suspect(call, now) ?? entry), now)
    }
    if (workedMs > limitMs / 4)
      return this.exceeded(call, purpose, `takes more than ${limitMs} ms`, { entry, workedMs: lostMs }, now)
    this.#admitted.delete(call.id)
    // A pause of the process makes no action suspect.
    if (workedMs >= CALL_MS.short) {
      this.#lose(lostMs, now)
      this.#blame(entry, now)
    }
    return new Overrun('MODULE_BUSY', `this node had no time for ${entry}`)
  }

  /** @param how such as "overflows the stack" */
  exceeded(call: ModuleCall, purpose: Purpose, how: string, { entry, workedMs }: Measured, now: number): Overrun {
    this.#lose(workedMs, now)
    this.#blame(entry, now)
    return this.#refuse(call, purpose, new Overrun('MODULE_LIMIT', `${entry} ${how}`), now)
  }

  #refuse(call: ModuleCall, purpose: Purpose, overrun: Overrun, now: number): Overrun {
    this.#known.delete(call.sender)
    this.#admitted.delete(call.id)
    remember(this.#wasters, call.sender)
    this.#stopped.set(call.id, { overrun, until: now + SUSPECT_MS, ofVote: purpose === 'vote' })
    if (this.#stopped.size > REMEMBERED) this.#stopped.delete(this.#stopped.keys().next().value!)
    return overrun
  }

  #lose(ms: number, now: number): void {
    this.#paidAt = Math.max(this.#paidAt, now) + ms / WASTE.part
  }

  #blame(entry: string, now: number): void {
    const until = Math.max(now + SUSPECT_MS, this.#paidAt)
    this.#suspects.set(entry, until)
    if (entry !== 'query') this.#calmAt = until
  }

  /** Every transaction passes `accept`, so that is never banned. */
  #banned({ id, sender, entries }: ModuleCall, now: number): Overrun | null {
    const recent = banningDeaths(this.#deaths, now)
    const entry = entries.find((one) => one !== 'accept' && recent.filter((death) => death.entry === one).length > 1)
    const whose =
      entry ?? recent.find((death) => (death.entry === 'query' ? death.id === id : death.sender === sender))?.sender
    return whose === undefined
      ? null
      : new Overrun('MODULE_LIMIT', `a call of ${whose} has ended this node within the last hour`)
  }
}

function mustWait(suspect: string): Overrun {
  return new Overrun('MODULE_BUSY', `too many calls of ${suspect} exceed their limit, so others must wait`)
}

function remember(names: Set<string>, name: string): void {
  if (names.add(name).size > REMEMBERED) names.delete(names.values().next().value!)
}
