/** The acts that this cluster has requested at one height. Each is made once; afterwards only the same act may be released again (GU7). */
import { assert } from '../../../base/assert.ts'
import type { Hash, Round } from '../../../base/ids.ts'
import type { VoteType } from '../../../formats/votes/messages.ts'

export interface OwnProposal {
  readonly validRound: number
  readonly block: Hash
}

/** The acts by round. The value of a vote is its block, or null for nil. */
export interface OwnActs {
  readonly proposal: ReadonlyMap<Round, OwnProposal>
  readonly prevote: ReadonlyMap<Round, Hash | null>
  readonly precommit: ReadonlyMap<Round, Hash | null>
}

export const NO_ACTS: OwnActs = { proposal: new Map(), prevote: new Map(), precommit: new Map() }

/** Adds a proposal. Stops the process if the round already has a different one. */
export function withProposal(acts: OwnActs, round: Round, proposal: OwnProposal): OwnActs {
  const known = acts.proposal.get(round)
  if (known !== undefined) {
    assert(
      known.block === proposal.block && known.validRound === proposal.validRound,
      `two own proposals in round ${round}`,
    )
    return acts
  }
  return { ...acts, proposal: new Map(acts.proposal).set(round, proposal) }
}

/** Adds a vote. Stops the process if the round already has a different one of this type. */
export function withVote(acts: OwnActs, round: Round, type: VoteType, block: Hash | null): OwnActs {
  const known = acts[type].get(round)
  if (known !== undefined) {
    assert(known === block, `two own ${type}s in round ${round}`)
    return acts
  }
  return { ...acts, [type]: new Map(acts[type]).set(round, block) }
}
