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
