/** RG2: tells the returning master of another cluster which acts of that cluster this node has seen. */

import type { Credential } from '../../../base/ids.ts'
import { type ClusterId, compareTokens, type Height, type NodeId, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { Acts } from '../../../formats/peer-messages.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import { allProposals } from '../../chain/consensus/proposal-book.ts'
import { allVotes } from '../../chain/consensus/vote-keeper.ts'
import type { CommitCertificate } from '../../chain/types.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { mastershipOfToken } from './screen.ts'

interface SeenActs {
  readonly votes: readonly Vote[]
  readonly proposals: readonly Proposal[]
}

/** Only the holder of its cluster's highest grant answers, whether it leads or is a returning master itself. */
export function tellActs(step: CurrentStep, from: NodeId, height: number, doubt: Acts['doubt']): void {
  const { config } = step.state
  const { masterships, links } = step.state.peers
  const cluster = links.get(from)
  if (cluster === undefined || masterships.get(config.election.cluster)?.node !== config.election.node) return
  const seen = seenActs(step, cluster, height)
  const credentials = new Set<Credential>()
  const known = masterships.get(cluster)
  if (known !== undefined) credentials.add(known.credential)
  for (const act of [...seen.votes, ...seen.proposals]) {
    const holder = mastershipOfToken(step.state, cluster, act)
    if (holder !== null) credentials.add(holder.credential)
  }
  sendTo(step, from, {
    t: 'acts',
    height: tipHeight(step.state),
    credentials: [...credentials].slice(0, LIMITS.actsShown),
    ...seen,
    ...(doubt && { doubt }),
  })
}

/** Lowest heights first, because the log of a stale disk ends there. */
function seenActs(step: CurrentStep, cluster: ClusterId, above: number): SeenActs {
  const { state } = step
  const votes = [...certificates(step, above).flatMap(precommits), ...polkas(state)]
  const proposals: Proposal[] = []
  const { consensus } = state
  if (consensus.kind === 'running' || consensus.kind === 'decided') {
    votes.push(...allVotes(consensus.votes))
    proposals.push(...allProposals(consensus.proposals))
  }
  for (const message of [...state.heights.early.values()].flat()) {
    if (message.kind === 'vote' && message.verified !== false) votes.push(message.vote)
    if (message.kind === 'proposal') proposals.push(message.proposal)
  }
  const wanted = (act: Vote | Proposal) => act.cluster === cluster && act.height > above
  return {
    votes: votes.filter(wanted).slice(0, LIMITS.actsShown),
    proposals: proposals.filter(wanted).slice(0, LIMITS.actsShown),
  }
}

/** The certificates of executed blocks, and the verified ones of blocks that wait to be executed. */
function certificates(step: CurrentStep, above: number): readonly CommitCertificate[] {
  const last = Math.min(tipHeight(step.state), above + LIMITS.actsHeights)
  const found: CommitCertificate[] = []
  for (let height = above + 1; height <= last; height++) {
    const stored = step.context.chain.block(height as Height)
    const certificate = stored === null ? null : decodeCertificate(stored.certificate)
    if (certificate?.ok) found.push(certificate.value)
  }
  const decided = [...step.state.log.decided.values()].filter(({ certified }) => certified)
  return [...found, ...decided.map(({ certificate }) => certificate)]
}

function precommits({ height, round, block, votes }: CommitCertificate): readonly Vote[] {
  return votes.map((vote) => ({ ...vote, height, round, type: 'precommit', block }))
}

function polkas({ log: { acts } }: NodeState): readonly Vote[] {
  return acts.flatMap(({ content }) => {
    if (content.kind !== 'polka') return []
    const { height, round, block } = content
    return content.votes.map((vote): Vote => ({ ...vote, height, round, type: 'prevote', block }))
  })
}

/** The mastership under whose token this cluster made the act. The act counts only if that master's key signed it. */
export function signerOf(state: NodeState, shown: readonly Mastership[], act: Vote | Proposal): Mastership | null {
  const { cluster } = state.config.election
  if (act.cluster !== cluster) return null
  const known = [...shown, ...state.peers.masterships.values()].filter((one) => one.cluster === cluster)
  return known.sort((a, b) => compareTokens(b, a)).find((one) => sameToken(one, act)) ?? null
}
