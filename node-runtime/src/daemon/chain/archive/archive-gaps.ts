/** AR1: names the blocks that this node can no longer archive, and that no file in its folder has. */

import type { Height } from '@baton/shared/base/ids'
import type { Heights } from '@baton/shared/core/chain/retention/copies'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import type { NodeConfig } from '../../../setup/config/types.ts'
import type { Node } from '../../node.ts'
import { ArchiveFolder, gapsIn } from './archive-folder.ts'
import { isOtherArchive } from './identity.ts'
import { inTurn } from './in-turn.ts'

const LOOK_MS = 10_000
/** Gaps that the alert names. */
const NAMED = 3

export function watchArchiveGaps(node: Node, { folder, from }: NonNullable<NodeConfig['archive']>): void {
  const { store, config, notices } = node
  let gaps: readonly Heights[] = []
  // Such a node archives the earlier blocks when it has fetched them, and raises `history-stuck` if it cannot.
  if (config.fetchHistory && config.retention === null) return

  async function list() {
    const listing = await ArchiveFolder.list(folder, notices.trust.members.genesis)
    return (await isOtherArchive(folder, config.dataFolder)) ? null : listing
  }

  async function find(): Promise<readonly Heights[]> {
    const own = firstBlock(store)
    if (own <= from) return []
    const listing = await inTurn(folder, list).catch(() => null)
    // Nothing is known of the files in a share that is not mounted or cannot be read. `archive-stuck` names that cause.
    if (listing === null) return gaps
    const earlier = listing.files.filter((file) => file.from < own)
    return gapsIn([{ from: 1 as Height, to: (from - 1) as Height }, ...earlier, { from: own, to: own }])
  }

  node.job({ everyMs: LOOK_MS, firstMs: 0 }, async () => {
    gaps = await find()
  })
  node.alert('archive-gap', () => {
    if (gaps.length === 0) return null
    const named = gaps.slice(0, NAMED).map((gap) => `${gap.from} to ${gap.to}`)
    const blocks = `${named.join(', ')}${gaps.length > NAMED ? ' and more' : ''}`
    return `the archive in ${folder} has no file with the blocks ${blocks}, and this node lacks them. If its disk is mounted, bring their files there. If they are kept elsewhere, or are lost, set from = ${gaps.at(-1)!.to + 1} under [archive]`
  })
}
