/** NW1, NW3: under which tokens the votes and proposals of a cluster count. */

import { type ClusterId, compareTokens, type Height, type NodeId, sameToken, type Token } from '../../../base/ids.ts'
import { reject } from '../../../base/step.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import { entryOf } from '../../chain/blocks/tokens.ts'
import { allProposals } from '../../chain/consensus/proposal-book.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { isLeading, type NodeState } from '../state.ts'
import { mayVoteAt } from '../voters.ts'
import { supersededOf } from './superseded.ts'

/**
 * The mastership whose key must have signed the vote; null if the vote's token does not count.
 *
 * The highest known token of a cluster counts. Lower tokens count in two cases, because another cluster may have locked a block on such a
 * vote, and could not prove its lock if the vote were refused here. Tokens before a *clean* one count, since its master has all their acts
 * (GU7). Tokens before a *recovering* one count up to the height at which this cluster learned of it, since the recovering master is silent
 * there. As proof of a lock, a prevote counts whichever tokens have followed (SPEC.md). In a certificate, a token must also not be below the block's own table (NW3).
 */
export function mastershipOfVote(state: NodeState, vote: Vote): Mastership | null {
  const known = state.peers.masterships.get(vote.cluster)
  if (known === undefined) return null
  // The chain may name a higher token than the known one, whose credential is still being verified.
  const named = entryOf(state.chain.tokens, vote.cluster)
  if (named !== undefined && compareTokens(vote, named) < 0) return null
  const order = compareTokens(vote, known)
  if (order >= 0) return order === 0 ? known : null
  const older = knownBefore(state, known)
  const later = older.filter((one) => compareTokens(one, vote) > 0)
  if (!leadsTo(state, vote, [known, ...later]) && !provesLock(state, vote)) return null
  return older.find((one) => sameToken(one, vote)) ?? null
}

/** The mastership of a token, if this node can prove it, whether or not votes under that token still count (NW4). */
export function mastershipOfToken(state: NodeState, cluster: ClusterId, token: Token): Mastership | null {
  const known = state.peers.masterships.get(cluster)
  if (known === undefined) return null
  return [known, ...knownBefore(state, known)].find((one) => sameToken(one, token)) ?? null
}

/** Lower masterships that this node knows of the cluster: the replaced ones, and the one that the chain names. */
function knownBefore(state: NodeState, known: Mastership): readonly Mastership[] {
  const { cluster } = known
  const inChain = state.chain.tokens.masterships.get(cluster)
  const older = supersededOf(state, cluster)
  const isNew = inChain !== undefined && ![known, ...older].some((one) => sameToken(one, inChain))
  return isNew ? [...older, inChain] : older
}

/**
 * Whether a vote still counts although the tokens in `later` followed. A missing token in between may have been a recovering one, so then
 * it does not. Epochs continue from one generation to the next, so a gap shows there too (RG8).
 */
function leadsTo(state: NodeState, vote: Vote, later: readonly [Mastership, ...Mastership[]]): boolean {
  const [known] = later
  if (known.recovering) return vote.height <= learnedAt(state, vote.cluster)
  if (later.some(({ recovering }) => recovering)) return false
  return known.epoch - vote.epoch === later.length
}

/**
 * RC1: whether the vote belongs to the polka that a proposal names. A cluster that was ahead, or knew fewer tokens then, may have
 * locked that block, and the height ends only if the others can join it.
 */
function provesLock({ consensus }: NodeState, { type, height, round, block }: Vote): boolean {
  if (type !== 'prevote' || consensus.kind !== 'running' || consensus.height !== height) return false
  return allProposals(consensus.proposals).some((one) => one.validRound === round && one.block === block)
}

/** RC1: the height that this cluster was working on when the known token of `cluster` entered its log; 0 if it is not in the log. */
export function learnedAt({ peers: { masterships }, log: { tokenHeights } }: NodeState, cluster: ClusterId): Height {
  const known = masterships.get(cluster)
  return (known === undefined ? 0 : (tokenHeights.get(known.credential.grant) ?? 0)) as Height
}

/** True if the vote counts. `verified` is false if the driver did not check its signature, because its token did not count at that time. */
export function screenVote(step: CurrentStep, from: NodeId, vote: Vote, verified: boolean): boolean {
  if (!isLeading(step.state)) return false
  const counts = verified && mastershipOfVote(step.state, vote) !== null
  if (!counts || step.state.peers.links.get(from) === vote.cluster) answerLower(step, from, vote)
  if (!counts) refuseToken(step, vote)
  return counts
}

/** Proposals count only under the highest known token of their cluster. The block of an observer is not even judged (MB21). */
export function screenProposal(step: CurrentStep, from: NodeId, proposal: Proposal): boolean {
  if (!isLeading(step.state)) return false
  if (!mayVoteAt(step.state, proposal.cluster, proposal.height)) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `${proposal.cluster} has no vote at height ${proposal.height}` })
    return false
  }
  const known = step.state.peers.masterships.get(proposal.cluster)
  if (known !== undefined && sameToken(proposal, known)) return true
  answerLower(step, from, proposal)
  refuseToken(step, proposal)
  return false
}

/** A lower token is answered with the higher grant. */
function answerLower(step: CurrentStep, from: NodeId, message: Vote | Proposal): void {
  const known = step.state.peers.masterships.get(message.cluster)
  if (known === undefined || compareTokens(message, known) >= 0) return
  sendTo(step, from, { t: 'inform', credentials: [known.credential] })
}

function refuseToken(step: CurrentStep, message: Vote | Proposal): void {
  const known = step.state.peers.masterships.get(message.cluster)
  const lower = known !== undefined && compareTokens(message, known) < 0
  reject(step, {
    code: lower ? 'LOWER_TOKEN' : 'PEER_UNEXPECTED',
    why: `a message of cluster ${message.cluster} has epoch ${message.epoch}, the known epoch is ${known?.epoch ?? 'none'}`,
  })
}
