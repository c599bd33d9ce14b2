/** Sends another master what this one has of the running height. */
import { type NodeId, sameToken } from '../../../base/ids.ts'
import type { WantHeight } from '../../../formats/peer-messages.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import { allProposals } from '../../chain/consensus/proposal-book.ts'
import { allVotes } from '../../chain/consensus/vote-keeper.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { isLeading } from '../state.ts'
import { showSuperseded } from './superseded.ts'

/** What the receiver has, and which acts of other clusters it gets besides those of this one. */
export interface Wanted extends Pick<WantHeight, 'has'> {
  readonly others: 'none' | 'votes' | 'all'
}

/** FL2: sends `to` the acts of the running height that it lacks. `to` is a new master, or has asked for them. */
export function resendHeight(step: CurrentStep, to: NodeId, { has, others }: Wanted): void {
  const { consensus, config, log, peers } = step.state
  if (!isLeading(step.state) || !peers.links.has(to)) return
  if (consensus.kind !== 'running' && consensus.kind !== 'decided') return
  const known = new Set(has)
  const lacks = (act: Vote | Proposal) => known.size === 0 || !known.has(step.context.hash(act.signature))
  const isOwn = (act: Vote | Proposal) => act.cluster === config.election.cluster
  for (const proposal of allProposals(consensus.proposals)) {
    const [body, proposer] = [log.bodies.get(proposal.block), peers.masterships.get(proposal.cluster)]
    // NW3: under a replaced token, the receiver would refuse the proposal and ask for it again.
    if (body === undefined || proposer === undefined || !sameToken(proposer, proposal)) continue
    if ((isOwn(proposal) || others === 'all') && lacks(proposal)) {
      sendTo(step, to, { t: 'proposal', proposal, body: body.block.bytes })
    }
  }
  const all = allVotes(consensus.votes).filter((vote) => isOwn(vote) || others !== 'none')
  // RG6: one vote is always repeated. While the chain stalls, it is how the receiver hears this cluster.
  const repeated = all.findLast(isOwn)
  const votes = all.filter((vote) => vote === repeated || lacks(vote))
  showSuperseded(step, to, votes)
  for (const vote of votes) sendTo(step, to, { t: 'vote', vote })
}
