/** HI3: reads the stored state again and again, slowly, so that damage is found before a client or a block needs the entry. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { messageOf } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { checkedRows, checkInTree, isStateDamage } from '@baton/shared/core/chain/state/checked-state'
import { STATE_RANGES } from '@baton/shared/core/chain/state/state-pages'
import type { Node } from '../../node.ts'

const ENTRIES_AT_ONCE = 32

/** On the main thread, because only there do the tree and the store always have the same height. */
export function scanState({ job, store, state, log }: Node, failed: (error: unknown) => void): void {
  const rows = checkedRows(sha256, store)
  let [range, after] = [0, '']
  /** False at the end of a pass. */
  function advance(): boolean {
    const [from, end] = [after, STATE_RANGES[range]![1]]
    // If this page cannot be read, the scan goes on with the next range.
    after = end
    const entries = store.statesBetween(from, end, ENTRIES_AT_ONCE)
    if (entries.length === 0) range = (range + 1) % STATE_RANGES.length
    after = entries.at(-1)?.[0] ?? STATE_RANGES[range]![0]
    for (const [key, value] of entries) checkInTree(sha256, state().chain.tree, rows, key, value)
    return after !== ''
  }
  job({ everyMs: LIMITS.scanRestMs }, () => {
    const began = performance.now()
    try {
      while (performance.now() - began < LIMITS.scanSliceMs) if (!advance()) return undefined
    } catch (error) {
      failed(error)
      if (!isStateDamage(error))
        log.warn({ event: 'scan-failed' }, `the scan of the state goes on after an error: ${messageOf(error)}`)
      return undefined
    }
    return (performance.now() - began) / LIMITS.scanPart
  })
}
