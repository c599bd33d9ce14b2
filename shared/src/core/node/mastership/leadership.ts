/** Starts and ends this node's leadership of its cluster. */

import { assert } from '../../../assert.ts'
import { type Height, type LogIndex, sameToken, type Token } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import { RECOVER_MARK } from '../../election/known.ts'
import type { KnownGrant } from '../../election/types.ts'
import { setTimer } from '../../step.ts'
import { type CurrentStep, later } from '../current-step.ts'
import { REPAIR_MS, restOfConsensus, startHeight } from '../heights/height.ts'
import { TEND_MS } from '../heights/repair.ts'
import { logDecided, logToken } from '../log/log-entries.ts'
import { clearResync } from '../log/resync.ts'
import { runGuard, writeEntry } from '../log/run-guard.ts'
import { loseSignatures } from '../log/sign-for-engine.ts'
import { informAll, wantCurrentHeight } from '../peers/masters.ts'
import { isNamed } from '../peers/superseded.ts'
import { acknowledgeEpochs } from '../recovery/epoch-ack.ts'
import { blankRecovery, sayRecovered } from '../recovery/recovery.ts'
import { everyNode } from '../restart/known-nodes.ts'
import { runRestart } from '../restart/machine.ts'
import { isCurrent, isLeading, type NodeState, tipHeight } from '../state.ts'

/** A grant made this process master. Its log is authoritative from here on (GU3), unless it may come from an old disk (RG2). */
export function beginLeading(step: CurrentStep, { mastership, syncSet, version, nonce }: KnownGrant): void {
  const token = { generation: mastership.generation, epoch: mastership.epoch }
  // Nothing was held before the first grant, and a recovering master believes no log.
  if (!isCurrent(step.state) && token.epoch > 1 && !mastership.recovering) {
    const required = { token, version, syncSet, pending: [] }
    runRestart(step, { kind: 'return', required, unguarded: nonce.endsWith(RECOVER_MARK) })
    // It waits for the other masters, and they may wait for it. Links that are open already have not carried this grant (NW2).
    informAll(step)
    return
  }
  startAsMaster(step, mastership.recovering, token)
  runGuard(step, { kind: 'lead', token, syncSet, version, nonce: processNonce(step, token) })
  if (mastership.recovering) loseSignatures(step)
  announce(step, token, false)
}

/** RG2: this process has found a mastership on its disk, and no higher token. */
export function resumeLeading(step: CurrentStep): void {
  const { required } = step.state
  assert(required !== null, 'RG2: resuming without a required set on disk')
  runRestart(step, { kind: 'return', required: everyNode(step.state, required), unguarded: false })
}

/** RG2: a returning master has read every log that counts. */
export function leadAgain(step: CurrentStep): void {
  const { guard, masterships, config, recovered } = step.state
  assert(guard.role.kind === 'returning', 'RG2: only a returning master leads again')
  const { required } = guard.role
  const { token } = required
  // A grant on disk may say `recovering`. That the recovery has ended is stored separately.
  const known = masterships.get(config.election.cluster)
  const ended = recovered !== null && sameToken(recovered, token)
  startAsMaster(step, known !== undefined && sameToken(known, token) && known.recovering && !ended, token)
  runGuard(step, { kind: 'resume', required, nonce: processNonce(step, token) })
  announce(step, token, required.everyNode === true)
}

function startAsMaster(step: CurrentStep, recovering: boolean, token: Token): void {
  const { now } = step.context
  const recovery = recovering ? blankRecovery(step.state, now) : null
  step.state = {
    ...step.state,
    recovery,
    differing: null,
    outgoingTransfer: null,
    heldTokens: new Map(),
    heardAt: new Map(),
    leadingSince: now,
  }
  // RG6: a recovering master has no node to re-sync from. `recovery.origin` keeps its log from ending the recovery.
  if (recovering) clearResync(step)
  runRestart(step, { kind: 'led' })
  setTimer(step, 'legacy', null)
  if (recovering) step.events.push({ kind: 'recovery-began', token, height: tipHeight(step.state) })
  releaseDecided(step)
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
  step.state = { ...step.state, releases: [], early: new Map(), recovery: null, heldTokens: new Map() }
  setTimer(step, 'repair', null)
  setTimer(step, 'tend', null)
  setTimer(step, 'heartbeatBlock', null)
  setTimer(step, 'guard', null)
  step.events.push({ kind: 'stepped-down', token, why })
  step.send.push({ kind: 'mastership', master: false, token })
}

function announce(step: CurrentStep, token: Token, resumed: boolean): void {
  step.events.push({ kind: 'promoted', token, height: tipHeight(step.state), resumed })
  step.send.push({ kind: 'mastership', master: true, token })
  informAll(step)
  logTokens(step, resumed)
  logFetched(step)
  // Decided heights in the log are executed first; then the next height starts.
  later(step, { kind: 'execute' })
  startHeight(step)
  wantCurrentHeight(step)
  setTimer(step, 'repair', REPAIR_MS)
  setTimer(step, 'tend', TEND_MS)
  sayRecovered(step)
}

/**
 * NW1: logs the tokens of other clusters that this node learned while it followed, before any act. After a restart it logs only those
 * that no block names, since it may have learned them while it waited, and recovering ones, to learn when they are held (RC1).
 */
function logTokens(step: CurrentStep, resumed: boolean): void {
  const { masterships, config } = step.state
  for (const [cluster, mastership] of masterships) {
    if (cluster === config.election.cluster) continue
    if (!resumed || mastership.recovering || !isNamed(step.state, mastership)) logToken(step, mastership)
  }
}

/**
 * Logs the blocks that this node fetched while it followed, executed or not. The required set must hold them before any client is told of
 * them (GU1, GU2).
 */
function logFetched(step: CurrentStep): void {
  const tip = tipHeight(step.state)
  const logged = loggedHeight(step.state)
  const first = logged === null ? tip : Math.max(logged + 1, tip - LIMITS.blockRange + 1)
  for (let height = first; height <= tip; height++) logExecuted(step, height as Height)
  const { decided, bodies } = step.state
  const fetched = [...decided.values()].filter(
    ({ index, certificate }) => index === null && bodies.has(certificate.block),
  )
  for (const { certificate, certified } of fetched.sort((a, b) => a.certificate.height - b.certificate.height)) {
    logDecided(step, certificate, certified)
  }
}

/** The highest executed height whose decision is in the log; null if a log that begins at a later base does not show it. */
function loggedHeight({ executedAt, guard }: NodeState): number | null {
  return executedAt.at(-1)?.height ?? (guard.base.index === 0 ? 0 : null)
}

function logExecuted(step: CurrentStep, height: Height): void {
  const stored = step.context.chain.block(height)
  assert(stored !== null, `block ${height} is on the chain`)
  writeEntry(step, { kind: 'body', block: stored.bytes }, null)
  const index = (step.state.guard.last.index + 1) as LogIndex
  writeEntry(step, { kind: 'decided', certificate: stored.certificate }, { kind: 'height', height })
  step.state = { ...step.state, executedAt: [...step.state.executedAt, { height, index }] }
}

/** Decided heights in the log are held once the barrier after them is. Then clients that ask again may be answered (GU2). */
function releaseDecided(step: CurrentStep): void {
  const { guard, decided } = step.state
  const index = (guard.last.index + 1) as LogIndex
  const logged = [...decided].filter(([, entry]) => entry.index !== null).map(([height]) => height)
  const executed = loggedHeight(step.state)
  const heights = [...(executed ? [executed] : []), ...logged.sort((a, b) => a - b)] as Height[]
  step.state = { ...step.state, releases: heights.map((height) => ({ index, what: { kind: 'height', height } })) }
}

/** Barriers of different processes must differ even under one token: see `TailSpan`. */
function processNonce(step: CurrentStep, token: Token): string {
  return `${step.state.config.election.node}/${step.state.nonceSeed}/${token.generation}.${token.epoch}`
}

/**
 * RC3: the registry shows the end of the recovery. From the height after the tip on, this cluster votes again, based on the acts in its
 * log.
 */
export function endRecovery(step: CurrentStep, view: { readonly recovering: boolean } & Token): void {
  const { recovery, guard } = step.state
  if (recovery === null || view.recovering || !sameToken(view, guard.token)) return
  const token = { generation: guard.token.generation, epoch: guard.token.epoch }
  step.state = { ...step.state, recovery: null, recovered: token }
  step.write.push({ kind: 'recovered', token })
  step.events.push({ kind: 'recovery-ended', token, height: tipHeight(step.state) })
  const { kind } = step.state.consensus
  if (kind === 'running' || kind === 'waiting') restOfConsensus(step)
  startHeight(step)
  wantCurrentHeight(step)
  acknowledgeEpochs(step)
}
