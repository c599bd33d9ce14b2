/** LE20: when a node is faster with the state of a peer than with the blocks that it lacks. */
import { LEAF_BYTES } from '@baton/shared/core/ledger/state/bucket'
import { leavesOf, type StateTree } from '@baton/shared/core/ledger/state/state-tree'
import { LIMITS } from '@baton/shared/limits'
import type { ChainReader } from '@baton/shared/ports/node-store'

/** Hashes spread the entries evenly, so a few buckets show the size of the whole state. Every tree has this many. */
const SAMPLE = 16

/**
 * How many blocks a node must lack beyond `LIMITS.stateAheadMin`.
 * @param missed the blocks that the chain has made while this node took its last state. The next state would leave it as far behind.
 */
export function blocksAStateCosts(tree: StateTree, reader: Pick<ChainReader, 'bucketLeaves'>, missed: number): number {
  let bytes = 0
  for (let bucket = 0; bucket < SAMPLE; bucket++) bytes += leavesOf(tree, bucket, reader).length
  const entries = (bytes / LEAF_BYTES / SAMPLE) * tree.buckets
  return Math.max(missed, Math.floor(entries / LIMITS.stateEntriesPerBlock))
}
