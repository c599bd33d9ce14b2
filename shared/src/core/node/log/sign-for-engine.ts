/** SG1: what this cluster signs for a foreign engine. The entry of a signature is held before the signature leaves (GU2). */

import type { LogIndex } from '../../../base/ids.ts'
import { afterFork, afterLoss } from '../../mastership/signer/sign-chains.ts'
import { comparePlaces, isOnlyNamed, NOT_SIGNED_HERE, signRules } from '../../mastership/signer/sign-rules.ts'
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
  // The first signature may not have left yet, so a repeated one waits for an entry of its own.
  const [state, date] = decision.kind === 'sign' ? [decision.state, ask.date] : [known, decision.date]
  writeEntry(step, { kind: 'signature', state }, { kind: 'signature', request, date })
}

/** SG3: an operator, or the file of an earlier signer, says what the cluster has signed at most. */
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
    const state = { ...known, last: later ?? { ...place, ...NOT_SIGNED_HERE }, lock: lock ?? known.lock, lost: false }
    writeEntry(step, { kind: 'signature', state }, { kind: 'signature', request, date: NOT_SIGNED_HERE.date })
  }
}

/** SG11 */
export function forkSignState(step: CurrentStep, { request, fork }: Extract<NodeInput, { kind: 'fork' }>): void {
  const state = afterFork(signStateOf(step.state), fork)
  if (!isLeading(step.state)) refuse(step, request, 'this node is not master')
  else if (state === null) refuse(step, request, `the cluster does not sign for the chain ${fork.from}`)
  else writeEntry(step, { kind: 'signature', state }, { kind: 'signature', request, date: NOT_SIGNED_HERE.date })
}

function refuse(step: CurrentStep, request: number, why: string): void {
  step.send.push({ kind: 'notSigned', request, why, last: signStateOf(step.state).last })
}

/** RG6: the log of a recovering master may lack signatures of its predecessors. */
export function loseSignatures(step: CurrentStep): void {
  const state = afterLoss(signStateOf(step.state))
  if (step.state.config.signs === true) writeEntry(step, { kind: 'signature', state }, null)
}

/** GU6: writes the newest signature again before heights above it are compacted, so that an idle engine does not hold up compaction. */
export function renewSignature(step: CurrentStep, upTo: LogIndex): void {
  const newest = step.state.log.signatures.at(-1)
  if (newest !== undefined && newest.index <= upTo) writeEntry(step, { kind: 'signature', state: newest.state }, null)
}
