/** One height on a master: starts it, passes consensus the messages of that height, and sends what this cluster has signed. */
import { assert } from '../../../assert.ts'
import { decodeCertificate } from '../../../codec/certificate.ts'
import type { Mastership } from '../../../crypto/statement-types.ts'
import { type ClusterId, compareTokens, type Height, type Ms, type NodeId, type Round } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { Proposal } from '../../consensus/messages.ts'
import { withoutTable } from '../../consensus/proposal-book.ts'
import { resumeFrom } from '../../consensus/resume.ts'
import { prevotesFor } from '../../consensus/vote-keeper.ts'
import { buildProposal } from '../../ledger/blocks/build-proposal.ts'
import { type BlockRefusal, refuse } from '../../ledger/blocks/judgement.ts'
import { applyMasterships } from '../../ledger/blocks/tokens.ts'
import { type BlockJudgement, validateBlock } from '../../ledger/blocks/validate-block.ts'
import { isBeyondRules } from '../../ledger/execution/rules-votes.ts'
import type { Block, CommitCertificate, TokenEntry } from '../../ledger/types.ts'
import { type BlockFacts, coversCredentials, NO_FACTS, withKnown } from '../facts.ts'
import type { NodeInput, SignedAct } from '../io.ts'
import { keepBody } from '../log/interpret.ts'
import { isClaiming, listeners } from '../peers/claimants.ts'
import { wantCurrentHeight } from '../peers/masters.ts'
import { noteHeight } from '../peers/peer-heights.ts'
import { learnedAt, screenProposal, screenVote } from '../peers/screen.ts'
import { showSuperseded } from '../peers/superseded.ts'
import { bindingActs } from '../recovery/binding-acts.ts'
import { noteHeard } from '../results/heard.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import { sendTo, type Turn } from '../turn.ts'
import { dateOf, isAhead, noteDated } from './block-date.ts'
import { runConsensus } from './run-consensus.ts'

/** If a height takes longer, this master asks the other masters for what they have of it. */
export const REPAIR_MS = 250 as Ms
/**
 * Starts the height after the tip, if this node leads and has executed every decided height: a height that the log has as decided is never
 * voted on. Consensus resumes from the acts in the log, so the lock travels (GU7).
 */
export function startHeight(turn: Turn): void {
  const { state } = turn
  const height = (tipHeight(state) + 1) as Height
  if (isBeyondRules(state.chain)) return
  if (!isLeading(state) || state.decided.size > 0 || state.unverified.size > 0 || isReplaced(state)) return
  if (state.consensus.kind !== 'idle' && state.consensus.height === height) return
  const records = bindingActs(state)
    .filter((act) => act.record.height === height)
    .map((act) => act.record)
  turn.state = { ...turn.state, heightSince: turn.context.now }
  runConsensus(turn, {
    kind: 'start',
    height,
    clusters: state.config.clusters,
    self: state.config.election.cluster,
    resume: resumeFrom(records),
    mayVote: state.recovery === null,
    timeouts: state.config.timeouts,
  })
  turn.timers.push({ name: 'heartbeatBlock', after: state.config.heartbeatBlockMs as never })
  turn.timers.push({ name: 'repair', after: REPAIR_MS })
  turn.send.push({ kind: 'heightStarted', height })
  replayEarly(turn, height)
  // During a catch-up, messages of this height may have been too far ahead to be kept.
  if (height - 1 <= state.fetchedUpTo) wantCurrentHeight(turn)
}

/** NW1, RC1: a block names a higher token of this cluster. Its grant is still being verified. */
function isReplaced({ chain, guard, config }: NodeState): boolean {
  const named = chain.tokens.entries.find(({ cluster }) => cluster === config.election.cluster)
  return named !== undefined && compareTokens(named, guard.token) > 0
}

function replayEarly(turn: Turn, height: Height): void {
  const messages = turn.state.early.get(height) ?? []
  const early = new Map([...turn.state.early].filter(([of]) => of > height))
  turn.state = { ...turn.state, early }
  for (const message of messages) {
    if (message.kind === 'vote') receiveVote(turn, message)
    if (message.kind === 'proposal') receiveProposal(turn, message)
  }
}

/** Stops consensus and its timers. */
export function restOfConsensus(turn: Turn): void {
  turn.state = { ...turn.state, consensus: { kind: 'idle' }, consensusTimers: new Map() }
  for (const kind of ['propose', 'prevote', 'precommit']) turn.timers.push({ name: `consensus:${kind}`, after: null })
}

export function receiveVote(turn: Turn, input: Extract<NodeInput, { kind: 'vote' }>): void {
  const { from, vote, verified = true } = input
  if (isClaiming(turn.state)) keepEarly(turn, vote.height, input)
  if (!screenVote(turn, from, vote, verified)) return
  noteHeight(turn, from, vote.height - 1)
  const place = placeOf(turn, vote.height)
  const before = turn.state.consensus
  if (place === 'current') runConsensus(turn, { kind: 'vote', vote })
  noteHeard(turn, vote.cluster, from, turn.state.consensus !== before)
  if (place === 'early') keepEarly(turn, vote.height, input)
}

export function receiveProposal(turn: Turn, input: Extract<NodeInput, { kind: 'proposal' }>): void {
  const { from, proposal, block, facts, clock } = input
  if (isClaiming(turn.state)) keepEarly(turn, proposal.height, input)
  if (!screenProposal(turn, from, proposal)) return
  noteHeight(turn, from, proposal.height - 1)
  noteHeard(turn, proposal.cluster, from, false)
  const place = placeOf(turn, proposal.height)
  if (place === 'early') keepEarly(turn, proposal.height, input)
  if (place !== 'current') return
  const judged = judge(turn, block, facts)
  const refusal = judged.ok
    ? (knowsLess(turn.state, judged.tokens.entries, block.header.height) ?? isAhead(turn.state, proposal, block, clock))
    : judged
  if (refusal !== null) {
    const { fault, why } = refusal
    const { cluster, generation, epoch, height, round } = proposal
    turn.events.push({ kind: 'invalid-proposal', cluster, token: { generation, epoch }, height, round, fault, why })
  }
  if (!judged.ok) {
    runConsensus(turn, { kind: 'proposal', proposal, valid: false, tokens: null })
    return
  }
  const known = turn.state.bodies.get(block.hash)
  keepBody(turn, { block, facts, logged: known?.logged ?? null })
  const tokens = judged.tokens.entries
  runConsensus(turn, { kind: 'proposal', proposal, valid: true, needsPolka: refusal !== null, tokens })
}

/** Whether the block is valid on top of the tip. */
function judge(turn: Turn, block: Block, facts: BlockFacts): BlockJudgement {
  const { chain } = turn.state
  const { transactions, commitVerified, mastershipOf } = facts
  assert(transactions !== null, 'a proposed block is judged with its transactions')
  return validateBlock(
    chain,
    { block, transactions, masterships: facts.masterships, certificateVerified: commitVerified, mastershipOf },
    { hash: turn.context.hash, reader: turn.context.chain },
  )
}

/**
 * NW3: why this cluster does not prevote a valid block; null if it may. The proposer does not know of a recovering master, so votes of that
 * master's predecessor would count for the block.
 *
 * Other clusters may already have locked such a block up to the height at which this cluster learned of the recovering token, so there it
 * is accepted. A recovering master only observes and refuses nothing. If more than two thirds have prevoted the block anyway, this cluster
 * joins them: the recovery does not depend on its predecessor's silence at that height (SPEC.md), and those that locked the block need the
 * votes.
 */
function knowsLess(state: NodeState, tokens: readonly TokenEntry[], height: Height): BlockRefusal | null {
  if (state.recovery !== null) return null
  for (const entry of tokens) {
    const known = state.masterships.get(entry.cluster)
    if (entry.cluster === state.config.election.cluster || known?.recovering !== true) continue
    if (compareTokens(known, entry) > 0 && height > learnedAt(state, entry.cluster)) {
      return refuse('recovering', `cluster ${entry.cluster} is recovering under a higher token`)
    }
  }
  return null
}

/** The token table after a valid block. */
function tokensAfter(turn: Turn, facts: BlockFacts): readonly TokenEntry[] {
  const table = applyMasterships(turn.context.hash, turn.state.chain.tokens, facts.masterships)
  assert(table.ok, 'the masterships of a valid block fit the token table')
  return table.value.entries
}

function placeOf(turn: Turn, height: Height): 'past' | 'current' | 'early' {
  const consensus = turn.state.consensus
  if (height <= tipHeight(turn.state)) return 'past'
  if (consensus.kind !== 'idle' && consensus.height === height) return 'current'
  return 'early'
}

/** Keeps messages of the next heights, no more than one height can have. They are screened when their height starts. */
function keepEarly(turn: Turn, height: Height, message: NodeInput): void {
  const tip = tipHeight(turn.state)
  if (height <= tip || height > tip + LIMITS.heightsAhead) return
  const kept = turn.state.early.get(height) ?? []
  if (kept.length >= turn.state.config.clusters.length * 8) return
  turn.state = { ...turn.state, early: new Map(turn.state.early).set(height, [...kept, message]) }
}

/** It is this cluster's turn: builds a block from the transactions and proposes it. */
export function receiveTransactions(turn: Turn, input: Extract<NodeInput, { kind: 'transactions' }>): void {
  const { consensus } = turn.state
  if (consensus.kind !== 'running' || consensus.height !== input.height || consensus.round !== input.round) return
  const time = dateOf(turn, input.time)
  const { state } = turn
  const built = buildProposal(
    state.chain,
    {
      proposer: state.config.election.cluster,
      transactions: input.transactions,
      masterships: state.masterships.values(),
      lastCommit: commitOfTip(turn),
      time,
    },
    { hash: turn.context.hash, reader: turn.context.chain },
  )
  const { block, transactions, masterships } = built
  noteDated(turn, block)
  keepBody(turn, { block, facts: { ...NO_FACTS, transactions, masterships, commitVerified: true }, logged: null })
  runConsensus(turn, { kind: 'value', height: input.height, round: input.round, block: block.hash })
}

/** The certificate of the tip; null before the first block. */
function commitOfTip(turn: Turn): CommitCertificate | null {
  const stored = turn.context.chain.block(tipHeight(turn.state))
  if (stored === null) return null
  const certificate = decodeCertificate(stored.certificate)
  assert(certificate.ok, 'the stored certificate of the tip is readable')
  return certificate.value
}

/**
 * GU2: the act is held and signed. Sends it to the other masters, and counts it here like an act of any other cluster. Its record is on disk, so it does
 * not wait for the record of the next act, which this step may write.
 */
export function receiveSigned(turn: Turn, signed: SignedAct): void {
  const masters = listeners(turn)
  if (signed.kind === 'vote') {
    // All peers get the same object, so that the driver encodes it only once.
    const message = { t: 'vote', vote: signed.vote } as const
    for (const to of masters) turn.stream.push({ kind: 'peer', to, message })
    if (placeOf(turn, signed.vote.height) === 'current') runConsensus(turn, { kind: 'vote', vote: signed.vote })
    return
  }
  const { proposal } = signed
  const body = turn.state.bodies.get(proposal.block)
  if (body === undefined) return
  const message = { t: 'proposal', proposal, body: body.block.bytes } as const
  for (const to of masters) turn.stream.push({ kind: 'peer', to, message })
  showPolka(turn, proposal, masters)
  if (placeOf(turn, proposal.height) !== 'current') return
  const facts = withKnown(body.block, body.facts, turn.state.masterships.values())
  keepBody(turn, { ...body, facts })
  const covered = coversCredentials(body.block, facts)
  runConsensus(turn, { kind: 'proposal', proposal, valid: true, tokens: covered ? tokensAfter(turn, facts) : null })
  // The block of an earlier master may name masters that this node does not know. Nothing is decided on it before they are verified (NW3).
  if (!covered) turn.send.push({ kind: 'verifyCredentials', credentials: body.block.credentials })
}

/** Completes this cluster's proposals of an earlier master's blocks, once the credentials in them are verified. */
export function learnTables(turn: Turn, verified: readonly Mastership[]): void {
  const { consensus, bodies, masterships } = turn.state
  if (consensus.kind !== 'running') return
  for (const proposal of withoutTable(consensus.proposals)) {
    const body = bodies.get(proposal.block)
    if (body === undefined) continue
    const facts = withKnown(body.block, body.facts, [...masterships.values(), ...verified])
    if (!coversCredentials(body.block, facts)) continue
    keepBody(turn, { ...body, facts })
    runConsensus(turn, { kind: 'proposal', proposal, valid: true, tokens: tokensAfter(turn, facts) })
  }
}

/**
 * Tendermint, line 28: others prevote a block that was valid in an earlier round only if they have its polka. Sends it, in case they missed
 * it.
 */
function showPolka(turn: Turn, { height, validRound, block }: Proposal, masters: readonly NodeId[]): void {
  const { consensus } = turn.state
  if (validRound < 0 || consensus.kind !== 'running' || consensus.height !== height) return
  const polka = prevotesFor(consensus.votes, validRound as Round, block)
  for (const to of masters) showSuperseded(turn, to, polka)
  for (const vote of polka) {
    const message = { t: 'vote', vote } as const
    for (const to of masters) sendTo(turn, to, message)
  }
}

/** The cluster has no master: consensus does not wait for its proposal. */
export function suspectCluster(turn: Turn, cluster: ClusterId): void {
  turn.state = { ...turn.state, leaderless: new Set(turn.state.leaderless).add(cluster) }
  if (turn.state.consensus.kind === 'running') runConsensus(turn, { kind: 'suspectProposer', cluster })
}

/** RC2: only a recovering master may ask for a block when no transaction waits. */
export function receiveWantBlock(turn: Turn, from: NodeId, height: number): void {
  const { links, masterships, consensus } = turn.state
  const cluster = links.get(from)
  const mastership = cluster === undefined ? undefined : masterships.get(cluster)
  if (mastership?.node !== from || !mastership.recovering) return
  if (!isLeading(turn.state) || height !== tipHeight(turn.state) + 1 || consensus.kind !== 'waiting') return
  runConsensus(turn, { kind: 'work' })
}
