/** Durations as people write them: 90s, 15m, 2h, 30d, 5y. */

const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  y: 365 * 86_400_000,
}

/** A longer duration would end beyond the calendar of `Date`. */
const LONGEST_MS = 250_000 * UNIT_MS.y!

/** In milliseconds; null when `text` is not a duration, or one beyond the calendar. */
export function readDuration(text: string): number | null {
  const match = /^([1-9]\d{0,5})([smhdy])$/.exec(text)
  const ms = match === null ? null : Number(match[1]) * UNIT_MS[match[2]!]!
  return ms === null || ms > LONGEST_MS ? null : ms
}

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
] as const

/** Exact, in the largest unit that fits: `7 days`, `90 minutes`. */
export function formatDuration(ms: number): string {
  const [unit, unitMs] = UNITS.find(([, each]) => ms >= each && ms % each === 0) ?? ['second', 1_000]
  return `${ms / unitMs} ${unit}${ms === unitMs ? '' : 's'}`
}
