/**
 * The election machine decides the role of one node in its cluster. It is pure: `electionStep(state, input, { now })`. SPEC.md has its
 * rules. Each input has its handler in the file of its rule, and `consider` derives the role at the end.
 */
import { assert, unreachable } from '../../assert.ts'
import { type Instant, type LogIndex, sameToken } from '../../ids.ts'
import { type Moment, unchanged } from '../step.ts'
import { onAuthorityDown, onAuthorityUp, onChallenged, onHeardByAuthority, onSessionClosed } from './authority.ts'
import { consider } from './candidacy.ts'
import { onClaimReply } from './claim.ts'
import { onLinkDown, onLinkUp, onProbeResult, watchMaster } from './detection.ts'
import { onHeartbeat, onTick } from './heartbeat.ts'
import { brokenInStep } from './invariants.ts'
import { NO_TOKEN } from './known.ts'
import { leaveOffice, onGrantSeen } from './mastership.ts'
import { obeyOrder, renewGeneration } from './office.ts'
import { onPreVote, onPreVoteAnswer, onRoundOver, withdrawObjections } from './pre-vote.ts'
import { heartbeatOf, sendHeartbeats, sendReport, spokenRole } from './reporting.ts'
import { onHandover, onHandoverOverdue, onResign, onResignationSigned, onSealed } from './resignation.ts'
import { noticeStall, onStalled, regainCertainty } from './stall.ts'
import { Turn } from './turn.ts'
import type { ElectionConfig, ElectionInput, ElectionState, ElectionStep, ElectionTimer, Input } from './types.ts'
import { adoptView } from './view.ts'

/** The state before `started`. */
export function initialElection(config: ElectionConfig): ElectionState {
  const never = Number.NEGATIVE_INFINITY as Instant
  return {
    config,
    nonceSeed: '',
    role: { kind: 'starting' },
    own: null,
    ownSince: never,
    grant: null,
    view: null,
    peers: new Map(),
    authority: { linkUp: false, answeredAt: null, unanswered: [] },
    revoked: new Set(),
    longest: 0 as LogIndex,
    log: { durableIndex: 0 as LogIndex, height: 0, complete: false, cannotHoldSince: null },
    suspectedSince: null,
    asked: null,
    challenges: [],
    unelectable: null,
    declined: new Map(),
    handedOver: null,
    awakeSince: never,
    lastTickAt: never,
    unsureSince: null,
    renewedAt: null,
    counters: { report: 1, request: 1, attempt: 1 },
  }
}

/** Handles `input` at `now`. Throws only on bugs of Baton (`AssertionFailure`). A refused input is reported as `rejected`. */
export function electionStep(state: ElectionState, input: ElectionInput, { now }: Moment): ElectionStep {
  assert((state.role.kind === 'starting') === (input.kind === 'started'), `${input.kind} in role ${state.role.kind}`)
  if (state.role.kind === 'stopped') return unchanged(state)
  const turn = new Turn(state, now)
  if (input.kind !== 'started') noticeStall(turn)
  handle(turn, input)
  conclude(turn, state, input)
  const done = turn.finish()
  const broken = brokenInStep(state, input, done)
  assert(broken.length === 0, `election: ${broken.join('; ')}`)
  return done
}

function handle(turn: Turn, input: ElectionInput): void {
  switch (input.kind) {
    case 'started':
      onStarted(turn, input)
      return
    case 'grantSeen':
      onGrantSeen(turn, input)
      return
    case 'view':
      adoptView(turn, input.view)
      return
    case 'claimReply':
      onClaimReply(turn, input)
      return
    case 'linkUp':
      onLinkUp(turn, input)
      turn.send({ kind: 'peer', peer: input.peer, message: heartbeatOf(turn.state, turn.now) })
      return
    case 'linkDown':
      onLinkDown(turn, input)
      return
    case 'probeResult':
      onProbeResult(turn, input)
      return
    case 'heartbeat':
      onHeartbeat(turn, input)
      return
    case 'preVote':
      onPreVote(turn, input)
      return
    case 'preVoteAnswer':
      onPreVoteAnswer(turn, input)
      return
    case 'handover':
      onHandover(turn, input)
      return
    case 'challenged':
      onChallenged(turn, input)
      return
    case 'authorityUp':
      onAuthorityUp(turn)
      return
    case 'authorityDown':
      onAuthorityDown(turn)
      return
    case 'revoked':
      turn.set({ revoked: new Set(input.nodes) })
      return
    case 'sessionClosed':
      onSessionClosed(turn, input)
      return
    case 'heardByAuthority':
      onHeardByAuthority(turn, input)
      return
    case 'logStatus':
      onLogStatus(turn, input)
      return
    case 'logLost':
      onLogLost(turn)
      return
    case 'stalled':
      onStalled(turn, input.ms)
      return
    case 'resign':
      onResign(turn, input)
      return
    case 'sealed':
      onSealed(turn, input)
      return
    case 'resignationSigned':
      onResignationSigned(turn, input)
      return
    case 'timer':
      onTimer(turn, input.name)
      return
    default:
      unreachable(input)
  }
}

/**
 * EL6: the arbiter judges a claim by the log that the node has reported. So a report goes out at once, before any claim, when the log was
 * truncated, is complete again, or no longer is.
 */
function onLogStatus(turn: Turn, { log }: Input<'logStatus'>): void {
  const { log: before, longest } = turn.state
  turn.set({ log, longest: Math.max(longest, log.durableIndex) as LogIndex })
  if (log.durableIndex < before.durableIndex || log.complete !== before.complete) sendReport(turn)
}

/** RG2, EL6: this node keeps its token but no longer acts under it. A node with a complete log claims the next one. */
function onLogLost(turn: Turn): void {
  if (turn.state.role.kind !== 'master') return
  leaveOffice(turn, 'logLost', null)
  turn.set({ log: { ...turn.state.log, complete: false } })
  turn.become({ kind: 'follower' }, 'this node runs from an old disk')
}

function onStarted(turn: Turn, { own, resume, nonceSeed, log }: Input<'started'>): void {
  const { now } = turn
  turn.set({ own, nonceSeed, log, longest: log.durableIndex, ownSince: now, awakeSince: now, lastTickAt: now })
  turn.timer('tick', turn.state.config.heartbeatMs)
  if (own !== null && resume) {
    assert(own.node === turn.state.config.node, 'only the node that the token on disk names can resume as master')
    turn.become({ kind: 'master', token: own.token, since: now }, 'resumes after a restart')
    turn.send({ kind: 'resumeMaster', token: own.token })
  } else {
    turn.become({ kind: 'follower' }, 'started')
  }
}

function onTimer(turn: Turn, name: ElectionTimer): void {
  switch (name) {
    case 'tick':
      onTick(turn)
      return
    case 'report':
      sendReport(turn)
      return
    case 'preVote':
      onRoundOver(turn)
      return
    case 'handover':
      onHandoverOverdue(turn)
      return
    case 'stand':
    case 'claim':
      // `consider` checks the time.
      return
    default:
      unreachable(name)
  }
}

/** Derives what follows from the input, and announces a new role or token at once. */
function conclude(turn: Turn, before: ElectionState, input: ElectionInput): void {
  watchMaster(turn, input.kind === 'timer' && input.name === 'tick')
  obeyOrder(turn)
  renewGeneration(turn)
  consider(turn)
  withdrawObjections(turn)
  regainCertainty(turn)
  const { state } = turn
  if (state.role.kind === 'stopped') {
    for (const name of ['tick', 'report'] as const) turn.timer(name, null)
  }
  const changed =
    spokenRole(before) !== spokenRole(state) || !sameToken(before.own?.token ?? NO_TOKEN, state.own?.token ?? NO_TOKEN)
  if (changed || input.kind === 'started') {
    sendHeartbeats(turn)
    sendReport(turn)
  }
}
