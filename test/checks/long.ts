/**
 * `.ci/run` sets `BATON_LONG=1`: searches and repeated tests then run longer. Without it, `npm test` does the same with
 * fewer repetitions, so that it takes only minutes.
 */
export const LONG = process.env.BATON_LONG === '1'

/** The number of repetitions: `long` under `BATON_LONG=1`, else `short`. */
export function times(long: number, short: number): number {
  return LONG ? long : short
}
