/** `.ci/full` sets `BATON_LONG=1`: random and repeated tests then run several times as long as in `.ci/run`. */
export const LONG = process.env.BATON_LONG === '1'

/** The number of repetitions: `long` under `BATON_LONG=1`, else `short`. */
export function times(long: number, short: number): number {
  return LONG ? long : short
}
