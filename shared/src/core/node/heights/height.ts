/** One height on a master: starts it, passes consensus the messages of that height, and sends what this cluster has signed. */

import { assert } from '../../../base/assert.ts'
import { type ClusterId, compareTokens, type Height, type Ms, type NodeId, type Round } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { setTimer } from '../../../base/step.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import { buildingProposal } from '../../chain/blocks/build-proposal.ts'
import { type BlockRefusal, refuse } from '../../chain/blocks/judgement.ts'
import { applyMasterships, entryOf } from '../../chain/blocks/tokens.ts'
import { objectionTo, Selection, Trial } from '../../chain/blocks/trial.ts'
import { type BlockJudgement, validateBlock } from '../../chain/blocks/validate-block.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import { withoutTable } from '../../chain/consensus/proposal-book.ts'
import { proposer } from '../../chain/consensus/proposer.ts'
import { resumeFrom } from '../../chain/consensus/resume.ts'
import { prevotesFor } from '../../chain/consensus/vote-keeper.ts'
import { nextApplication } from '../../chain/execution/module-votes.ts'
import { isBeyondRules } from '../../chain/execution/rules-votes.ts'
import type { Block, CommitCertificate, TokenEntry } from '../../chain/types.ts'
import { type CurrentStep, sendTo, setHeights } from '../current-step.ts'
import { noteArrival, timeVotes } from '../delivery/arrivals.ts'
import { type BlockFacts, coversCredentials, NO_FACTS, withKnown } from '../facts.ts'
import type { NodeInput, SignedAct } from '../io.ts'
import { keepBody } from '../log/interpret.ts'
import { servedByStandby } from '../log/pass-on.ts'
import { isClaiming, listeners } from '../peers/claimants.ts'
import { withholdsFirstBlock } from '../peers/later-copies.ts'
import { wantCurrentHeight } from '../peers/masters.ts'
import { noteHeight } from '../peers/peer-heights.ts'
import { learnedAt, screenProposal, screenVote } from '../peers/screen.ts'
import { showSuperseded } from '../peers/superseded.ts'
import { shortestRecoverAfterMs } from '../policies.ts'
import { bindingActs } from '../recovery/binding-acts.ts'
import { noteHeard } from '../results/heard.ts'
import { isLeading, type NodeState, roundNow, tipHeight } from '../state.ts'
import { underLoadMs } from '../under-load.ts'
import { hasLeft, isVoter, mayVoteAt, membersNow, setNow, votersNow } from '../voters.ts'
import { dateOf, isAhead, noteDated } from './block-date.ts'
import { noteActing, noteLeaderless, noteProposing } from './lost-turns.ts'
import { adoptOwnActs } from './own-acts.ts'
import { beginIfAwaited, noteAwaited } from './readers.ts'
import { runConsensus } from './run-consensus.ts'
import { PAUSED, runSlice } from './slices.ts'
import { type Building, NO_ROUND_TIME, type Trying } from './types.ts'

/** If a height takes longer, this master asks the other masters for what they have of it. */
export const REPAIR_MS = 250 as Ms
/** RG6: while a height stalls, the others hear this cluster only in answer to that question. So it is asked this often within the shortest `recoverAfter` of any member. */
const REPAIRS_LEAST = 5

/** FL5: the same time under the present load. A question names all acts of its height, so it comes less often with each round, or it would fill a narrow line. */
export function repairMs(state: NodeState, wait: 'repair' | 'repairAgain'): Ms {
  const mostMs = Math.max(REPAIR_MS, shortestRecoverAfterMs(state.config.policies) / REPAIRS_LEAST)
  const round = wait === 'repairAgain' ? roundNow(state) : 0
  return Math.min(underLoadMs(state, wait, (round + 1) * REPAIR_MS), mostMs) as Ms
}

/**
 * Starts the height after the tip, if this node leads and has executed every decided height: a height that the log has as decided is never
 * voted on. Consensus resumes from the acts in the log, so the lock travels (GU7).
 */
export function startHeight(step: CurrentStep): void {
  const { state } = step
  const height = (tipHeight(state) + 1) as Height
  if (isBeyondRules(state.chain) || nextApplication(state.chain, step.context) === null || hasLeft(state)) return
  if (!isLeading(state) || state.log.decided.size > 0 || state.log.unverified.size > 0 || isReplaced(state)) return
  if (state.consensus.kind !== 'idle' && state.consensus.height === height) return
  if (withholdsFirstBlock(state, step.context.now) || !adoptOwnActs(step, height)) return
  const entries = bindingActs(step.state)
    .filter((act) => act.content.height === height)
    .map((act) => act.content)
  setHeights(step, { heightSince: step.context.now, roundSince: null })
  runConsensus(step, {
    kind: 'start',
    height,
    clusters: votersNow(state),
    self: state.config.election.cluster,
    resume: resumeFrom(entries),
    mayVote: isVoter(state) && state.recovery === null,
    timeouts: state.config.timeouts,
  })
  setTimer(step, 'heartbeatBlock', setNow(state).policy.heartbeatBlockMs as Ms)
  setTimer(step, 'repair', repairMs(state, 'repair'))
  step.send.push({ kind: 'heightStarted', height })
  replayEarly(step, height)
  beginIfAwaited(step)
  // During a catch-up, messages of this height may have been too far ahead to be kept.
  if (height - 1 <= state.log.fetchedUpTo) wantCurrentHeight(step)
}

/** NW1, RC1: a block names a higher token of this cluster. Its grant is still being verified. */
function isReplaced({ chain, guard, config }: NodeState): boolean {
  const named = entryOf(chain.tokens, config.election.cluster)
  return named !== undefined && compareTokens(named, guard.token) > 0
}

/** EL11: votes and proposals that came while work was paused follow it, as if the work had been one step. */
export function replayAfterWork(step: CurrentStep): void {
  const height = (tipHeight(step.state) + 1) as Height
  if (step.state.heights.early.has(height) && placeOfArrival(step, height) === 'current') replayEarly(step, height)
}

function replayEarly(step: CurrentStep, height: Height): void {
  const messages = step.state.heights.early.get(height) ?? []
  dropEarly(step, height)
  for (const message of messages) {
    if (message.kind === 'vote') receiveVote(step, message)
    if (message.kind === 'proposal') receiveProposal(step, message)
  }
}

export function dropEarly(step: CurrentStep, upTo: number): void {
  setHeights(step, { early: new Map([...step.state.heights.early].filter(([height]) => height > upTo)) })
}

/** Stops consensus and its timers. */
export function restOfConsensus(step: CurrentStep): void {
  step.state = { ...step.state, consensus: { kind: 'idle' } }
  setHeights(step, { consensusTimers: new Map(), roundSince: null, roundTime: NO_ROUND_TIME, hasBacklog: false })
  for (const kind of ['propose', 'prevote', 'precommit']) setTimer(step, `consensus:${kind}`, null)
}

export function receiveVote(step: CurrentStep, input: Extract<NodeInput, { kind: 'vote' }>): void {
  const { from, vote, verified = true } = input
  if (isClaiming(step.state)) keepEarly(step, vote, input)
  if (!screenVote(step, from, vote, verified)) return
  noteHeight(step, from, vote.height - 1)
  noteActing(step, vote.cluster, from)
  noteArrival(step, from, vote)
  // A master that floods must not cost the others their votes.
  const place = hasEarlyRoom(step.state, vote.height) ? placeOfArrival(step, vote.height) : placeOf(step, vote.height)
  const before = step.state.consensus
  if (place === 'current') runConsensus(step, { kind: 'vote', vote })
  noteHeard(step, vote.cluster, from, step.state.consensus !== before)
  if (place === 'early') keepEarly(step, vote, input)
}

export function receiveProposal(
  step: CurrentStep,
  input: Extract<NodeInput, { kind: 'proposal' }>,
  begun?: Trying,
): void {
  const { from, proposal, block, facts, clock } = input
  if (isClaiming(step.state)) keepEarly(step, proposal, input)
  if (!screenProposal(step, from, proposal)) return
  noteHeight(step, from, proposal.height - 1)
  noteActing(step, proposal.cluster, from)
  noteHeard(step, proposal.cluster, from, false)
  const place = placeOfArrival(step, proposal.height)
  if (place === 'early') keepEarly(step, proposal, input)
  if (place !== 'current') return
  noteProposing(step, proposal)
  const judged = begun?.judged ?? judge(step, block, facts)
  const refusal = judged.ok
    ? (knowsLess(step.state, judged.tokens.entries, block.header.height) ??
      omitsOwnRecovery(step.state, judged.tokens.entries) ??
      isAhead(step.state, proposal, block, clock) ??
      tried(step, input, judged, begun))
    : judged
  if (refusal === PAUSED) return
  if (refusal !== null) {
    const { fault, why } = refusal
    const { cluster, generation, epoch, height, round } = proposal
    step.events.push({ kind: 'invalid-proposal', cluster, token: { generation, epoch }, height, round, fault, why })
  }
  if (!judged.ok) {
    runConsensus(step, { kind: 'proposal', proposal, valid: false, tokens: null })
    return
  }
  const known = step.state.log.bodies.get(block.hash)
  keepBody(step, { block, facts, logged: known?.logged ?? null })
  const tokens = judged.tokens.entries
  runConsensus(step, { kind: 'proposal', proposal, valid: true, needsPolka: refusal !== null, tokens })
}

/**
 * LE36: why this cluster does not prevote a valid block after its trial. Only a block that it could still prevote as a new one is tried, so a proposer
 * cannot hold it up with further ones.
 */
function tried(
  step: CurrentStep,
  input: Trying['input'],
  judged: BlockJudgement,
  begun: Trying | undefined,
): BlockRefusal | null | typeof PAUSED {
  const { proposal, block, facts } = input
  const { round, validRound } = proposal
  const { state } = step
  const { consensus } = state
  if (block.transactions.length === 0 || validRound >= 0 || !isVoter(state) || consensus.kind === 'decided') return null
  // Consensus refuses it without keeping it, so each copy would be tried anew.
  if (proposal.cluster !== proposer(votersNow(state), proposal.height, round)) return null
  const current = roundNow(state)
  if (round < current || (consensus.kind === 'running' && consensus.proposals.has(round))) return null
  if (round > current + votersNow(state).length)
    return refuse('work', `round ${round} is too far ahead to try its block`)
  if (begun !== undefined) return runSlice(step, begun)
  const trial = beginTrial(step, block.header.time)
  if (trial === null) return null
  return runSlice(step, {
    kind: 'trying',
    input,
    judged,
    steps: trial.bounded('vote', () => objectionTo(trial, facts.transactions ?? [])),
  })
}

function beginTrial(step: CurrentStep, time: number): Trial | null {
  const { state, context } = step
  const application = nextApplication(state.chain, context)
  assert(application !== null, 'a height starts only with its application')
  const trial = Trial.of(state.chain, time, { hash: context.hash, reader: context.chain, application })
  setHeights(step, { trial })
  return trial
}

/** Whether the block is valid on top of the tip. */
function judge(step: CurrentStep, block: Block, facts: BlockFacts): BlockJudgement {
  const { chain } = step.state
  const { transactions, commitVerified, mastershipOf } = facts
  assert(transactions !== null, 'a proposed block is judged with its transactions')
  return validateBlock(
    chain,
    { block, transactions, masterships: facts.masterships, certificateVerified: commitVerified, mastershipOf },
    { hash: step.context.hash, reader: step.context.chain },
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
    const known = state.peers.masterships.get(entry.cluster)
    if (entry.cluster === state.config.election.cluster || known?.recovering !== true) continue
    if (compareTokens(known, entry) > 0 && height > learnedAt(state, entry.cluster)) {
      return refuse('recovering', `cluster ${entry.cluster} is recovering under a higher token`)
    }
  }
  return null
}

/**
 * RC5: after a recovery that the chain has not ended, this master's vote may give up blocks. Only a block that names its token proves that, so it waits for
 * a proposal that was made after its grant. It still joins a polka, like the others.
 */
function omitsOwnRecovery(state: NodeState, tokens: readonly TokenEntry[]): BlockRefusal | null {
  const { cluster } = state.config.election
  const own = state.peers.masterships.get(cluster)
  if (state.recovery !== null || own?.recovering !== true) return null
  const isOmitted = tokens.some((entry) => entry.cluster === cluster && compareTokens(own, entry) > 0)
  return isOmitted ? refuse('recovering', `it does not name the token under which ${cluster} has recovered`) : null
}

/** The token table after a valid block. */
function tokensAfter(step: CurrentStep, facts: BlockFacts): readonly TokenEntry[] {
  const table = applyMasterships(step.context.hash, step.state.chain.nextTokens, facts.masterships)
  assert(table.ok, 'the masterships of a valid block fit the token table')
  return table.value.entries
}

function placeOf(step: CurrentStep, height: Height): 'past' | 'current' | 'early' {
  const consensus = step.state.consensus
  if (height <= tipHeight(step.state)) return 'past'
  if (consensus.kind !== 'idle' && consensus.height === height) return 'current'
  return 'early'
}

function placeOfArrival(step: CurrentStep, height: Height): ReturnType<typeof placeOf> {
  const place = placeOf(step, height)
  return place === 'current' && step.state.heights.paused !== null ? 'early' : place
}

/** Keeps messages of the next heights, no more than one height can have. They are screened when their height starts, with its voters (MB20). */
function keepEarly(step: CurrentStep, { cluster, height }: Vote | Proposal, message: NodeInput): void {
  const tip = tipHeight(step.state)
  if (height <= tip || height > tip + LIMITS.heightsAhead || !mayVoteAt(step.state, cluster, height)) return
  if (!hasEarlyRoom(step.state, height)) return
  const kept = step.state.heights.early.get(height) ?? []
  setHeights(step, { early: new Map(step.state.heights.early).set(height, [...kept, message]) })
}

function hasEarlyRoom(state: NodeState, height: Height): boolean {
  return (state.heights.early.get(height)?.length ?? 0) < membersNow(state).length * 8
}

/** It is this cluster's turn: builds a block from the transactions and proposes it. */
export function receiveTransactions(step: CurrentStep, input: Building['input'], begun?: Building): void {
  const { consensus } = step.state
  if (consensus.kind !== 'running' || consensus.height !== input.height || consensus.round !== input.round) return
  const { paused } = step.state.heights
  // The height is decided.
  if (paused?.kind === 'executing') return
  if (paused?.kind === 'trying') keepEarly(step, paused.input.proposal, paused.input)
  const building = begun ?? beginBuilding(step, input)
  if (step.context.now >= building.closesAt) building.close()
  const built = runSlice(step, building)
  if (built === PAUSED) return
  const { block, transactions, masterships } = built
  if (building.leftOut.length > 0) step.send.push({ kind: 'leftOut', transactions: building.leftOut })
  noteDated(step, block)
  keepBody(step, { block, facts: { ...NO_FACTS, transactions, masterships, commitVerified: true }, logged: null })
  runConsensus(step, { kind: 'value', height: input.height, round: input.round, block: block.hash })
  if (paused !== null) replayAfterWork(step)
}

/** EL11: the other masters wait for the proposal, and then need as long for its trial. So a slow application or host gets smaller blocks. */
function beginBuilding(step: CurrentStep, input: Building['input']): Building {
  if (step.state.heights.hasBacklog) setHeights(step, { hasBacklog: false })
  const time = dateOf(step, input.time)
  const { state } = step
  const trial = beginTrial(step, time)
  const selection = trial === null ? null : new Selection(trial)
  const offered = [...input.transactions]
  const lastCommit = commitOfTip(step)
  const begin = () =>
    buildingProposal(
      state.chain,
      {
        proposer: state.config.election.cluster,
        transactions: offered,
        takes: selection?.takes,
        masterships: state.peers.masterships.values(),
        lastCommit,
        time,
      },
      { hash: step.context.hash, reader: step.context.chain },
    )
  const steps = selection?.bounded(begin) ?? begin()
  const closesAt = step.context.now + underLoadMs(state, 'building', state.config.timeouts.proposeMs / 2)
  return { kind: 'building', input, steps, leftOut: selection?.leftOut ?? [], closesAt, close: () => offered.splice(0) }
}

/** The certificate of the tip; null before the first block. */
function commitOfTip(step: CurrentStep): CommitCertificate | null {
  const stored = step.context.chain.block(tipHeight(step.state))
  if (stored === null) return null
  const certificate = decodeCertificate(stored.certificate)
  assert(certificate.ok, 'the stored certificate of the tip is readable')
  return certificate.value
}

/**
 * GU2: the act is held and signed. Sends it to the other masters, and counts it here like an act of any other cluster. Its entry is on disk, so it does
 * not wait for the entry of the next act, which this step may write.
 */
export function receiveSigned(step: CurrentStep, signed: SignedAct): void {
  const masters = listeners(step)
  if (signed.kind === 'vote') {
    // All peers get the same object, so that the driver encodes it only once.
    const message = { t: 'vote', vote: signed.vote } as const
    const served = servedByStandby(step.state, signed.vote)
    for (const to of masters) if (!served.includes(to)) step.stream.push({ kind: 'peer', to, message })
    timeVotes(step, signed.vote)
    if (placeOf(step, signed.vote.height) === 'current') runConsensus(step, { kind: 'vote', vote: signed.vote })
    return
  }
  const { proposal } = signed
  const body = step.state.log.bodies.get(proposal.block)
  if (body === undefined) return
  const message = { t: 'proposal', proposal, body: body.block.bytes } as const
  for (const to of masters) step.stream.push({ kind: 'peer', to, message })
  showPolka(step, proposal, masters)
  if (placeOf(step, proposal.height) !== 'current') return
  const facts = withKnown(body.block, body.facts, step.state.peers.masterships.values())
  keepBody(step, { ...body, facts })
  const covered = coversCredentials(body.block, facts)
  runConsensus(step, { kind: 'proposal', proposal, valid: true, tokens: covered ? tokensAfter(step, facts) : null })
  // The block of an earlier master may name masters that this node does not know. Nothing is decided on it before they are verified (NW3).
  if (!covered) step.send.push({ kind: 'verifyCredentials', credentials: body.block.credentials })
}

/** Completes this cluster's proposals of an earlier master's blocks, once the credentials in them are verified. */
export function learnTables(step: CurrentStep, verified: readonly Mastership[]): void {
  const { consensus, log, peers } = step.state
  if (consensus.kind !== 'running') return
  for (const proposal of withoutTable(consensus.proposals)) {
    const body = log.bodies.get(proposal.block)
    if (body === undefined) continue
    const facts = withKnown(body.block, body.facts, [...peers.masterships.values(), ...verified])
    if (!coversCredentials(body.block, facts)) continue
    keepBody(step, { ...body, facts })
    runConsensus(step, { kind: 'proposal', proposal, valid: true, tokens: tokensAfter(step, facts) })
  }
}

/**
 * Tendermint, line 28: others prevote a block that was valid in an earlier round only if they have its polka. Sends it, in case they missed
 * it.
 */
function showPolka(step: CurrentStep, { height, validRound, block }: Proposal, masters: readonly NodeId[]): void {
  const { consensus } = step.state
  if (validRound < 0 || consensus.kind !== 'running' || consensus.height !== height) return
  const polka = prevotesFor(consensus.votes, validRound as Round, block)
  for (const to of masters) showSuperseded(step, to, polka)
  for (const vote of polka) {
    const message = { t: 'vote', vote } as const
    for (const to of masters) sendTo(step, to, message)
  }
}

/** The cluster has no master: consensus does not wait for its proposal. */
export function suspectCluster(step: CurrentStep, cluster: ClusterId): void {
  noteLeaderless(step, cluster)
  if (step.state.consensus.kind === 'running') runConsensus(step, { kind: 'suspectProposer', cluster })
}

/** RC2: only a recovering master may ask for any number of empty blocks. Other nodes ask for their readers (LE33). */
export function receiveWantBlock(step: CurrentStep, from: NodeId, height: number): void {
  const { peers } = step.state
  const cluster = peers.links.get(from)
  const mastership = cluster === undefined ? undefined : peers.masterships.get(cluster)
  if (mastership?.node !== from || !mastership.recovering) noteAwaited(step, height)
  else if (height === tipHeight(step.state) + 1) beginRound(step)
}

/** The mempool has transactions. */
export function noteWork(step: CurrentStep): void {
  const { consensus, heights } = step.state
  if (consensus.kind === 'waiting') beginRound(step)
  else if (consensus.kind !== 'idle' && !heights.hasBacklog) setHeights(step, { hasBacklog: true })
}

/** A block is wanted. An observer cannot bring one about, so it waits for the first act of a voter (MB21). */
export function beginRound(step: CurrentStep): void {
  const { state } = step
  if (isLeading(state) && isVoter(state) && state.consensus.kind === 'waiting') runConsensus(step, { kind: 'work' })
}
