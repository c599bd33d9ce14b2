/** The largest time that a `Date` takes. */
const LAST_MS = 8.64e15

/** Never throws: the time of a block or of a statement can be any safe integer. One beyond the calendar is given in ms. */
export function isoDate(ms: number): string {
  return Math.abs(ms) <= LAST_MS ? new Date(ms).toISOString() : `${ms} ms`
}
