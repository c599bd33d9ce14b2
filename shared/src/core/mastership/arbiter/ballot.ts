/** Ballots order the proposals of all arbiter nodes (MJ1). */
import type { NodeId } from '../../../base/ids.ts'

/** Used only by `node`, and only once: no ballot is promised twice, and the list of arbiter nodes is fixed. */
export interface Ballot {
  readonly counter: number
  readonly node: NodeId
}

/** Negative when `a` is lower than `b`, 0 when they are equal. */
export function compareBallots(a: Ballot, b: Ballot): number {
  if (a.counter !== b.counter) return a.counter - b.counter
  if (a.node === b.node) return 0
  return a.node < b.node ? -1 : 1
}

/** Whether `a` is above `b`. Null is below every ballot. */
export function isAbove(a: Ballot, b: Ballot | null): boolean {
  return b === null || compareBallots(a, b) > 0
}

export function highestBallot(ballots: Iterable<Ballot | null>): Ballot | null {
  let highest: Ballot | null = null
  for (const ballot of ballots) if (ballot !== null && isAbove(ballot, highest)) highest = ballot
  return highest
}

/** The number of nodes that is more than half of `nodes`. */
export function majorityOf(nodes: readonly NodeId[]): number {
  return Math.floor(nodes.length / 2) + 1
}
