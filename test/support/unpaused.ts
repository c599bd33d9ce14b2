/** Work that a node does in slices, in one piece. */
import { finish } from '@baton/shared/base/long-work'
import { buildingProposal } from '@baton/shared/core/chain/blocks/build-proposal'
import { changingState } from '@baton/shared/core/chain/state/state-tree'

export const buildProposal = (...given: Parameters<typeof buildingProposal>) => finish(buildingProposal(...given))

type Given = Parameters<typeof changingState>

/** By default every bucket may split. */
export function changeState(
  hash: Given[0],
  tree: Given[1],
  changes: Given[2],
  reader: Given[3],
  opened: Given[4] = { before: tree.buckets, after: tree.buckets },
) {
  return finish(changingState(hash, tree, changes, reader, opened))
}
