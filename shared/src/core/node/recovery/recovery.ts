/**
 * The recovering master (RC1–RC4). It lacks the logged votes of its predecessor, so it only observes until it may vote. SPEC.md proves that
 * this is enough.
 */

import { compareTokens, type Height, type Instant, type LogIndex, type NodeId, sameToken } from '../../../ids.ts'
import type { EpochAck } from '../../../protocol/peer.ts'
import type { LastClean } from '../../../protocol/registry-view.ts'
import { NO_TOKEN } from '../../election/known.ts'
import { quorum } from '../../ledger/types.ts'
import type { RecoveredBy } from '../../registry/messages.ts'
import { reject } from '../../step.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { foreignMasters } from '../peers/masters.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { completeTransfer, isWhole } from './binding-acts.ts'
import { askWitnesses, isWitnessed } from './log-witnesses.ts'
import { awaitsLogs } from './longer-logs.ts'
import type { Recovery } from './types.ts'

/** The end of the recovery is reported again after this long, until the registry shows it. */
const SAY_AGAIN_MS = 1_000

export function blankRecovery(state: NodeState, now: Instant): Recovery {
  // EL6: the rest of a damaged log proves as little as an empty one.
  const lastToken = state.resync === null ? state.guard.last.token : NO_TOKEN
  const origin = { crossed: state.crossed, lastToken }
  return {
    acks: new Map(),
    horizon: null,
    heldHeight: 0,
    origin,
    incoming: new Map(),
    chunkAt: null,
    witnesses: null,
    saidAt: null,
    quietSince: now,
  }
}

/** RC1: accepts an acknowledgement only from the master with the highest known token of its cluster. A later one never lowers the height. */
export function receiveEpochAck(step: CurrentStep, from: NodeId, { cluster, token, height }: EpochAck): void {
  const { recovery, guard, config, links, masterships } = step.state
  const sender = links.get(from)
  if (recovery === null || cluster !== config.election.cluster || !sameToken(token, guard.token)) return
  if (sender === undefined || sender === cluster || masterships.get(sender)?.node !== from) {
    reject(step, {
      code: 'PEER_UNEXPECTED',
      why: `${from} acknowledged an epoch but is not the master of another cluster`,
    })
    return
  }
  const known = recovery.acks.get(sender) ?? 0
  if (recovery.horizon !== null || height <= known) return
  step.state = { ...step.state, recovery: { ...recovery, acks: new Map(recovery.acks).set(sender, height) } }
  settleHorizon(step)
}

/** Called when a block was executed: more acknowledged heights may count, and the recovery may be over. */
export function recoveryAdvanced(step: CurrentStep): void {
  const { recovery } = step.state
  if (recovery === null) return
  step.state = { ...step.state, recovery: { ...recovery, quietSince: step.context.now } }
  settleHorizon(step)
}

/** GU1: the decision of this height is held, so a successor would have it too. */
export function recoveryHolds(step: CurrentStep, height: Height): void {
  const { recovery } = step.state
  if (recovery === null || height <= recovery.heldHeight) return
  step.state = { ...step.state, recovery: { ...recovery, heldHeight: height } }
  sayRecovered(step)
}

/** RC1: H is the highest acknowledged height, once the heights of more than two thirds of all clusters count. */
function settleHorizon(step: CurrentStep): void {
  const { recovery, config } = step.state
  if (recovery === null || recovery.horizon !== null) return
  const heights = countedAcks(step.state)
  if (heights.length < quorum(config.clusters.length)) return
  const horizon = Math.max(...heights) as Height
  step.state = { ...step.state, recovery: { ...recovery, horizon } }
  step.events.push({ kind: 'recovery-horizon', token: step.state.guard.token, height: horizon })
  sayRecovered(step)
}

/** An acknowledged height counts once this node has executed the one below. So no master can name a height that the chain has not reached. */
function countedAcks(state: NodeState): readonly number[] {
  return [...(state.recovery?.acks.values() ?? [])].filter((height) => height - 1 <= tipHeight(state))
}

/** RC3: what has ended the recovery; null while it lasts. The proof is held, so it is valid for a successor as well. */
export function recoveredBy(state: NodeState, now: Instant): RecoveredBy | null {
  const { recovery, guard } = state
  if (recovery === null || guard.role.kind !== 'leading') return null
  const from = wholeLog(state)
  if (from !== null && isWitnessed(state) && !awaitsLogs(state, lastClean(state)?.syncSet ?? [], now))
    return { kind: 'log', from }
  const tip = tipHeight(state)
  const { horizon, heldHeight } = recovery
  if (horizon === null || tip <= horizon || heldHeight <= horizon) return null
  return { kind: 'height', height: tip }
}

/** The node whose complete log of the last clean epoch is held here; null if there is none. */
function wholeLog(state: NodeState): NodeId | null {
  const { recovery, guard, config } = state
  const clean = lastClean(state)
  if (clean === null || recovery === null || guard.role.kind !== 'leading') return null
  const transfer = completeTransfer(state)
  const ofThisRecovery = transfer !== null && compareTokens(transfer.token, clean.token) > 0
  if (
    ofThisRecovery &&
    clean.syncSet.includes(transfer.from) &&
    transfer.index <= guard.role.held &&
    transfer.height <= tipHeight(state)
  ) {
    return transfer.from
  }
  return isOwnLogWhole(state, clean) && guard.role.barrier <= guard.role.held ? config.election.node : null
}

export function isOwnLogWhole({ recovery, config }: NodeState, clean: LastClean): boolean {
  return recovery !== null && clean.syncSet.includes(config.election.node) && isWhole(recovery.origin, clean)
}

/** The last clean sync set, whose logs count, if the registry shows it at this master's token. */
export function lastClean({ election, guard }: NodeState): LastClean | null {
  const { view } = election
  return view !== null && sameToken(view, guard.token) ? view.lastClean : null
}

export function sayRecovered(step: CurrentStep): void {
  if (wholeLog(step.state) !== null) askWitnesses(step)
  const { recovery, election, guard } = step.state
  const by = recoveredBy(step.state, step.context.now)
  if (recovery === null || by === null || !election.authority.linkUp) return
  if (recovery.saidAt !== null && step.context.now - recovery.saidAt < SAY_AGAIN_MS) return
  step.state = { ...step.state, recovery: { ...recovery, saidAt: step.context.now } }
  step.send.push({ kind: 'recovered', token: guard.token, by })
}

/** Called periodically: asks for missing acknowledgements and blocks, and raises the alert of RC4. */
export function tendRecovery(step: CurrentStep): void {
  const { recovery, masterships, config, links, consensus } = step.state
  if (recovery === null) return
  sayRecovered(step)
  const tip = tipHeight(step.state)
  const own = masterships.get(config.election.cluster)
  if (recovery.horizon === null && own !== undefined) {
    // A master that holds this token answers with its acknowledgement.
    for (const node of foreignMasters(step)) {
      const cluster = links.get(node)
      if (cluster === undefined || recovery.acks.has(cluster)) continue
      sendTo(step, node, { t: 'inform', credentials: [own.credential] })
    }
  }
  const wanted = recovery.horizon === null ? Math.max(0, ...recovery.acks.values()) - 1 : recovery.horizon + 1
  if (tip < wanted && consensus.kind === 'waiting') {
    for (const node of foreignMasters(step)) sendTo(step, node, { t: 'wantBlock', height: tip + 1 })
  }
  raiseAlert(step)
}

/** RC4: only an operator's override can end this wait. */
function raiseAlert(step: CurrentStep): void {
  const { recovery, config, guard } = step.state
  if (recovery === null || step.context.now - recovery.quietSince < config.election.recoverAfterMs) return
  step.state = { ...step.state, recovery: { ...recovery, quietSince: step.context.now } }
  const missing = config.clusters.filter(
    (cluster) => cluster !== config.election.cluster && !recovery.acks.has(cluster),
  )
  step.events.push({ kind: 'recovery-stuck', token: guard.token, height: tipHeight(step.state), missing })
}

/** RC3: tells the sender of a log that it may cut it. */
export function releaseSender(step: CurrentStep, to: NodeId): void {
  sendTo(step, to, { t: 'legacyAck', token: step.state.guard.token, index: 0 as LogIndex, done: true })
}

/** GU1: the transferred log is held. */
export function transferHeld(step: CurrentStep, from: NodeId): void {
  releaseSender(step, from)
  sayRecovered(step)
}
