/** Runs consensus. Every vote or proposal that it asks for becomes a log record first (GU2). */
import { assert, unreachable } from '../../../assert.ts'
import { compareTokens, type Hash, type Ms } from '../../../ids.ts'
import { consensusStep } from '../../consensus/machine.ts'
import type { Vote } from '../../consensus/messages.ts'
import type { TimeoutKind } from '../../consensus/timeouts.ts'
import type { ConsensusInput, ConsensusRequest, ConsensusState } from '../../consensus/types.ts'
import { applyMasterships } from '../../ledger/blocks/tokens.ts'
import type { CommitCertificate } from '../../ledger/types.ts'
import { coversCredentials } from '../facts.ts'
import { logBody, logDecided, logPolka } from '../log/log-records.ts'
import { writeRecord } from '../log/run-guard.ts'
import { wantCurrentHeight } from '../peers/masters.ts'
import { isLeading } from '../state.ts'
import { reject, type Turn } from '../turn.ts'

export function runConsensus(turn: Turn, input: ConsensusInput): void {
  const step = consensusStep(turn.state.consensus, input, { now: turn.context.now })
  turn.state = { ...turn.state, consensus: step.state }
  reject(turn, step.rejected)
  for (const timer of step.timers) setTimer(turn, timer.name.slice('consensus.'.length) as TimeoutKind, timer.after)
  turn.events.push(...step.events)
  for (const request of step.send) serve(turn, request)
  for (const event of step.events) {
    if (event.kind === 'roundEntered' && turn.state.leaderless.has(event.proposer)) {
      runConsensus(turn, { kind: 'suspectProposer', cluster: event.proposer })
    }
    if (event.kind === 'commitWithoutBlock') wantCurrentHeight(turn)
  }
}

/** Notes the round in which the timer was set, since the timeout belongs to that round. */
function setTimer(turn: Turn, kind: TimeoutKind, after: Ms | null): void {
  const consensusTimers = new Map(turn.state.consensusTimers)
  const consensus: ConsensusState = turn.state.consensus
  if (after === null || consensus.kind !== 'running') consensusTimers.delete(kind)
  else consensusTimers.set(kind, { height: consensus.height, round: consensus.round })
  turn.state = { ...turn.state, consensusTimers }
  turn.timers.push({ name: `consensus:${kind}`, after })
}

function serve(turn: Turn, request: ConsensusRequest): void {
  if (!isLeading(turn.state)) return
  const { cluster } = turn.state.config.election
  const token = turn.state.guard.token
  switch (request.kind) {
    case 'getValue':
      turn.send.push({ kind: 'getTransactions', height: request.height, round: request.round })
      return
    case 'propose': {
      const { height, round, validRound, block } = request
      logBody(turn, block)
      writeRecord(
        turn,
        { kind: 'proposal', height, round, validRound, block },
        { kind: 'act', act: { kind: 'proposal', proposal: { cluster, ...token, height, round, validRound, block } } },
      )
      return
    }
    case 'vote': {
      const { height, round, type, block, polka = [] } = request
      if (block !== null) logBody(turn, block)
      if (block !== null && polka.length > 0) logPolka(turn, height, round, block, polka)
      writeRecord(
        turn,
        { kind: 'vote', height, round, type, block },
        { kind: 'act', act: { kind: 'vote', vote: { cluster, ...token, height, round, type, block } } },
      )
      return
    }
    case 'decide':
      decide(turn, request)
      return
    default:
      unreachable(request)
  }
}

function decide(turn: Turn, request: Extract<ConsensusRequest, { kind: 'decide' }>): void {
  const body = turn.state.bodies.get(request.block)
  assert(body !== undefined, `block ${request.block} was decided, but its body is missing`)
  logDecided(turn, certificateOf(turn, request, request.votes), coversCredentials(body.block, body.facts))
  turn.events.push({
    kind: 'decided',
    height: request.height,
    round: request.round,
    block: request.block,
    transactions: body.block.transactions.length,
  })
}

/** The certificate carries the credentials of votes whose token is above the block's own table (ID8). */
function certificateOf(
  turn: Turn,
  { height, round, block }: { height: CommitCertificate['height']; round: CommitCertificate['round']; block: Hash },
  votes: readonly Vote[],
): CommitCertificate {
  const body = turn.state.bodies.get(block)
  const applied = applyMasterships(turn.context.hash, turn.state.chain.tokens, body?.facts.masterships ?? [])
  assert(applied.ok, 'the masterships of a decided block fit the token table')
  const table = new Map(applied.value.entries.map((entry) => [entry.cluster, entry]))
  const { masterships, superseded } = turn.state
  const credentials = []
  for (const vote of votes) {
    const entry = table.get(vote.cluster)
    if (entry !== undefined && compareTokens(vote, entry) <= 0) continue
    // Its cluster may have switched again since it voted.
    const known = [masterships.get(vote.cluster), ...superseded].find(
      (mastership) => mastership?.cluster === vote.cluster && compareTokens(mastership, vote) === 0,
    )
    if (known !== undefined) credentials.push(known.credential)
  }
  return {
    height,
    round,
    block,
    votes: votes.map(({ cluster, generation, epoch, signature }) => ({ cluster, generation, epoch, signature })),
    credentials,
  }
}
