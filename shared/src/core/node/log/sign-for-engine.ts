/**
 * SG1: writes to the log what this cluster signs for an engine such as CometBFT. A signature is allowed only when its
 * log entry is held, that is, on the disks of the required set (GU2).
 */

import type { LogIndex } from '../../../base/ids.ts'
import { afterFork, afterLoss } from '../../mastership/signer/sign-chains.ts'
import {
  comparePlaces,
  isOnlyNamed,
  NOT_SIGNED_HERE,
  signRules,
  withoutEarlierSteps,
} from '../../mastership/signer/sign-rules.ts'
import type { CurrentStep } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import { isLeading } from '../state.ts'
import { writeEntry } from './run-guard.ts'
import { signStateOf } from './signatures.ts'

export function signForEngine(step: CurrentStep, { request, ask }: Extract<NodeInput, { kind: 'signRequest' }>): void {
  if (!isLeading(step.state)) {
    refuse(step, request, 'this node is not master')
    return
  }
  const known = signStateOf(step.state)
  const decision = signRules(known, ask, step.state.guard.token)
  if (decision.kind === 'refuse' || decision.kind === 'abstain') {
    refuse(step, request, decision.why)
    return
  }
  // A repeated request also waits for a log entry of its own, because the first request's entry may not be held yet.
  const [state, date] = decision.kind === 'sign' ? [decision.state, ask.date] : [known, decision.date]
  writeEntry(step, { kind: 'signature', state }, { kind: 'signature', request, date })
}

/** SG3: records how far the validator may have signed, according to an operator, a state file or the chain. */
export function signedBefore(
  step: CurrentStep,
  { request, place, lock, corrects }: Extract<NodeInput, { kind: 'signedBefore' }>,
): void {
  const known = signStateOf(step.state)
  const binding = corrects === true && isOnlyNamed(known) ? null : known.last
  const later = binding !== null && comparePlaces(place, binding) <= 0 ? binding : null
  if (!isLeading(step.state)) refuse(step, request, 'this node is not master')
  else if (later !== null && !known.lost) refuse(step, request, 'the cluster has signed more since')
  else {
    const last = later ?? { ...place, ...NOT_SIGNED_HERE }
    const state = { ...withoutEarlierSteps(known), last, lock: lock ?? known.lock, lost: false }
    writeEntry(step, { kind: 'signature', state }, { kind: 'signature', request, date: NOT_SIGNED_HERE.date })
  }
}

/** SG11: records in the log that the validator moves to another chain id. */
export function forkSignState(step: CurrentStep, { request, fork }: Extract<NodeInput, { kind: 'fork' }>): void {
  const state = afterFork(signStateOf(step.state), fork)
  if (!isLeading(step.state)) refuse(step, request, 'this node is not master')
  else if (state === null) refuse(step, request, `the cluster does not sign for the chain ${fork.from}`)
  else writeEntry(step, { kind: 'signature', state }, { kind: 'signature', request, date: NOT_SIGNED_HERE.date })
}

function refuse(step: CurrentStep, request: number, why: string): void {
  step.send.push({ kind: 'notSigned', request, why, last: signStateOf(step.state).last })
}

/**
 * RG6: marks the sign state as incomplete, because a recovering master's log may lack signatures of earlier masters.
 */
export function loseSignatures(step: CurrentStep): void {
  const state = afterLoss(signStateOf(step.state))
  const { signs, keepsRecords } = step.state.config
  if (signs === true && keepsRecords !== true) writeEntry(step, { kind: 'signature', state }, null)
}

/**
 * GU6: appends the newest sign state again if its entry is at or below `upTo`. Compaction must keep that entry, so an
 * idle engine would otherwise block compaction.
 */
export function renewSignature(step: CurrentStep, upTo: LogIndex): void {
  const newest = step.state.log.signatures.at(-1)
  if (newest !== undefined && newest.index <= upTo) writeEntry(step, { kind: 'signature', state: newest.state }, null)
}
