/** AR9: the blocks that a node has dropped, for a command that runs beside it. */

import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { EarlierBlocks } from '../../daemon/chain/archive/earlier-blocks.ts'
import { storedNotices } from '../../setup/config/stored-notices.ts'
import type { NodeConfig } from '../../setup/config/types.ts'

const SILENT_MS = 30_000

/** Undefined for a node without an archive. The function throws BatonError NOT_HERE. */
export function archivedBlocksOf({ history, archive, genesis, dataFolder }: NodeConfig, reader: ChainReader) {
  const folder = history.from ?? archive?.folder
  if (folder === undefined) return undefined
  const failed = (why: string) => {
    throw new BatonError('NOT_HERE', `this node has dropped blocks that its archive does not give: ${why}`)
  }
  const blocks = new EarlierBlocks({ folder, genesis, reader, notices: () => storedNotices(dataFolder), failed })
  return async (height: Height) => {
    const { block, certificate, result } = (await blocks.blocksFrom(height, SILENT_MS))[0]!
    return { bytes: block.bytes, certificate, result }
  }
}
