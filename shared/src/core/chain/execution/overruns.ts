/** LE54: how much time a call into a module gets, by the calls that have exceeded their bound. */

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
}

/** `full` is below `suspectAfter` of the preset `lan`, and far above the heaviest transaction of the built-in ledger. `block`: for one action in a proposal. */
export const CALL_MS = { full: 400, vote: 1_000, short: 20, perAction: 0.3, block: 100 } as const
/** Calls that are stopped may take this part of the time, and so much at once. */
const WASTE = { part: 0.2, mostMs: 1_000 }
const SUSPECT_MS = 60_000
const BAN_MS = 3_600_000
const REMEMBERED = 10_000

export class Overruns {
  readonly #deaths: readonly Death[]
  /** Until when, by entry. */
  readonly #suspects = new Map<string, number>()
  readonly #refused = new Map<string, { readonly overrun: Overrun; readonly until: number; readonly ofVote: boolean }>()
  /** Senders whose calls ended in time while nothing was suspect. */
  readonly #known = new Set<string>()
  /** Senders of a call that was stopped. */
  readonly #wasters = new Set<string>()
  /** When the wasted time is paid off. */
  #paidAt = Number.NEGATIVE_INFINITY
  #calmAt = Number.NEGATIVE_INFINITY
  readonly #bansEnd: number

  constructor(deaths: readonly Death[] = []) {
    this.#deaths = deaths
    this.#bansEnd = Math.max(...deaths.map(({ at }) => at + BAN_MS))
  }

  /** Then every call gets its full time, unless it is `fatal`. */
  isCalm(now: number): boolean {
    return now >= this.#calmAt && now >= this.#bansEnd
  }

  fatal(id: string): Overrun | null {
    return this.#deaths.some((death) => death.id === id && death.entry !== 'query')
      ? new Overrun('MODULE_LIMIT', 'it has ended this node before')
      : null
  }

  suspect({ entries }: ModuleCall, now: number): string | undefined {
    return entries.find((entry) => now < (this.#suspects.get(entry) ?? now))
  }

  /** The time for this call in ms, or why it is not made. */
  allow(call: ModuleCall, purpose: Purpose, now: number): number | Overrun {
    const refused = this.#refused.get(call.id)
    if (refused !== undefined && now < refused.until && (refused.ofVote || purpose !== 'vote')) return refused.overrun
    // Another member has tried the transaction, so what this node knows of its sender must not cost that member its turn.
    if (purpose === 'vote') return this.fatal(call.id) ?? CALL_MS.vote
    const banned = this.fatal(call.id) ?? this.#banned(call, now)
    const suspect = this.suspect(call, now)
    if (banned !== null || suspect === undefined) return banned ?? CALL_MS.full
    const owedMs = (this.#paidAt - now) * WASTE.part
    const isKnown = this.#known.has(call.sender)
    if (owedMs > (isKnown ? 2 : this.#wasters.has(call.sender) ? 0.8 : 1) * WASTE.mostMs)
      return new Overrun('MODULE_BUSY', `too many calls of ${suspect} exceed their limit, so others must wait`)
    if (owedMs <= (isKnown ? WASTE.mostMs + CALL_MS.full : 0)) return CALL_MS.full
    return Math.ceil(CALL_MS.short + CALL_MS.perAction * call.entries.length)
  }

  /** Admission executes nothing. Anybody can make keys, but the kinds of queries are those of the module. */
  ended(sender: string, purpose: Purpose, now: number): void {
    if (purpose === 'admit' || this.#known.has(sender)) return
    if (now >= this.#calmAt || (purpose === 'query' && !this.#wasters.has(sender))) remember(this.#known, sender)
  }

  exceeded(
    call: ModuleCall,
    purpose: Purpose,
    seen: { entry: string; ms: number; overrun: Overrun },
    now: number,
  ): void {
    const { entry, ms, overrun } = seen
    const until = now + SUSPECT_MS
    this.#paidAt = Math.max(this.#paidAt, now) + ms / WASTE.part
    this.#suspects.set(entry, Math.max(until, this.#paidAt))
    this.#calmAt = Math.max(this.#calmAt, until, this.#paidAt)
    if (overrun.code === 'MODULE_BUSY') return
    this.#known.delete(call.sender)
    remember(this.#wasters, call.sender)
    this.#refused.set(call.id, { overrun, until, ofVote: purpose === 'vote' })
    if (this.#refused.size > REMEMBERED) this.#refused.delete(this.#refused.keys().next().value!)
  }

  /** Every transaction passes `accept`, so that is never banned. */
  #banned({ id, sender, entries }: ModuleCall, now: number): Overrun | null {
    const recent = this.#deaths.filter(({ at }) => now - at < BAN_MS)
    const entry = entries.find((one) => one !== 'accept' && recent.filter((death) => death.entry === one).length > 1)
    const whose =
      entry ?? recent.find((death) => (death.entry === 'query' ? death.id === id : death.sender === sender))?.sender
    return whose === undefined
      ? null
      : new Overrun('MODULE_LIMIT', `a call of ${whose} has ended this node within the last hour`)
  }
}

function remember(senders: Set<string>, sender: string): void {
  if (senders.add(sender).size > REMEMBERED) senders.delete(senders.values().next().value!)
}
