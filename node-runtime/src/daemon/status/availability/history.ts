/** AV2, AV3: turns the blocks that a node executes, and what its master tells, into the timelines. It has no clock of its own. */
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { Attendance, VoteRun } from '@baton/shared/formats/peer-messages'
import { type Availability, type AvailabilityTotals, hasVoted, type Period } from '../../../api/availability.ts'
import { LATE_MS } from '../chain-watch.ts'
import { addLatencies, addLatency, noLatencies } from './latencies.ts'
import { type Slot, Timeline, tallyOf } from './timeline.ts'
import { extendRuns, runAt } from './vote-runs.ts'
import { LATE_TICKS } from './vote-watch.ts'

/** The master's word covers the time since its last one, if that is no longer ago than this. */
const COVERED_MS = 3_000
/** A block waits so long for the master's word. */
const WAIT_TICKS = 2 * LATE_TICKS + 2
export const RUNS_KEPT = 2_048
const STALL_PARTS_KEPT = 256
/** The clocks of two members may differ by this much before a block seems to be from the time of a stall. */
const CLOCKS_APART_MS = 5_000

/** What outlasts the process. */
export interface StoredHistory {
  /** The last block that was counted. */
  height: number
  readonly runs: VoteRun[]
  readonly masters: Map<ClusterId, NodeId>
  readonly hour: Map<number, Slot>
  readonly day: Map<number, Slot>
}

export interface CountedBlock {
  readonly height: number
  /** Its date. */
  readonly time: number
  readonly transactions: number
  readonly voters: readonly ClusterId[]
}

interface Span {
  readonly from: number
  readonly to: number
}

interface Stall {
  /** The tip. */
  readonly height: number
  readonly parts: (Span & { readonly absent: readonly ClusterId[] })[]
}

export function noHistory(): StoredHistory {
  return { height: 0, runs: [], masters: new Map(), hour: new Map(), day: new Map() }
}

export class History {
  readonly stored: StoredHistory
  readonly #timelines: Readonly<Record<Period, Timeline>>
  readonly #both: readonly Timeline[]
  /** The longest time between two blocks of a chain that has not stalled. */
  readonly #idleMs: () => number
  readonly #waiting: { readonly block: CountedBlock; readonly executedAt: number; readonly tick: number }[] = []
  #clients = noLatencies()
  #ticks = 0
  #knownUntil = 0
  /** The date of the last block that was counted. */
  #blockAt: number | null = null
  #stall: Stall | null = null
  /** Since then, the time is known, and has had neither a block nor a stall. */
  #quietSince = 0

  constructor(stored: StoredHistory, idleMs: () => number) {
    this.stored = stored
    this.#idleMs = idleMs
    this.#timelines = { hour: new Timeline('hour', stored.hour), day: new Timeline('day', stored.day) }
    this.#both = Object.values(this.#timelines)
  }

  executed(block: CountedBlock, now: number): void {
    // After a crash, a node executes its last blocks again.
    if (block.height <= this.stored.height && block.time < now - COVERED_MS) return
    this.#quietSince = now
    this.#waiting.push({ block, executedAt: now, tick: this.#ticks })
  }

  clientWaited(ms: number): void {
    addLatency(this.#clients, ms)
  }

  /** @param voters and `tip` as they are now */
  told({ runs, chain, absent }: Attendance, voters: readonly ClusterId[], tip: number, now: number): void {
    for (const run of runs) extendRuns(this.stored.runs, run)
    this.stored.runs.splice(0, this.stored.runs.length - RUNS_KEPT)
    if (chain === 'unseen') return
    const span = { from: this.#isCovered(now) ? this.#knownUntil : now, to: now }
    if (!this.#isCovered(now)) this.#quietSince = now
    this.#knownUntil = now
    this.#spread(span, now, (slot, ms) => {
      slot.knownMs += ms
      for (const cluster of voters) tallyOf(slot, cluster)
    })
    if (chain !== 'stalled') return
    // A stall is noticed only when its block has been late for a while.
    const from = Math.min(span.from, Math.max(this.#quietSince, now - LATE_MS))
    this.#quietSince = now
    this.#noteStall(tip, { from, to: now, absent: absent.filter((one) => voters.includes(one)) })
  }

  /** @param since the date of its grant */
  masterIs(cluster: ClusterId, node: NodeId, since: () => number, now: number): void {
    const before = this.stored.masters.get(cluster)
    this.stored.masters.set(cluster, node)
    if (before === undefined || before === node) return
    for (const slot of this.#slotsAt(Math.min(since(), now), now)) tallyOf(slot, cluster).switches++
  }

  /** Counts what has waited. @param isLast no word of the master will follow */
  tick(now: number, isLast = false): void {
    this.#ticks++
    const toldUpTo = this.stored.runs.at(-1)?.to ?? 0
    const waits = this.#waiting.findIndex(
      ({ block, tick }) => !isLast && block.height > toldUpTo && this.#ticks - tick <= WAIT_TICKS,
    )
    for (const { block, executedAt } of this.#waiting.splice(0, waits === -1 ? this.#waiting.length : waits)) {
      this.#count(block, Math.min(executedAt, now), now)
    }
    if (this.#clients.counts.size === 0) return
    for (const slot of this.#slotsAt(now, now)) addLatencies(slot.clientLatencies, this.#clients)
    this.#clients = noLatencies()
  }

  runAt(height: number): VoteRun | null {
    return runAt(this.stored.runs, height)
  }

  view(period: Period, now: number): Omit<Availability, 'node'> {
    const timeline = this.#timelines[period]
    // The time since the master's last word is not unknown while the next word can cover it.
    const until = this.#isCovered(now) ? this.#knownUntil : now
    return { ...timeline.totals(until), slotMs: timeline.slotMs, slots: timeline.slots(until) }
  }

  lastDay(now: number): AvailabilityTotals {
    return this.#timelines.day.totals(now)
  }

  #isCovered(now: number): boolean {
    return now >= this.#knownUntil && now - this.#knownUntil <= COVERED_MS
  }

  #count({ height, time, transactions, voters }: CountedBlock, executedAt: number, now: number): void {
    const at = Math.min(time, executedAt)
    const run = this.runAt(height)
    if (run?.complete !== true) this.#doubtStall(height, at, now)
    for (const slot of this.#slotsAt(at, now)) {
      slot.blocks++
      slot.transactions += transactions
      if (run?.complete) addLatency(slot.blockLatencies, executedAt - at)
      for (const cluster of voters) {
        const voted = hasVoted(run, cluster)
        if (voted !== null) tallyOf(slot, cluster)[voted ? 'voted' : 'missed']++
      }
    }
    const missing = run?.missing.filter((one) => voters.includes(one)) ?? []
    if (missing.length > 0) this.#addOutage(this.#timeOfBlock(at), missing, 1, now)
    this.stored.height = height
    this.#blockAt = at
  }

  /** Since the block before, without the time that is counted as a stall. */
  #timeOfBlock(at: number): Span {
    const stalledUntil = this.#stall?.parts.at(-1)?.to ?? 0
    const before = Math.max(this.#blockAt ?? at, at - this.#idleMs() - COVERED_MS)
    return { from: stalledUntil <= at ? Math.max(before, stalledUntil) : before, to: at }
  }

  #noteStall(height: number, part: Stall['parts'][number]): void {
    this.#spread(part, part.to, (slot, ms) => {
      slot.stalledMs += ms
    })
    this.#addOutage(part, part.absent, 1, part.to)
    if (this.#stall?.height !== height) this.#stall = { height, parts: [] }
    const { parts } = this.#stall
    const last = parts.at(-1)
    const continues = last?.to === part.from && last.absent.join() === part.absent.join()
    if (continues) parts.splice(-1, 1, { ...last, to: part.to })
    else if (parts.push(part) > STALL_PARTS_KEPT) parts.shift()
  }

  /**
   * AV3: a block from the time of a stall shows that the chain moved, and that this cluster was cut off. That time becomes unknown. The first block
   * after a stall shows nothing, because it may have been proposed before.
   */
  #doubtStall(height: number, at: number, now: number): void {
    const stall = this.#stall
    if (stall === null || height <= stall.height + 1 || at >= stall.parts.at(-1)!.to - CLOCKS_APART_MS) return
    this.#stall = null
    for (const { from, to, absent } of stall.parts) {
      const span = { from: Math.max(from, at), to }
      this.#addOutage(span, absent, -1, now)
      this.#spread(span, now, (slot, ms) => {
        slot.knownMs = Math.max(0, slot.knownMs - ms)
        slot.stalledMs = Math.max(0, slot.stalledMs - ms)
      })
    }
  }

  #addOutage(span: Span, clusters: readonly ClusterId[], sign: 1 | -1, now: number): void {
    this.#spread(span, now, (slot, ms) => {
      for (const cluster of clusters) {
        const tally = tallyOf(slot, cluster)
        tally.outageMs = Math.max(0, tally.outageMs + sign * ms)
      }
    })
  }

  #spread({ from, to }: Span, now: number, add: (slot: Slot, ms: number) => void): void {
    for (const timeline of this.#both) timeline.spread(from, Math.min(to, now), now, add)
  }

  #slotsAt(at: number, now: number): readonly Slot[] {
    return this.#both.flatMap((timeline) => timeline.slotAt(at, now) ?? [])
  }
}
