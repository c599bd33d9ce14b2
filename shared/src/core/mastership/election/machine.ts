/**
 * The election machine decides the role of one node in its cluster. It is pure: `electionStep(state, input, { now, wallClock })`. SPEC.md has its
 * rules. Each input has its handler in the file of its rule, and `consider` derives the role at the end.
 */

import { assert, unreachable } from '../../../base/assert.ts'
import { type Instant, type LogIndex, sameToken } from '../../../base/ids.ts'
import { type DatedMoment, setState, setTimer, stepOf, unchanged } from '../../../base/step.ts'
import { onAuthorityDown, onAuthorityUp, onChallenged, onHeardByAuthority, onSessionClosed } from './authority.ts'
import { consider } from './candidacy.ts'
import { onClaimReply } from './claim.ts'
import { become, type CurrentStep } from './current-step.ts'
import { onLinkDown, onLinkUp, onProbeResult, watchMaster } from './detection.ts'
import { onHeartbeat, onTick } from './heartbeat.ts'
import type { ElectionInput, Input } from './inputs.ts'
import { brokenInStep } from './invariants.ts'
import { NO_TOKEN } from './known.ts'
import { onLogStatus } from './log-status.ts'
import { endMastership, onGrantSeen } from './mastership.ts'
import type { ElectionStep, ElectionTimer } from './outputs.ts'
import { keepPace, onConfigured } from './pace.ts'
import { onPreVote, onPreVoteAnswer, onRoundOver, withdrawObjections } from './pre-vote.ts'
import { tendQuestion } from './question.ts'
import { obeyOrder } from './registry-orders.ts'
import { onRevoked, renewToken } from './renewal.ts'
import { heartbeatOf, sendHeartbeats, sendReport, spokenRole } from './reporting.ts'
import { onHandover, onHandoverOverdue, onResign, onResignationSigned, onSealed } from './resignation.ts'
import { noticeStall, onStalled, regainCertainty } from './stall.ts'
import type { ElectionConfig, ElectionState } from './types.ts'
import { adoptView } from './view.ts'

/** The state before `started`. */
export function initialElection(config: ElectionConfig): ElectionState {
  const never = Number.NEGATIVE_INFINITY as Instant
  return {
    settings: config,
    config,
    lateness: [],
    nonceSeed: '',
    role: { kind: 'starting' },
    own: null,
    ownSince: never,
    grant: null,
    view: null,
    peers: new Map(),
    authority: {
      linkUp: false,
      upSince: never,
      answeredAt: null,
      wasStalled: false,
      roundTripMs: null,
      shortestMs: null,
      reportedAt: null,
      unanswered: [],
    },
    revoked: new Set(),
    longest: 0 as LogIndex,
    log: { durableIndex: 0 as LogIndex, height: 0, complete: false, cannotHoldSince: null },
    suspectedSince: null,
    question: null,
    asked: null,
    challenges: [],
    earlierChallenges: [],
    unelectable: null,
    declined: new Map(),
    handedOver: null,
    awakeSince: never,
    lastTickAt: never,
    tickLateMs: 0,
    unsureSince: null,
    renewal: null,
    hasStaleDisk: false,
    counters: { report: 1, request: 1, attempt: 1 },
  }
}

/** Handles `input` at `now`. Throws only on bugs of Baton (`AssertionFailure`). A refused input is reported as `rejected`. */
export function electionStep(
  state: ElectionState,
  input: ElectionInput,
  { now, wallClock }: DatedMoment,
): ElectionStep {
  assert((state.role.kind === 'starting') === (input.kind === 'started'), `${input.kind} in role ${state.role.kind}`)
  if (state.role.kind === 'stopped') return unchanged(state)
  const step: CurrentStep = { state, stream: [], write: [], send: [], timers: [], events: [], now, wallClock }
  if (input.kind !== 'started') noticeStall(step)
  handle(step, input)
  conclude(step, state, input)
  const done = stepOf(step.state, step)
  const broken = brokenInStep(state, input, done)
  assert(broken.length === 0, `election: ${broken.join('; ')}`)
  return done
}

function handle(step: CurrentStep, input: ElectionInput): void {
  switch (input.kind) {
    case 'started':
      onStarted(step, input)
      return
    case 'grantSeen':
      onGrantSeen(step, input)
      return
    case 'view':
      adoptView(step, input.view)
      return
    case 'claimReply':
      onClaimReply(step, input)
      return
    case 'linkUp':
      onLinkUp(step, input)
      step.send.push({ kind: 'peer', peer: input.peer, message: heartbeatOf(step.state, step.now) })
      return
    case 'linkDown':
      onLinkDown(step, input)
      keepPace(step)
      return
    case 'probeResult':
      onProbeResult(step, input)
      return
    case 'heartbeat':
      onHeartbeat(step, input)
      keepPace(step)
      return
    case 'preVote':
      onPreVote(step, input)
      return
    case 'preVoteAnswer':
      onPreVoteAnswer(step, input)
      return
    case 'handover':
      onHandover(step, input)
      return
    case 'challenged':
      onChallenged(step, input)
      return
    case 'authorityUp':
      onAuthorityUp(step)
      return
    case 'authorityDown':
      onAuthorityDown(step)
      return
    case 'revoked':
      onRevoked(step, input)
      return
    case 'configured':
      onConfigured(step, input)
      return
    case 'sessionClosed':
      onSessionClosed(step, input)
      return
    case 'wantReport':
      sendReport(step)
      return
    case 'heardByAuthority':
      onHeardByAuthority(step, input)
      return
    case 'logStatus':
      onLogStatus(step, input)
      return
    case 'logLost':
      onLogLost(step)
      return
    case 'stalled':
      onStalled(step, input.ms)
      return
    case 'resign':
      onResign(step, input)
      return
    case 'sealed':
      onSealed(step, input)
      return
    case 'resignationSigned':
      onResignationSigned(step, input)
      return
    case 'timer':
      onTimer(step, input.name)
      return
    default:
      unreachable(input)
  }
}

/** RG2, EL6: this node keeps its token but no longer acts under it. A node with a complete log claims the next one. */
function onLogLost(step: CurrentStep): void {
  if (step.state.role.kind !== 'master') return
  endMastership(step, 'logLost', null)
  setState(step, { log: { ...step.state.log, complete: false } })
  become(step, { kind: 'follower' }, 'this node runs from a stale disk')
}

function onStarted(step: CurrentStep, { own, resume, nonceSeed, log }: Input<'started'>): void {
  const { now } = step
  setState(step, { own, nonceSeed, log, longest: log.durableIndex, ownSince: now, awakeSince: now, lastTickAt: now })
  setTimer(step, 'tick', step.state.config.heartbeatMs)
  if (own !== null && resume) {
    assert(own.node === step.state.config.node, 'only the node that the token on disk names can resume as master')
    become(step, { kind: 'master', token: own.token, since: now }, 'resumes after a restart')
    step.send.push({ kind: 'resumeMaster', token: own.token })
  } else {
    become(step, { kind: 'follower' }, 'started')
  }
}

function onTimer(step: CurrentStep, name: ElectionTimer): void {
  switch (name) {
    case 'tick':
      onTick(step)
      return
    case 'report':
      sendReport(step)
      return
    case 'preVote':
      onRoundOver(step)
      return
    case 'handover':
      onHandoverOverdue(step)
      return
    case 'candidacy':
    case 'claim':
      // `consider` checks the time.
      return
    default:
      unreachable(name)
  }
}

/** Derives what follows from the input, and announces a new role or token at once. */
function conclude(step: CurrentStep, before: ElectionState, input: ElectionInput): void {
  watchMaster(step, input.kind === 'timer' && input.name === 'tick')
  obeyOrder(step)
  renewToken(step)
  tendQuestion(step)
  consider(step)
  withdrawObjections(step)
  regainCertainty(step)
  const { state } = step
  if (state.role.kind === 'stopped') {
    for (const name of ['tick', 'report'] as const) setTimer(step, name, null)
  }
  const changed =
    spokenRole(before) !== spokenRole(state) || !sameToken(before.own?.token ?? NO_TOKEN, state.own?.token ?? NO_TOKEN)
  if (changed || input.kind === 'started') {
    sendHeartbeats(step)
    sendReport(step)
  }
}
