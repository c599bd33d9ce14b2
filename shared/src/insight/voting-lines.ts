/** SG8: whether a cluster votes in the chain of its engine, in sentences. */
import { span } from '../core/mastership/registry/operators/explain.ts'
import type { NodeEngine } from '../formats/engine-report.ts'
import type { ClusterFacts } from './overview.ts'
import { awaitsAdoption, type Voting, votes, votingIn } from './voting.ts'

/** The first line of `baton status` and `baton explain`. */
export function votingLine(cluster: string, voting: Voting): string {
  const { chain } = voting
  const head = `${verdictOf(voting)}${cluster} ${votingPhrase(voting)}.`
  if (chain === null) return head
  const { id, height, lastBlockMsAgo, missed, blocks } = chain
  if (height === 0) return `${head} Its engines have no block of the chain ${plain(id)} yet.`
  const last = `its last block came ${span(lastBlockMsAgo)} ago`
  return `${head} The chain ${plain(id)} is at height ${height}, ${last}, and ${missed} of its last ${blocks} blocks lack the vote.`
}

/** Corrects the arbiter's explanation, which begins with that line. Only the master itself knows at once that it has stalled. */
export function withHeldBack<Told extends { readonly lines: readonly string[] }>(
  told: Told,
  facts?: ClusterFacts,
): Told {
  const voting = facts && 'voting' in told ? votingIn(facts) : null
  if (voting?.state !== 'held-back') return told
  return { ...told, voting, lines: [votingLine(facts!.cluster, voting), ...told.lines.slice(1)] }
}

function verdictOf(voting: Voting): string {
  if (votes(voting)) return ''
  if (awaitsAdoption(voting)) return 'NOT ADOPTED: '
  return voting.state === 'unknown' ? 'UNKNOWN: ' : 'NOT VOTING: '
}

/** Continues the name of the cluster. */
export function votingPhrase(voting: Voting): string {
  if (awaitsAdoption(voting) && !voting.chain?.blocks)
    return 'signs nothing before baton cometbft adopt. Its daemons are catching up, and cannot tell yet whether the old signer votes'
  if (awaitsAdoption(voting)) return 'signs nothing before baton cometbft adopt, and the old signer still votes'
  const { state, why, chain } = voting
  switch (state) {
    case 'votes':
      return 'votes in its chain'
    case 'takes-part':
      return voting.isGuarded
        ? 'takes part in its chain, and its program keeps its log in this cluster'
        : 'takes part in its chain, as the probe of its master says. Baton does not guard its votes: only its fence prevents a second one'
    case 'jailed':
      return 'is jailed by its chain. Fix the cause, then send the unjail transaction'
    case 'out-of-set':
      return 'is not in the validator set of its chain. Check its stake, and that its consensus key is the one that this cluster has'
    case 'held-back':
      return `does not vote, because ${plain(why ?? '').replace(/\.$/, '')}`
    case 'misses':
      return `has no vote in the last ${chain?.missedInRow} blocks. Check that it has a master, and that the engine of the master has peers`
    case 'stalled':
      return 'gets no new block: its chain has stalled, or its engines are cut off from the chain. Compare the height with that of another validator'
    case 'unknown':
      return 'may be absent from its chain: no node can tell now whether it votes'
  }
}

export function engineLines({ node, problem, chain }: NodeEngine): readonly string[] {
  const head = `The engine of ${node} ${problem === null ? 'is ready' : `cannot take part: ${plain(problem)}`}.`
  if (chain === null) return [head]
  const { height, result, signed, blocks, missed, evidence, accusedAt } = chain
  const counted = blocks === 0 ? '' : `, no vote in ${missed} of the last ${blocks} blocks`
  const own =
    accusedAt === null ? 'none is against this validator' : `block ${accusedAt} has one AGAINST THIS VALIDATOR`
  return [
    `${head} Height ${height}, result ${result || 'empty'}, last signed height ${signed}${counted}.`,
    ...(evidence === 0 ? [] : [`Proofs of double signing that ${node} has seen: ${evidence}; ${own}.`]),
  ]
}

/** The text may be the output of a command, and goes to a terminal. */
export function plain(text: string): string {
  return text.replace(/\p{Cc}/gu, ' ')
}
