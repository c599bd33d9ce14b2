/** HI3: reads the stored state again and again, slowly, so that damage is found before a client or a block needs the entry. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { LIMITS } from '@baton/shared/base/limits'
import { valueHashIn } from '@baton/shared/core/chain/state/bucket'
import { checkEntry, checkedRows } from '@baton/shared/core/chain/state/checked-state'
import { STATE_RANGES } from '@baton/shared/core/chain/state/state-pages'
import { findBucket, hashKey } from '@baton/shared/core/chain/state/state-tree'
import type { Node } from '../../node.ts'

const ENTRIES_AT_ONCE = 32

/** On the main thread, because only there do the tree and the store always have the same height. */
export function scanState({ job, store, state }: Node, failed: (error: unknown) => void): void {
  const rows = checkedRows(sha256, store)
  let [range, after] = [0, '']
  /** False at the end of a pass. */
  function advance(): boolean {
    const entries = store.statesBetween(after, STATE_RANGES[range]![1], ENTRIES_AT_ONCE)
    for (const [key, value] of entries) {
      const keyHash = hashKey(sha256, key)
      checkEntry(sha256, key, value, valueHashIn(findBucket(state().chain.tree, rows, keyHash).leaves, keyHash))
    }
    if (entries.length === 0) range = (range + 1) % STATE_RANGES.length
    after = entries.at(-1)?.[0] ?? STATE_RANGES[range]![0]
    return after !== ''
  }
  job({ everyMs: LIMITS.scanRestMs }, () => {
    const began = performance.now()
    try {
      while (performance.now() - began < LIMITS.scanSliceMs) if (!advance()) return undefined
    } catch (error) {
      failed(error)
      return undefined
    }
    return (performance.now() - began) / LIMITS.scanPart
  })
}
