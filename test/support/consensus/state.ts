/** What only tests need to know about a state of consensus. */

import { compareTokens } from '@baton/shared/base/ids'
import { precommitsFor } from '@baton/shared/core/chain/consensus/certificate'
import type { ConsensusState } from '@baton/shared/core/chain/consensus/types'
import { allVotes } from '@baton/shared/core/chain/consensus/vote-keeper'
import type { Vote } from '@baton/shared/formats/votes/messages'

export const IDLE: ConsensusState = { kind: 'idle' }

/** Counted votes whose clusters have a higher token since (`repriseTokens`). The new masters will release them again (GU7). */
export function votesBelow(state: ConsensusState): readonly Vote[] {
  if (state.kind !== 'running' && state.kind !== 'decided') return []
  return allVotes(state.votes).filter((vote) => {
    const token = state.tokens.get(vote.cluster)
    return token !== undefined && compareTokens(vote, token) < 0
  })
}

/** The votes for the certificate of a decided height, including those that arrived after the decision. Empty before the decision. */
export function commitVotes(state: ConsensusState): readonly Vote[] {
  return state.kind === 'decided' ? precommitsFor(state, state.round, state.block) : []
}
