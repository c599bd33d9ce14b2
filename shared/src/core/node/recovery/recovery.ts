/**
 * The recovering master (RC1–RC4). It lacks the logged votes of its predecessor, so it only observes until it may vote. SPEC.md proves that
 * this is enough.
 */

import {
  type ClusterId,
  type Height,
  type LogIndex,
  type Ms,
  type NodeId,
  sameToken,
  type Token,
} from '../../../base/ids.ts'
import { reject, setTimer } from '../../../base/step.ts'
import type { EpochAck } from '../../../formats/peer-messages.ts'
import type { CommitCertificate } from '../../chain/types.ts'
import { NO_TOKEN } from '../../mastership/election/known.ts'
import { type CurrentStep, sendTo, setRecovery } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import type { IncomingTransfer } from '../log/types.ts'
import { askForActs, hasAnswers, hearActs, noWitnesses } from '../peers/act-questions.ts'
import { clusterLedBy, foreignMasters } from '../peers/masters.ts'
import { isNamed } from '../peers/superseded.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { hasLeft, isQuorumOf, isQuorumWith, otherVotersBut, votersOf } from '../voters.ts'
import { bindingActs, isLogged, logsRead } from './binding-acts.ts'
import { awaitsFallback, heldLog, lastClean, recoveredBy } from './ending.ts'
import { logReach } from './reach.ts'
import type { Recovery } from './types.ts'

/** The end of the recovery is reported again after this long, until the registry shows it. */
const SAY_AGAIN_MS = 1_000
const TEND_MS = 250 as Ms

export function beginRecovery(step: CurrentStep, token: Token): void {
  const { state } = step
  const { now } = step.context
  // EL6: the rest of a damaged log proves as little as an empty one.
  const lastToken = state.log.resync === null ? state.guard.last.token : NO_TOKEN
  const origin = { crossed: state.log.crossed, lastToken, length: state.guard.last.index, reach: logReach(state) }
  setRecovery(step, {
    acks: new Map(),
    horizon: null,
    namedAt: namedAt(state, token),
    heldHeight: 0,
    origin,
    incoming: new Map(),
    witnesses: null,
    saidAt: null,
    stillSince: now,
    quietSince: now,
  })
  setTimer(step, 'tend', TEND_MS)
  step.events.push({ kind: 'recovery-began', token, height: tipHeight(state) })
}

export function dropRecovery(step: CurrentStep): void {
  setRecovery(step, null)
  setTimer(step, 'tend', null)
}

/** RC1: accepts an acknowledgement only from the master with the highest known token of its cluster. A later one never lowers the height. */
export function receiveEpochAck(step: CurrentStep, from: NodeId, { cluster, token, height }: EpochAck): void {
  const { recovery, guard, config } = step.state
  const sender = clusterLedBy(step.state, from)
  if (recovery === null || cluster !== config.election.cluster || !sameToken(token, guard.token)) return
  if (sender === null) {
    reject(step, {
      code: 'PEER_UNEXPECTED',
      why: `${from} acknowledged an epoch but is not the master of another cluster`,
    })
    return
  }
  const known = recovery.acks.get(sender) ?? 0
  if (recovery.horizon !== null || height <= known) return
  setRecovery(step, { ...recovery, acks: new Map(recovery.acks).set(sender, height) })
  settleHorizon(step)
}

/** Called when a block was executed: more acknowledged heights may count, and the recovery may be over. */
export function recoveryAdvanced(step: CurrentStep): void {
  const { recovery } = step.state
  if (recovery === null) return
  const { now } = step.context
  const named = recovery.namedAt ?? namedAt(step.state, step.state.guard.token)
  // WL4: no block brings the end of such a recovery nearer.
  const quietSince = step.state.config.keepsRecords === true ? recovery.quietSince : now
  setRecovery(step, { ...recovery, namedAt: named, stillSince: now, quietSince })
  settleHorizon(step)
}

/** The tip, if the chain names this token of the own cluster. */
function namedAt(state: NodeState, token: Token): Height | null {
  return isNamed(state, { cluster: state.config.election.cluster, ...token }) ? tipHeight(state) : null
}

/** GU1: the decision of this height is held, so a successor would have it too. */
export function recoveryHolds(step: CurrentStep, height: Height): void {
  const { recovery } = step.state
  if (recovery === null || height <= recovery.heldHeight) return
  setRecovery(step, { ...recovery, heldHeight: height })
}

/**
 * RC1: H is the highest acknowledged height, once the heights of more than two thirds of the voters of H + 1 count. Any higher H is as safe, and
 * is taken if the voters have changed since the acknowledgements (MB23).
 */
function settleHorizon(step: CurrentStep): void {
  const { state } = step
  const { recovery } = state
  if (recovery === null || recovery.horizon !== null) return
  const acks = countedAcks(state)
  const candidates = [Math.max(0, ...acks.values()), tipHeight(state) + 1] as Height[]
  const horizon = candidates.find((height) => isQuorumOf(votersOf(state, (height + 1) as Height), acks))
  if (horizon === undefined) return
  setRecovery(step, { ...recovery, horizon })
  step.events.push({ kind: 'recovery-horizon', token: step.state.guard.token, height: horizon })
}

/** An acknowledged height counts once this node has executed the one below. So no master can name a height that the chain has not reached. */
function countedAcks(state: NodeState): ReadonlyMap<ClusterId, number> {
  return new Map([...(state.recovery?.acks ?? [])].filter(([, height]) => height - 1 <= tipHeight(state)))
}

/** RC3: a log may come from a stale disk, so the other clusters say which acts of this cluster they have seen. */
function askForWitnesses(step: CurrentStep): void {
  const { recovery } = step.state
  const { now } = step.context
  if (recovery === null || heldLog(step.state) === null) return
  const known = recovery.witnesses ?? noWitnesses(now)
  const needsSure = lastClean(step.state)?.needsWitnesses === true
  const isDone = hasAnswers(step.state, now, known) && (!needsSure || isQuorumWith(step.state, known.sure))
  const witnesses = isDone ? known : askForActs(step, known, needsSure ? known.sure : known.answered)
  setRecovery(step, { ...recovery, witnesses })
}

export function hearWitness(step: CurrentStep, input: Extract<NodeInput, { kind: 'acts' }>): void {
  const { recovery } = step.state
  if (recovery === null || recovery.witnesses === null) return
  setRecovery(step, { ...recovery, witnesses: hearActs(step.state, recovery.witnesses, input) })
}

export function sayRecovered(step: CurrentStep): void {
  askForWitnesses(step)
  const { recovery, election, guard } = step.state
  const by = recoveredBy(step.state, step.context.now)
  if (recovery === null || by === null || !election.authority.linkUp) return
  if (recovery.saidAt !== null && step.context.now - recovery.saidAt < SAY_AGAIN_MS) return
  setRecovery(step, { ...recovery, saidAt: step.context.now })
  step.send.push({ kind: 'recovered', token: guard.token, by })
  if (by.kind === 'log' && by.missing !== undefined) {
    step.events.push({ kind: 'recovery-fallback', token: guard.token, missing: by.missing })
  }
}

/** Called periodically: asks for missing acknowledgements and blocks, and raises the alert of RC4. */
export function tendRecovery(step: CurrentStep): void {
  const { recovery, config, consensus, peers } = step.state
  if (recovery === null || hasLeft(step.state)) return
  setTimer(step, 'tend', TEND_MS)
  const fallsBack = awaitsFallback(step.state, step.context.now)
  if (!fallsBack) setRecovery(step, { ...recovery, stillSince: step.context.now })
  const tip = tipHeight(step.state)
  const own = peers.masterships.get(config.election.cluster)
  if (recovery.horizon === null && own !== undefined) {
    // A master that holds this token answers with its acknowledgement.
    for (const node of foreignMasters(step.state)) {
      const cluster = peers.links.get(node)
      if (cluster === undefined || recovery.acks.has(cluster)) continue
      sendTo(step, node, { t: 'inform', credentials: [own.credential] })
    }
  }
  if (needsBlock(recovery, tip) && consensus.kind === 'waiting') {
    for (const node of foreignMasters(step.state)) sendTo(step, node, { t: 'wantBlock', height: tip + 1 })
  }
  if (!fallsBack) raiseAlert(step)
}

function needsBlock({ horizon, acks, namedAt }: Recovery, tip: Height): boolean {
  return horizon === null ? tip < Math.max(0, ...acks.values()) - 1 : tip <= horizon || namedAt === null
}

/** RC4: only an operator's override can end this wait. */
function raiseAlert(step: CurrentStep): void {
  const { recovery, config, guard } = step.state
  if (recovery === null || step.context.now - recovery.quietSince < config.election.recoverAfterMs) return
  setRecovery(step, { ...recovery, quietSince: step.context.now })
  const missing = otherVotersBut(step.state, recovery.acks)
  step.events.push({ kind: 'recovery-stuck', token: guard.token, height: tipHeight(step.state), missing })
}

/** RC3: tells the sender of a log that it may cut it. */
export function releaseSender(step: CurrentStep, to: NodeId): void {
  if (to === step.state.config.election.node) return
  sendTo(step, to, { t: 'legacyAck', token: step.state.guard.token, index: 0 as LogIndex, done: true })
}

/** Several nodes may send their logs at once, each at its own pace. One does not restart the transfer of another. */
export function expectTransfer(step: CurrentStep, from: NodeId, incoming: IncomingTransfer | null): void {
  const { recovery } = step.state
  if (recovery === null) return
  const left = new Map(recovery.incoming)
  if (incoming === null) left.delete(from)
  else left.set(from, incoming)
  setRecovery(step, { ...recovery, incoming: left })
}

/** Each sender begins again when it has had no answer. */
export function restartTransfers(step: CurrentStep): void {
  const { recovery } = step.state
  if (recovery !== null) setRecovery(step, { ...recovery, incoming: new Map() })
}

export function noteStaleLog(step: CurrentStep): void {
  const { recovery } = step.state
  if (recovery !== null && !recovery.hasStaleLog) setRecovery(step, { ...recovery, hasStaleLog: true })
}

/** GU2: every log of the sync set had the precommit that this cluster has given to a fetched block, unless that log is stale. */
export function compareWithLogs(step: CurrentStep, { height, round, block, votes }: CommitCertificate): void {
  const { state } = step
  const clean = state.recovery && lastClean(state)
  const own = votes.find(({ cluster }) => cluster === state.config.election.cluster)
  if (!clean || own === undefined || !sameToken(own, clean.token) || state.log.decided.has(height)) return
  const isRead = logsRead(state, clean).some(({ from }) => clean.syncSet.includes(from))
  if (isRead && !isLogged(bindingActs(state), { ...own, height, round, block, type: 'precommit' })) noteStaleLog(step)
}
