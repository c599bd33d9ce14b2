/** The readers of the API thread over a store of a test. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import { StoredBlocks } from '../../../node-runtime/src/daemon/chain/api-thread/stored-blocks.ts'
import { storedSignatures } from '../../../node-runtime/src/daemon/chain/verification/stored-signatures.ts'

const ignore = () => {}

/** The ports of an index that nobody watches, on a node with time and space. */
export const UNWATCHED = {
  hash: sha256,
  note: ignore,
  failed: ignore,
  load: async () => ({ isBusy: false, room: null, isInSyncSet: false }),
  onDemand: false,
}

/** @param members missing for a simulated chain, whose certificates have no real signatures */
export function storedBlocksOf(
  reader: ChainReader,
  members?: MemberList,
  failed: (error: unknown) => void = ignore,
): StoredBlocks {
  const checkSignatures = members === undefined ? ignore : storedSignatures(reader, () => members)
  return new StoredBlocks({ hash: sha256, reader, checkSignatures, failed })
}
