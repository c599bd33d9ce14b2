/** AV5: what a slot says about a member, or about the chain. The drawing and its text form both come from this. */
import type { AvailabilitySlot, MemberTally } from '../../../../api/availability.ts'

/** Less than this is a few missing votes under load, and no outage. */
const OUTAGE_MS = 2_000

/** `partly`: nothing was wrong in the part that is known. `none`: the member had no vote. */
export type State = 'good' | 'partly' | 'missed' | 'outage' | 'unknown' | 'none'

export interface Cell extends Omit<MemberTally, 'cluster'> {
  readonly from: number
  readonly to: number
  readonly unknownMs: number
  readonly state: State
}

const NOTHING = { voted: 0, missed: 0, outageMs: 0, switches: 0 }

export function memberCell(slot: AvailabilitySlot, cluster: string): Cell {
  const tally = slot.members.find((one) => one.cluster === cluster)
  const cell = cellOf(slot, tally ?? NOTHING)
  return tally === undefined && cell.state !== 'unknown' ? { ...cell, state: 'none' } : cell
}

/** Its blocks count as votes, and a stall as an outage. */
export function chainCell(slot: AvailabilitySlot): Cell {
  const cell = cellOf(slot, { ...NOTHING, voted: slot.blocks, outageMs: slot.stalledMs })
  return slot.stalledMs > 0 ? { ...cell, state: 'outage' } : cell
}

function cellOf({ from, knownMs, unknownMs }: AvailabilitySlot, tally: Omit<MemberTally, 'cluster'>): Cell {
  const known = knownMs === 0 ? 'unknown' : unknownMs > 0 ? 'partly' : 'good'
  const state = tally.outageMs >= OUTAGE_MS ? 'outage' : tally.missed + tally.outageMs > 0 ? 'missed' : known
  return { ...tally, from, to: from + knownMs + unknownMs, unknownMs, state }
}

/** Neighbours with the same state become one. A slot with a switch stays alone, which tells its time. */
export function joinCells(cells: readonly Cell[]): readonly Cell[] {
  const joined: Cell[] = []
  for (const cell of cells) {
    const last = joined.at(-1)
    if (last?.state !== cell.state || last.switches + cell.switches > 0) joined.push(cell)
    else {
      const sum = (name: 'voted' | 'missed' | 'outageMs' | 'unknownMs') => ({ [name]: last[name] + cell[name] })
      joined.splice(-1, 1, {
        ...last,
        to: cell.to,
        ...sum('voted'),
        ...sum('missed'),
        ...sum('outageMs'),
        ...sum('unknownMs'),
      })
    }
  }
  return joined
}
