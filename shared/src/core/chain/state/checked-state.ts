/** HI3: reads of the stored state that are compared with the tree in memory. A node has checked the root of that tree at its start. */

import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { sameBytes } from '../../../base/codec/same-bytes.ts'
import { BatonError } from '../../../base/errors.ts'
import type { Hash } from '../../../base/ids.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { ChainReader } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'
import { type RowReader, rowHash } from './branch.ts'
import { valueHashIn } from './bucket.ts'
import { findBucket, hashKey, type StateTree } from './state-tree.ts'
import { damagedState } from './stored-field.ts'

/** Damage that is not that of a stored block, which has a repair of its own. */
export function isStateDamage(error: unknown): error is BatonError {
  return error instanceof BatonError && error.code === 'STORAGE_DAMAGED' && error.details.height === undefined
}

/** Its rows have the hashes that the tree names. Reads throw STORAGE_DAMAGED. */
export function checkedRows(hash: HashFunction, reader: RowReader): RowReader {
  return {
    bucketLeaves(row, expected) {
      const content = reader.bucketLeaves(row)
      if (content !== null && sameBytes(hashToBytes(rowHash(hash, content)), expected!)) return content
      throw damagedState(`row ${row} of the state tree`)
    },
  }
}

/** Also checks the absence of an entry. Some entries of the chain itself are not in the tree. @throws BatonError STORAGE_DAMAGED */
export function checkEntry(hash: HashFunction, key: string, value: Uint8Array | null, inTree: Hash | null): void {
  if (inTree === (value && hash(value)) || (inTree === null && key.startsWith(SYSTEM_PREFIX))) return
  throw damagedState(`the entry ${JSON.stringify(key)}`)
}

/** @param rows from `checkedRows` @throws BatonError STORAGE_DAMAGED */
export function checkInTree(
  hash: HashFunction,
  tree: StateTree,
  rows: RowReader,
  key: string,
  value: Uint8Array | null,
): void {
  const keyHash = hashKey(hash, key)
  checkEntry(hash, key, value, valueHashIn(findBucket(tree, rows, keyHash).leaves, keyHash))
}

/** Reads throw STORAGE_DAMAGED. */
export function checkedState(
  hash: HashFunction,
  tree: StateTree,
  reader: Pick<ChainReader, 'stateValue' | 'bucketLeaves'>,
): Pick<ChainReader, 'stateValue'> {
  const rows = checkedRows(hash, reader)
  return {
    stateValue(key) {
      const value = reader.stateValue(key)
      checkInTree(hash, tree, rows, key, value)
      return value
    },
  }
}
