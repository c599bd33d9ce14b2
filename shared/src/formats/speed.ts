/** SP4: what a node says of how fast it is. */

/**
 * - `disk`: the ms that a commit takes.
 * - `processor`: the ms that the process waits for a processor when it has work. Its own work does not count.
 * - `members`: the round trip in ms to the nearest other members.
 * - `master`: the round trip in ms to the master of its cluster.
 * - `engine`: 10 while its HSM is slow, and otherwise 0.
 */
export const SPEED_PARTS = ['disk', 'processor', 'members', 'master', 'engine'] as const
export type SpeedPart = (typeof SPEED_PARTS)[number]

/** Whole numbers, and less is better. Null: not measured. */
export type Speed = { readonly [Part in SpeedPart]: number | null }

/** Of a node that has said nothing yet. It may still take over from a master whose HSM is slow. */
export const UNTOLD_SPEED: Speed = { disk: null, processor: null, members: null, master: null, engine: 0 }

/** PL1: the last pings of a link, with what lost packets and queues add. */
export interface UsualTrip {
  readonly meanMs: number
  /** Their median, or the latest if that is lower, so that neither a single stall nor one that is over shows. 0 while the link is new. */
  readonly lastingMs: number
}

export const NO_TRIP: UsualTrip = { meanMs: 0, lastingMs: 0 }
