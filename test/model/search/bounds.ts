/** Limits of the search. Every count is per history. */
export interface Bounds {
  /** Where histories begin (`SEARCH_STARTS`). */
  readonly starts: readonly string[]
  /** Steps in a history. */
  readonly depth: number
  readonly epochs: number
  /** Crashes, broken links, and standbys that a master wrongly considers dead, together. */
  readonly faults: number
  readonly records: number
  /** Claims made, granted or not. */
  readonly claims: number
}

export const DEFAULT_BOUNDS: Bounds = {
  starts: ['founded', 'withStandby', 'additionAsked', 'predecessorUnseen', 'masterPutBack', 'promiseForgotten'],
  depth: 8,
  epochs: 3,
  faults: 2,
  records: 1,
  claims: 2,
}

/** How much of the limits a history has used. */
export type Spent = Readonly<Record<'faults' | 'records' | 'claims', number>>

export const NOTHING_SPENT: Spent = { faults: 0, records: 0, claims: 0 }
