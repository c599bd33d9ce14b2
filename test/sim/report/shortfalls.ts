/** What fails a run of many seeds although no seed has failed. */
import type { Overrides } from '../run/overrides.ts'
import type { Report } from './report.ts'

/** So many seeds without overrides reach each state of `sometimes.ts`. */
export const LONG_RUN_SEEDS = 1_000
/** An excused contradiction ends its seed unjudged, so a defect that made them common would hide itself and others. */
const EXCUSED_MAX = { always: 2, share: 0.005 } as const

export function shortfallsOf(
  { seeds, corpus, excused, neverReached }: Pick<Report, 'seeds' | 'corpus' | 'excused' | 'neverReached'>,
  overrides: Overrides,
): readonly string[] {
  const most = EXCUSED_MAX.always + Math.floor(seeds * EXCUSED_MAX.share)
  const isLong = seeds - corpus >= LONG_RUN_SEEDS && Object.keys(overrides).length === 0
  return [
    ...(excused.length > most ? [`${excused.length} seeds have an excused contradiction; at most ${most} may`] : []),
    ...(isLong ? neverReached.map((state) => `no seed has reached: ${state}`) : []),
  ]
}
