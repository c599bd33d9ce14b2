/** Work that a node does in slices, in one piece. */
import { finish } from '@baton/shared/base/long-work'
import { buildingProposal } from '@baton/shared/core/chain/blocks/build-proposal'
import { changingState } from '@baton/shared/core/chain/state/state-tree'

export const buildProposal = (...given: Parameters<typeof buildingProposal>) => finish(buildingProposal(...given))
export const changeState = (...given: Parameters<typeof changingState>) => finish(changingState(...given))
