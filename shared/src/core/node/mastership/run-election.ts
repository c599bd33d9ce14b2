/** Runs the election, and starts or ends the leadership of this node as it decides. */
import { unreachable } from '../../../assert.ts'
import { compareTokens, type Instant } from '../../../ids.ts'
import { electionStep } from '../../election/machine.ts'
import type { ElectionInput, ElectionSend, LogStatus } from '../../election/types.ts'
import { durableIndex } from '../../guard/state.ts'
import { followMaster } from '../log/hand-over.ts'
import { lagsBehind } from '../peers/chain-elsewhere.ts'
import { isClaiming } from '../peers/claimants.ts'
import { wantCurrentHeight } from '../peers/masters.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { reject, sendTo, type Turn } from '../turn.ts'
import { beginLeading, endLeading, resumeLeading } from './leadership.ts'

/** Runs the election with the current log status, and does whatever follows from it in this turn. */
export function runElection(turn: Turn, input: ElectionInput): void {
  const log = logStatus(turn.state)
  if (input.kind !== 'started' && differs(log, turn.state.election.log)) call(turn, { kind: 'logStatus', log })
  call(turn, input)
  followOwnToken(turn)
}

export function logStatus(state: NodeState): LogStatus {
  return {
    durableIndex: durableIndex(state.guard),
    height: tipHeight(state),
    complete: state.resync === null,
    ...(lagsBehind(state) ? { lags: true } : {}),
    ...(state.engineReady ? {} : { engineBehind: true }),
    ...(holdsBarrier(state.guard) ? { barrierHeld: true } : {}),
    cannotHoldSince: cannotHoldSince(state.guard),
  }
}

/** RG3: a returning master cannot hold records either. */
function cannotHoldSince({ role }: NodeState['guard']): Instant | null {
  if (role.kind === 'returning') return role.since
  return role.kind === 'leading' ? role.unheldSince : null
}

function holdsBarrier({ role }: NodeState['guard']): boolean {
  return role.kind === 'leading' && role.held >= role.barrier
}

function differs(a: LogStatus, b: LogStatus): boolean {
  return (
    a.durableIndex !== b.durableIndex ||
    a.height !== b.height ||
    a.complete !== b.complete ||
    a.lags !== b.lags ||
    a.engineBehind !== b.engineBehind ||
    a.barrierHeld !== b.barrierHeld ||
    a.cannotHoldSince !== b.cannotHoldSince
  )
}

function call(turn: Turn, input: ElectionInput): void {
  const wasClaiming = isClaiming(turn.state)
  const step = electionStep(turn.state.election, input, { now: turn.context.now })
  turn.state = { ...turn.state, election: step.state }
  reject(turn, step.rejected)
  turn.write.push(...step.write)
  for (const timer of step.timers) turn.timers.push({ name: `election:${timer.name}`, after: timer.after })
  turn.events.push(...step.events)
  for (const send of step.send) route(turn, send)
  if (!wasClaiming && isClaiming(turn.state)) wantCurrentHeight(turn)
}

function route(turn: Turn, send: ElectionSend): void {
  switch (send.kind) {
    case 'peer':
      sendTo(turn, send.peer, send.message)
      return
    case 'report':
    case 'claim':
    case 'confirm':
    case 'answerChallenge':
    case 'probe':
    case 'signResignation':
      turn.send.push(send)
      return
    case 'becomeMaster':
      beginLeading(turn, send.grant)
      return
    case 'resumeMaster':
      resumeLeading(turn)
      return
    case 'stepDown':
      endLeading(turn, send.token, send.reason)
      return
    case 'sealGuard':
      endLeading(turn, send.token, 'resigning')
      call(turn, { kind: 'sealed', token: send.token })
      return
    default:
      unreachable(send)
  }
}

/** EL5: the guard promises the highest token of its cluster as soon as the election has it on disk. */
function followOwnToken(turn: Turn): void {
  const { election, guard, config } = turn.state
  const own = election.own
  if (own === null || guard.role.kind === 'leading') return
  // A resigned master stays sealed until it knows a higher token.
  if (guard.role.kind === 'sealed' && compareTokens(own.token, guard.token) <= 0) return
  if (compareTokens(own.token, guard.token) < 0) return
  if (guard.role.kind === 'following' && guard.role.master === own.node && compareTokens(own.token, guard.token) === 0)
    return
  if (own.node === config.election.node && election.role.kind === 'master') return
  followMaster(turn, own)
}
