/** Sends another master what this one has of the running height. */
import type { ClusterId, NodeId } from '../../../ids.ts'
import { allProposals } from '../../consensus/proposal-book.ts'
import { allVotes } from '../../consensus/vote-keeper.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { isLeading } from '../state.ts'
import { showSuperseded } from './superseded.ts'

/** Sends `to` the proposals and votes of the running height: all, or those of one cluster. `to` is a new master, or has asked for them. */
export function resendHeight(step: CurrentStep, to: NodeId, only?: ClusterId): void {
  const { consensus, bodies, links } = step.state
  if (!isLeading(step.state) || !links.has(to)) return
  if (consensus.kind !== 'running' && consensus.kind !== 'decided') return
  const isWanted = ({ cluster }: { readonly cluster: ClusterId }) => only === undefined || cluster === only
  for (const proposal of allProposals(consensus.proposals).filter(isWanted)) {
    const body = bodies.get(proposal.block)
    if (body !== undefined) sendTo(step, to, { t: 'proposal', proposal, body: body.block.bytes })
  }
  const votes = allVotes(consensus.votes).filter(isWanted)
  showSuperseded(step, to, votes)
  for (const vote of votes) sendTo(step, to, { t: 'vote', vote })
}
