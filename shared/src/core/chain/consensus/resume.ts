/** GU7: restores the state of a height, with its lock, from the acts that earlier masters have written to the log. */

import { assert } from '../../../base/assert.ts'
import type { Hash, Height, Round } from '../../../base/ids.ts'
import type { PolkaContent } from '../../../formats/log/entry-content.ts'
import type { VoteType } from '../../../formats/votes/messages.ts'
import { NO_ACTS, type OwnActs, withProposal, withVote } from './own-acts.ts'

/** An entry of the cluster's log: an act that was about to be signed (GU2). */
export type ActContent =
  | {
      readonly kind: 'vote'
      readonly height: Height
      readonly round: Round
      readonly type: VoteType
      readonly block: Hash | null
    }
  | {
      readonly kind: 'proposal'
      readonly height: Height
      readonly round: Round
      readonly validRound: number
      readonly block: Hash
    }

/** A block and the round in which it was locked or became valid. */
export interface ValueAtRound {
  readonly round: Round
  readonly block: Hash
}

export interface ResumeState {
  readonly height: Height
  /** The highest round with an act. */
  readonly round: Round
  /** Without repeats, in log order. */
  readonly entries: readonly ActContent[]
  readonly acts: OwnActs
  /** The non-nil precommit of the highest round. It is both the lock and the valid value (GU7). */
  readonly locked: ValueAtRound | null
  /** The prevotes for the lock. Null when an older program wrote the lock without them. */
  readonly polka: PolkaContent | null
}

/**
 * Restores the state from `logged`: the acts of one height in log order, with their polkas. An act can be there twice, under two epochs. Returns null
 * when there is no act, and the height starts from the beginning. Stops the process on two different acts for one round and type: the log is damaged
 * then, and any further vote could contradict one that was released.
 */
export function resumeFrom(logged: readonly (ActContent | PolkaContent)[]): ResumeState | null {
  const entries = logged.filter((content) => content.kind !== 'polka')
  const first = entries[0]
  if (first === undefined) return null
  const distinct: ActContent[] = []
  let acts = NO_ACTS
  let round = first.round
  let locked: ValueAtRound | null = null
  for (const content of entries) {
    assert(content.height === first.height, 'resume from log entries of one height')
    const before = acts
    if (content.kind === 'proposal') {
      acts = withProposal(acts, content.round, { validRound: content.validRound, block: content.block })
    } else {
      acts = withVote(acts, content.round, content.type, content.block)
      if (content.type === 'precommit' && content.block !== null && content.round >= (locked?.round ?? 0)) {
        locked = { round: content.round, block: content.block }
      }
    }
    if (acts !== before) distinct.push(content)
    if (content.round > round) round = content.round
  }
  return { height: first.height, round, entries: distinct, acts, locked, polka: polkaOf(logged, locked) }
}

function polkaOf(logged: readonly (ActContent | PolkaContent)[], locked: ValueAtRound | null): PolkaContent | null {
  for (const content of logged) {
    if (content.kind === 'polka' && content.round === locked?.round && content.block === locked.block) return content
  }
  return null
}
