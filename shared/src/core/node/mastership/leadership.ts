/** Starts and ends this node's leadership of its cluster. */

import { assert } from '../../../base/assert.ts'
import type { NodeId } from '../../../base/ids.ts'
import { sameToken, type Token } from '../../../base/ids.ts'
import { setTimer } from '../../../base/step.ts'
import type { RequiredSet } from '../../../formats/log/types.ts'
import { isUnheard } from '../../mastership/election/detection.ts'
import type { KnownGrant } from '../../mastership/election/types.ts'
import { type CurrentStep, later } from '../current-step.ts'
import { dropEarly, REPAIR_MS, restOfConsensus, startHeight } from '../heights/height.ts'
import { dropOwnActs } from '../heights/own-acts.ts'
import { logTokens } from '../log/log-entries.ts'
import { dropReleases, keepRecovered, logFetched, releaseDecided } from '../log/promotion.ts'
import { followSyncSet } from '../log/recorded-reshape.ts'
import { clearResync } from '../log/resync.ts'
import { runGuard } from '../log/run-guard.ts'
import { endTransfer } from '../log/send-log-transfer.ts'
import { loseSignatures } from '../log/sign-for-engine.ts'
import { informAll, wantCurrentHeight } from '../peers/masters.ts'
import { mustRecover } from '../recovery/binding-acts.ts'
import { acknowledgeEpochs } from '../recovery/epoch-ack.ts'
import { beginRecovery, dropRecovery } from '../recovery/recovery.ts'
import { everyNode } from '../restart/known-nodes.ts'
import { runRestart } from '../restart/machine.ts'
import { resetResults } from '../results/results.ts'
import { isCurrent, isLeading, tipHeight } from '../state.ts'

/** A grant made this process master. Its log is authoritative from here on (GU3), unless it may come from a stale disk (RG2). */
export function beginLeading(step: CurrentStep, { mastership, syncSet, version }: KnownGrant): void {
  const token = { generation: mastership.generation, epoch: mastership.epoch }
  const required = { token, version, syncSet, pending: [] }
  // Nothing was held before the first grant, and a recovering master believes no log.
  if (isCurrent(step.state) || token.epoch === 1 || mastership.recovering) {
    lead(
      step,
      required,
      mastership.recovering,
      syncSet.filter((node) => isUnheard(step.state.election, node, step.context.now)),
    )
    return
  }
  endTransfer(step)
  runRestart(step, { kind: 'return', required })
  // It waits for the other masters, and they may wait for it. Links that are open already have not carried this grant (NW2).
  informAll(step)
}

/** RG2: this process has found a mastership on its disk, and no higher token. It begins anew when it hears of a further node. */
export function resumeLeading(step: CurrentStep): void {
  const { guard, log } = step.state
  const { required } = guard.role.kind === 'returning' ? guard.role : log
  assert(required !== null, 'RG2: resuming without a required set on disk')
  runRestart(step, { kind: 'return', required: everyNode(step.state, required) })
}

/** RG2: a returning master has read every log that counts. */
export function leadAgain(step: CurrentStep): void {
  const { guard, election } = step.state
  assert(guard.role.kind === 'returning', 'RG2: only a returning master leads again')
  lead(step, guard.role.required, mustRecover(step.state))
  // The registry may have changed during the wait, and a request must name its version (RG1).
  if (election.view !== null) followSyncSet(step, election.view)
}

function lead(step: CurrentStep, required: RequiredSet, recovering: boolean, unheard: readonly NodeId[] = []): void {
  const { token, everyNode: resumed = false } = required
  const { config, nonceSeed } = step.state.election
  if (recovering) {
    beginRecovery(step, token)
    // RG6: there is no node to re-sync from. `recovery.origin` keeps this log from ending the recovery.
    clearResync(step)
  }
  resetResults(step)
  runRestart(step, { kind: 'led', token })
  endTransfer(step)
  releaseDecided(step)
  // Barriers of different processes must differ even under one token: see `TailSpan`.
  runGuard(step, {
    kind: 'lead',
    required,
    unheard,
    nonce: `${config.node}/${nonceSeed}/${token.generation}.${token.epoch}`,
  })
  if (recovering && !resumed) loseSignatures(step)
  step.events.push({ kind: 'promoted', token, height: tipHeight(step.state), resumed })
  step.send.push({ kind: 'mastership', master: true, token })
  informAll(step)
  logTokens(step)
  logFetched(step)
  // Decided heights in the log are executed first; then the next height starts.
  later(step, { kind: 'execute' })
  startHeight(step)
  wantCurrentHeight(step)
  setTimer(step, 'repair', REPAIR_MS)
}

/** Nothing is signed or released after this returns. */
export function endLeading(step: CurrentStep, token: Token, why: string): void {
  if (step.state.guard.role.kind === 'returning') {
    runRestart(step, { kind: 'deposed' })
    runGuard(step, { kind: 'seal' })
    return
  }
  if (!isLeading(step.state)) return
  runGuard(step, { kind: 'seal' })
  restOfConsensus(step)
  dropReleases(step)
  dropEarly(step, Number.POSITIVE_INFINITY)
  dropRecovery(step)
  dropOwnActs(step)
  setTimer(step, 'repair', null)
  setTimer(step, 'heartbeatBlock', null)
  setTimer(step, 'guard', null)
  step.events.push({ kind: 'stepped-down', token, why })
  step.send.push({ kind: 'mastership', master: false, token })
}

/**
 * RC3: the registry shows the end of the recovery. From the height after the tip on, this cluster votes again, based on the acts in its
 * log.
 */
export function endRecovery(step: CurrentStep, view: { readonly recovering: boolean } & Token): void {
  const { recovery, guard } = step.state
  if (recovery === null || view.recovering || !sameToken(view, guard.token)) return
  const { token } = guard
  dropRecovery(step)
  keepRecovered(step, token)
  step.events.push({ kind: 'recovery-ended', token, height: tipHeight(step.state) })
  const { kind } = step.state.consensus
  if (kind === 'running' || kind === 'waiting') restOfConsensus(step)
  startHeight(step)
  wantCurrentHeight(step)
  acknowledgeEpochs(step)
}
