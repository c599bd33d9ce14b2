/** HI3: only its whole block shows that a stored receipt is unchanged. That costs as much as the block is large, so it is not repeated without need. */

import type { Height } from '@baton/shared/base/ids'
import type { LongWork } from '@baton/shared/base/long-work'
import type { HashFunction } from '@baton/shared/base/step'
import { checkStoredBlock } from '@baton/shared/core/chain/state/stored-block'
import type { ChainReader } from '@baton/shared/core/chain/store'

/** The receipts of the last blocks that this process has executed need no check. Clients ask most often for those. */
const RECENT_BLOCKS = 64

/** The check throws as `checkStoredBlock` does. */
export function storedReceipts(hash: HashFunction, reader: ChainReader): (height: Height) => LongWork<void> {
  const firstTip = reader.tip()
  let lastChecked: Height | null = null
  return function* (height) {
    if (height === lastChecked || height > Math.max(firstTip, reader.tip() - RECENT_BLOCKS)) return
    yield* checkStoredBlock(hash, reader, height)
    lastChecked = height
  }
}
