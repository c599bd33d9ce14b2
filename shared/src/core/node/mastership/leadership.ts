/** Starts and ends this node's leadership of its cluster. */
import { assert } from '../../../assert.ts'
import { type Height, type LogIndex, sameToken, type Token } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { KnownGrant } from '../../election/types.ts'
import { REPAIR_MS, restOfConsensus, startHeight } from '../heights/height.ts'
import { TEND_MS } from '../heights/repair.ts'
import { logDecided, logToken } from '../log/log-records.ts'
import { beginWithoutLog } from '../log/resync.ts'
import { runGuard, writeRecord } from '../log/run-guard.ts'
import { loseSignatures } from '../log/sign-for-engine.ts'
import { informAll, wantCurrentHeight } from '../peers/masters.ts'
import { isNamed } from '../peers/superseded.ts'
import { acknowledgeEpochs } from '../recovery/epoch-ack.ts'
import { blankRecovery, sayRecovered } from '../recovery/recovery.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import { later, type Turn } from '../turn.ts'
import { beginReturning } from './returning.ts'

/** A grant made this process master. Its log is authoritative from here on (GU3), unless it may come from an old disk (RG2). */
export function beginLeading(turn: Turn, grant: KnownGrant): void {
  const { mastership, syncSet, version } = grant
  const token = { generation: mastership.generation, epoch: mastership.epoch }
  if (!turn.state.current && !mastership.recovering) {
    beginReturning(turn, { token, version, syncSet, pending: [] }, false)
    // It waits for the other masters, and they may wait for it. Links that are open already have not carried this grant (NW2).
    informAll(turn)
    return
  }
  takeOffice(turn, mastership.recovering, token)
  releaseDecided(turn)
  runGuard(turn, { kind: 'lead', token, syncSet, version, nonce: processNonce(turn, token) })
  if (mastership.recovering) loseSignatures(turn)
  announce(turn, token, false)
}

/** RG2: this node restarted as master. Its required set is on disk, and it knows no higher token. */
export function resumeLeading(turn: Turn): void {
  const { required } = turn.state
  assert(required !== null, 'RG2: resuming without a required set on disk')
  if (turn.state.current) takeOfficeAgain(turn, true)
  else beginReturning(turn, required, true)
}

/** RG2: the log has proved to be current. The required set on disk may have changed in the meantime (RG4). */
export function takeOfficeAgain(turn: Turn, resumed: boolean): void {
  const { required } = turn.state
  assert(required !== null, 'RG4: the required set is on disk before it counts')
  // The grant on disk says `recovering`. That the recovery has ended is stored separately.
  const { masterships, config, recovered } = turn.state
  const known = masterships.get(config.election.cluster)
  const ended = recovered !== null && sameToken(recovered, required.token)
  takeOffice(
    turn,
    known !== undefined && sameToken(known, required.token) && known.recovering && !ended,
    required.token,
  )
  releaseDecided(turn)
  runGuard(turn, { kind: 'resume', required, nonce: processNonce(turn, required.token) })
  announce(turn, required.token, resumed)
}

function takeOffice(turn: Turn, recovering: boolean, token: Token): void {
  const { now } = turn.context
  const recovery = recovering ? blankRecovery(turn.state, now) : null
  turn.state = {
    ...turn.state,
    recovery,
    differing: null,
    handOver: null,
    heldTokens: new Map(),
    heardAt: new Map(),
    leadingSince: now,
  }
  if (recovering) beginWithoutLog(turn)
  turn.timers.push({ name: 'legacy', after: null })
  if (recovering) turn.events.push({ kind: 'recovery-began', token, height: tipHeight(turn.state) })
}

/** Nothing is signed or released after this returns. */
export function endLeading(turn: Turn, token: Token, why: string): void {
  if (turn.state.guard.role.kind === 'returning') {
    turn.state = { ...turn.state, returning: null }
    turn.timers.push({ name: 'returning', after: null })
    runGuard(turn, { kind: 'seal' })
    return
  }
  if (!isLeading(turn.state)) return
  runGuard(turn, { kind: 'seal' })
  restOfConsensus(turn)
  turn.state = { ...turn.state, releases: [], early: new Map(), recovery: null, heldTokens: new Map() }
  turn.timers.push(
    { name: 'repair', after: null },
    { name: 'tend', after: null },
    { name: 'heartbeatBlock', after: null },
    { name: 'guard', after: null },
  )
  turn.events.push({ kind: 'stepped-down', token, why })
  turn.send.push({ kind: 'mastership', master: false, token })
}

function announce(turn: Turn, token: Token, resumed: boolean): void {
  turn.events.push({ kind: 'promoted', token, height: tipHeight(turn.state), resumed })
  turn.send.push({ kind: 'mastership', master: true, token })
  informAll(turn)
  logTokens(turn, resumed)
  logFetched(turn)
  // Decided heights in the log are executed first; then the next height starts.
  later(turn, { kind: 'execute' })
  startHeight(turn)
  wantCurrentHeight(turn)
  turn.timers.push({ name: 'repair', after: REPAIR_MS }, { name: 'tend', after: TEND_MS })
  sayRecovered(turn)
}

/**
 * NW1: logs the tokens of other clusters that this node learned while it followed, before any act. After a restart it logs only those
 * that no block names, since it may have learned them while it waited, and recovering ones, to learn when they are held (RC1).
 */
function logTokens(turn: Turn, resumed: boolean): void {
  const { masterships, config } = turn.state
  for (const [cluster, mastership] of masterships) {
    if (cluster === config.election.cluster) continue
    if (!resumed || mastership.recovering || !isNamed(turn.state, mastership)) logToken(turn, mastership)
  }
}

/**
 * Logs the blocks that this node fetched while it followed, executed or not. The required set must hold them before any client is told of
 * them (GU1, GU2).
 */
function logFetched(turn: Turn): void {
  const tip = tipHeight(turn.state)
  const logged = loggedHeight(turn.state)
  const first = logged === null ? tip : Math.max(logged + 1, tip - LIMITS.blockRange + 1)
  for (let height = first; height <= tip; height++) logExecuted(turn, height as Height)
  const { decided, bodies } = turn.state
  const fetched = [...decided.values()].filter(
    ({ index, certificate }) => index === null && bodies.has(certificate.block),
  )
  for (const { certificate, certified } of fetched.sort((a, b) => a.certificate.height - b.certificate.height)) {
    logDecided(turn, certificate, certified)
  }
}

/** The highest executed height whose decision is in the log; null if a log that begins at a later base does not show it. */
function loggedHeight({ executedAt, guard }: NodeState): number | null {
  return executedAt.at(-1)?.height ?? (guard.base.index === 0 ? 0 : null)
}

function logExecuted(turn: Turn, height: Height): void {
  const stored = turn.context.chain.block(height)
  assert(stored !== null, `block ${height} is on the chain`)
  writeRecord(turn, { kind: 'body', block: stored.bytes }, null)
  const index = (turn.state.guard.last.index + 1) as LogIndex
  writeRecord(turn, { kind: 'decided', certificate: stored.certificate }, { kind: 'height', height })
  turn.state = { ...turn.state, executedAt: [...turn.state.executedAt, { height, index }] }
}

/** Decided heights in the log are held once the barrier after them is. Then clients that ask again may be answered (GU2). */
function releaseDecided(turn: Turn): void {
  const { guard, decided } = turn.state
  const index = (guard.last.index + 1) as LogIndex
  const logged = [...decided].filter(([, entry]) => entry.index !== null).map(([height]) => height)
  const executed = loggedHeight(turn.state)
  const heights = [...(executed ? [executed] : []), ...logged.sort((a, b) => a - b)] as Height[]
  turn.state = { ...turn.state, releases: heights.map((height) => ({ index, what: { kind: 'height', height } })) }
}

/** Barriers of different processes must differ even under one token: see `TailSpan`. */
function processNonce(turn: Turn, token: Token): string {
  return `${turn.state.config.election.node}/${turn.state.nonceSeed}/${token.generation}.${token.epoch}`
}

/**
 * RC3: the registry shows the end of the recovery. From the height after the tip on, this cluster votes again, based on the acts in its
 * log.
 */
export function endRecovery(turn: Turn, view: { readonly recovering: boolean } & Token): void {
  const { recovery, returning, guard, masterships, config } = turn.state
  if (view.recovering || !sameToken(view, guard.token)) return
  const token = { generation: guard.token.generation, epoch: guard.token.epoch }
  if (recovery === null) {
    // The process before this one may have stopped before the end was on its disk, and the registry may not show it again.
    const own = masterships.get(config.election.cluster)
    if (returning === null || own?.recovering !== true || !sameToken(own, token)) return
    turn.state = { ...turn.state, recovered: token }
    turn.write.push({ kind: 'recovered', token })
    return
  }
  turn.state = { ...turn.state, recovery: null, recovered: token }
  turn.write.push({ kind: 'recovered', token })
  turn.events.push({ kind: 'recovery-ended', token, height: tipHeight(turn.state) })
  const { kind } = turn.state.consensus
  if (kind === 'running' || kind === 'waiting') restOfConsensus(turn)
  startHeight(turn)
  wantCurrentHeight(turn)
  acknowledgeEpochs(turn)
}
