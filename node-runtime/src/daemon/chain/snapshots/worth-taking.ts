/** LE20: when a node is faster with the state of a peer than with the blocks that it lacks. */

import { LIMITS } from '@baton/shared/base/limits'
import { LEAF_BYTES } from '@baton/shared/core/chain/state/bucket'
import { leavesOf, type StateTree } from '@baton/shared/core/chain/state/state-tree'
import type { ChainReader } from '@baton/shared/core/chain/store'

/** Hashes spread the entries evenly, so a few buckets show the size of the whole state. Every tree has this many. */
const SAMPLE = 16

/**
 * How many blocks a node must lack beyond `LIMITS.stateAheadMin`.
 * @param missed the blocks that the chain has made while this node took its last state. The next state would leave it as far behind.
 */
export function blocksAStateCosts(tree: StateTree, reader: Pick<ChainReader, 'bucketLeaves'>, missed: number): number {
  return Math.max(missed, Math.floor(entriesIn(tree, reader) / LIMITS.stateEntriesPerBlock))
}

function entriesIn(tree: StateTree, reader: Pick<ChainReader, 'bucketLeaves'>): number {
  let bytes = 0
  try {
    for (let bucket = 0; bucket < SAMPLE; bucket++) bytes += leavesOf(tree, bucket, reader).length
  } catch {
    // A state that cannot be read is not worth keeping. The first block that needs it reports the damage.
    return 0
  }
  return (bytes / LEAF_BYTES / SAMPLE) * tree.buckets
}
