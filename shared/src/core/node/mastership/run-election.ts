/** Runs the election, and starts or ends the leadership of this node as it decides. */

import { unreachable } from '../../../assert.ts'
import { compareTokens, type Instant } from '../../../ids.ts'
import type { ElectionInput } from '../../election/inputs.ts'
import { electionStep } from '../../election/machine.ts'
import type { ElectionSend } from '../../election/outputs.ts'
import type { LogStatus } from '../../election/types.ts'
import { durableIndex } from '../../guard/state.ts'
import { reject, setTimer } from '../../step.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { followMaster } from '../log/send-log-transfer.ts'
import { lagsBehind } from '../peers/chain-elsewhere.ts'
import { isClaiming } from '../peers/claimants.ts'
import { reportedLinks, wantCurrentHeight } from '../peers/masters.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { beginLeading, endLeading, resumeLeading } from './leadership.ts'

/** Runs the election with the current log status, and does whatever follows from it in this step. */
export function runElection(step: CurrentStep, input: ElectionInput): void {
  const log = logStatus(step.state)
  if (input.kind !== 'started' && differs(log, step.state.election.log)) call(step, { kind: 'logStatus', log })
  call(step, input)
  followOwnToken(step)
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

/** RG3: a returning master cannot hold entries either. */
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

function call(step: CurrentStep, input: ElectionInput): void {
  const wasClaiming = isClaiming(step.state)
  const taken = electionStep(step.state.election, input, { now: step.context.now })
  step.state = { ...step.state, election: taken.state }
  reject(step, taken.rejected)
  step.write.push(...taken.write)
  for (const timer of taken.timers) setTimer(step, `election:${timer.name}`, timer.after)
  step.events.push(...taken.events)
  for (const send of taken.send) route(step, send)
  if (!wasClaiming && isClaiming(step.state)) wantCurrentHeight(step)
}

function route(step: CurrentStep, send: ElectionSend): void {
  switch (send.kind) {
    case 'peer':
      sendTo(step, send.peer, send.message)
      return
    case 'report':
      step.send.push({ ...send, message: { ...send.message, ...reportedLinks(step.state) } })
      return
    case 'claim':
    case 'confirm':
    case 'answerChallenge':
    case 'probe':
    case 'signResignation':
      step.send.push(send)
      return
    case 'becomeMaster':
      beginLeading(step, send.grant)
      return
    case 'resumeMaster':
      resumeLeading(step)
      return
    case 'stepDown':
      endLeading(step, send.token, send.reason)
      return
    case 'sealGuard':
      endLeading(step, send.token, 'resigning')
      call(step, { kind: 'sealed', token: send.token })
      return
    default:
      unreachable(send)
  }
}

/** EL5: the guard promises the highest token of its cluster as soon as the election has it on disk. */
function followOwnToken(step: CurrentStep): void {
  const { election, guard, config } = step.state
  const own = election.own
  if (own === null || guard.role.kind === 'leading') return
  // A resigned master stays sealed until it knows a higher token.
  if (guard.role.kind === 'sealed' && compareTokens(own.token, guard.token) <= 0) return
  if (compareTokens(own.token, guard.token) < 0) return
  if (guard.role.kind === 'following' && guard.role.master === own.node && compareTokens(own.token, guard.token) === 0)
    return
  if (own.node === config.election.node && election.role.kind === 'master') return
  followMaster(step, own)
}
