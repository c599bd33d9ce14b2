/** AV4: counts in a fixed number of slots of the wall clock. A slot that nothing was added to is unknown. */

import type { ClusterId } from '@baton/shared/base/ids'
import { byName } from '@baton/shared/core/chain/blocks/tokens'
import type { AvailabilitySlot, AvailabilityTotals, MemberTally, Period } from '../../../api/availability.ts'
import { type Latencies, latencyOf, noLatencies } from './latencies.ts'

export const PERIODS = {
  hour: { slotMs: 60_000, slots: 60 },
  day: { slotMs: 900_000, slots: 96 },
} as const satisfies Record<Period, unknown>

type Tally = { -readonly [Name in Exclude<keyof MemberTally, 'cluster'>]: number }

export interface Slot {
  knownMs: number
  stalledMs: number
  blocks: number
  transactions: number
  readonly blockLatencies: Latencies
  readonly clientLatencies: Latencies
  readonly members: Map<ClusterId, Tally>
}

export function tallyOf({ members }: Pick<Slot, 'members'>, cluster: ClusterId): Tally {
  const tally = members.get(cluster) ?? { voted: 0, missed: 0, outageMs: 0, switches: 0 }
  members.set(cluster, tally)
  return tally
}

export class Timeline {
  readonly slotMs: number
  readonly #length: number
  /** By the time at which they begin. */
  readonly #slots: Map<number, Slot>

  constructor(period: Period, slots: Map<number, Slot>) {
    this.slotMs = PERIODS[period].slotMs
    this.#length = PERIODS[period].slots
    this.#slots = slots
  }

  /** Null before the period. */
  slotAt(at: number, now: number): Slot | null {
    if (at < this.#firstFrom(now)) return null
    const from = at - (at % this.slotMs)
    const known = this.#slots.get(from)
    if (known !== undefined) return known
    if (this.#slots.size >= this.#length) this.#dropFarthest(now)
    const slot = emptySlot()
    this.#slots.set(from, slot)
    return slot
  }

  /** Calls `add` for each slot with the part of this time that lies in it. */
  spread(from: number, to: number, now: number, add: (slot: Slot, ms: number) => void): void {
    for (let at = Math.max(from, this.#firstFrom(now)); at < to;) {
      const end = Math.min(to, at - (at % this.slotMs) + this.slotMs)
      add(this.slotAt(at, now)!, end - at)
      at = end
    }
  }

  slots(now: number): readonly AvailabilitySlot[] {
    return this.#period(now).map(([from, { blockLatencies, clientLatencies, members, ...counts }]) => {
      const length = Math.min(this.slotMs, now - from)
      // A clock that was set back passes a slot twice.
      const knownMs = Math.min(length, counts.knownMs)
      return {
        from,
        ...counts,
        knownMs,
        unknownMs: length - knownMs,
        blockLatency: latencyOf(blockLatencies),
        clientLatency: latencyOf(clientLatencies),
        members: listOf(members),
      }
    })
  }

  totals(now: number): AvailabilityTotals {
    const all = emptySlot()
    for (const [, { knownMs, members }] of this.#period(now)) {
      all.knownMs += Math.min(this.slotMs, knownMs)
      for (const [cluster, { voted, missed, outageMs, switches }] of members) {
        const sum = tallyOf(all, cluster)
        sum.voted += voted
        sum.missed += missed
        sum.outageMs += outageMs
        sum.switches += switches
      }
    }
    return { knownMs: all.knownMs, members: listOf(all.members) }
  }

  #period(now: number): readonly (readonly [from: number, slot: Slot])[] {
    return Array.from({ length: this.#length }, (_, index) => {
      const from = this.#firstFrom(now) + index * this.slotMs
      return [from, this.#slots.get(from) ?? NO_SLOT]
    })
  }

  #firstFrom(now: number): number {
    return now - (now % this.slotMs) - (this.#length - 1) * this.slotMs
  }

  /** Only one goes for each new one, so a clock that is wrong for a moment does not erase the period. */
  #dropFarthest(now: number): void {
    const distance = (from: number) => (from > now ? Number.POSITIVE_INFINITY : now - from)
    const farthest = [...this.#slots.keys()].reduce((a, b) => (distance(b) > distance(a) ? b : a))
    this.#slots.delete(farthest)
  }
}

const NO_SLOT = emptySlot()

function emptySlot(): Slot {
  const counts = { knownMs: 0, stalledMs: 0, blocks: 0, transactions: 0 }
  return { ...counts, blockLatencies: noLatencies(), clientLatencies: noLatencies(), members: new Map() }
}

function listOf(members: Slot['members']): readonly MemberTally[] {
  return [...members].sort(([a], [b]) => byName(a, b)).map(([cluster, tally]) => ({ cluster, ...tally }))
}
