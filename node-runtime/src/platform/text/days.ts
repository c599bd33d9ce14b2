/** A forecast for people, rounded down: `40 minutes`, `5 hours`, `12 days`. */
export function daysText(days: number): string {
  if (days < 2 / 1_440) return 'about a minute'
  if (days < 2 / 24) return `${Math.floor(days * 1_440)} minutes`
  if (days < 2) return `${Math.floor(days * 24)} hours`
  return days < 730 ? `${Math.floor(days)} days` : `${Math.floor(days / 365)} years`
}
