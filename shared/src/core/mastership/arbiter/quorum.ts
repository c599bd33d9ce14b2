/** Decides from the promises whether there are enough, which value to start from, and how many must accept the next one (MJ1). */
import type { NodeId } from '../../../base/ids.ts'
import { compareBallots, isAbove, majorityOf } from './ballot.ts'
import type { Accepted, Promised } from './types.ts'

export interface Basis {
  /** The value with the highest ballot. Null: the cluster is not founded. */
  readonly base: Accepted | null
  /** Whether a majority has accepted `base` under one ballot, so that it is decided. */
  readonly decided: boolean
  /** How many arbiter nodes must accept the next value. */
  readonly needed: number
}

/**
 * Null while there are not enough promises. Once a majority has a value, promises without one do not count: such a node may have lost its disk, and
 * with it earlier promises. Until then the cluster is being founded, and *all* arbiter nodes must promise and accept.
 */
export function basisOf(nodes: readonly NodeId[], promises: ReadonlyMap<NodeId, Promised>): Basis | null {
  const held = [...promises.values()].flatMap(({ accepted }) => (accepted === null ? [] : [accepted]))
  const majority = majorityOf(nodes)
  const founded = held.length >= majority
  if (!founded && promises.size < nodes.length) return null
  let base: Accepted | null = null
  for (const accepted of held) if (isAbove(accepted.ballot, base?.ballot ?? null)) base = accepted
  const holders = held.filter(({ ballot }) => base !== null && compareBallots(ballot, base.ballot) === 0)
  return { base, decided: holders.length >= majority, needed: founded ? majority : nodes.length }
}
