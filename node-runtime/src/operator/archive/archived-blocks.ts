/** AR9: the blocks that a node has dropped, for a command that reads its database. */

import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { EarlierBlocks } from '../../daemon/chain/archive/earlier-blocks.ts'
import { storedNotices } from '../../setup/config/stored-notices.ts'

const SILENT_MS = 30_000

/** Undefined without an archive. The function throws BatonError NOT_HERE. */
export function archivedBlocksOf(
  folder: string | undefined,
  { genesis, dataFolder }: { readonly genesis: Genesis; readonly dataFolder: string },
  reader: ChainReader,
) {
  if (folder === undefined) return undefined
  const failed = (why: string) => {
    throw new BatonError('NOT_HERE', `the node has dropped blocks that the archive does not give: ${why}`, {
      remedy: 'name an archive folder that has them. `baton verify` of it names its gaps',
    })
  }
  const blocks = new EarlierBlocks({ folder, genesis, reader, notices: () => storedNotices(dataFolder), failed })
  return async (height: Height) => {
    const { block, certificate, result } = (await blocks.blocksFrom(height, SILENT_MS))[0]!
    return { bytes: block.bytes, certificate, result }
  }
}
