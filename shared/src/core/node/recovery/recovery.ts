/**
 * The recovering master (RC1–RC4). It lacks the vote records of its predecessor, so it only observes until it may vote. SPEC.md proves that
 * this is enough.
 */
import {
  type ClusterId,
  compareTokens,
  type Height,
  type Instant,
  type LogIndex,
  type NodeId,
  sameToken,
} from '../../../ids.ts'
import type { LastClean } from '../../../protocol/control.ts'
import type { EpochAck } from '../../../protocol/peer.ts'
import { NO_TOKEN } from '../../election/known.ts'
import { quorum } from '../../ledger/types.ts'
import type { RecoveredBy } from '../io.ts'
import type { IncomingLegacy } from '../log/legacy.ts'
import { foreignMasters } from '../peers/masters.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { reject, sendTo, type Turn } from '../turn.ts'
import { completeLegacy, isWhole, type LogOrigin } from './binding-acts.ts'
import { askWitnesses, isWitnessed, type Witnesses } from './log-witnesses.ts'
import { awaitsLogs } from './longer-logs.ts'

export interface Recovery {
  /** The highest height that each other cluster's master named when it acknowledged this token (RC1). */
  readonly acks: ReadonlyMap<ClusterId, number>
  /** RC1: H; null until it is known. */
  readonly horizon: Height | null
  /** The highest height whose decision the required set holds. */
  readonly heldHeight: number
  /** What this node's own log was before the grant. It may be the log of a node of the last clean sync set (RC3). */
  readonly origin: LogOrigin
  readonly incoming: ReadonlyMap<NodeId, IncomingLegacy>
  /** When a part of a log last arrived that was not its end. */
  readonly chunkAt: Instant | null
  /** Acts of this cluster that others have seen; null until there is a log that could end the recovery. */
  readonly witnesses: Witnesses | null
  /** When the end was last reported to the arbiter. */
  readonly saidAt: Instant | null
  /** RC4: when the chain last advanced, or an alert was last raised. */
  readonly quietSince: Instant
}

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
export function receiveEpochAck(turn: Turn, from: NodeId, { cluster, token, height }: EpochAck): void {
  const { recovery, guard, config, links, masterships } = turn.state
  const sender = links.get(from)
  if (recovery === null || cluster !== config.election.cluster || !sameToken(token, guard.token)) return
  if (sender === undefined || sender === cluster || masterships.get(sender)?.node !== from) {
    reject(turn, {
      code: 'PEER_UNEXPECTED',
      why: `${from} acknowledged an epoch but is not the master of another cluster`,
    })
    return
  }
  const known = recovery.acks.get(sender) ?? 0
  if (recovery.horizon !== null || height <= known) return
  turn.state = { ...turn.state, recovery: { ...recovery, acks: new Map(recovery.acks).set(sender, height) } }
  settleHorizon(turn)
}

/** Called when a block was executed: more acknowledged heights may count, and the recovery may be over. */
export function recoveryAdvanced(turn: Turn): void {
  const { recovery } = turn.state
  if (recovery === null) return
  turn.state = { ...turn.state, recovery: { ...recovery, quietSince: turn.context.now } }
  settleHorizon(turn)
}

/** GU1: the decision of this height is held, so a successor would have it too. */
export function recoveryHolds(turn: Turn, height: Height): void {
  const { recovery } = turn.state
  if (recovery === null || height <= recovery.heldHeight) return
  turn.state = { ...turn.state, recovery: { ...recovery, heldHeight: height } }
  sayRecovered(turn)
}

/** RC1: H is the highest acknowledged height, once the heights of more than two thirds of all clusters count. */
function settleHorizon(turn: Turn): void {
  const { recovery, config } = turn.state
  if (recovery === null || recovery.horizon !== null) return
  const heights = countedAcks(turn.state)
  if (heights.length < quorum(config.clusters.length)) return
  const horizon = Math.max(...heights) as Height
  turn.state = { ...turn.state, recovery: { ...recovery, horizon } }
  turn.events.push({ kind: 'recovery-horizon', token: turn.state.guard.token, height: horizon })
  sayRecovered(turn)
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
  const legacy = completeLegacy(state)
  const ofThisRecovery = legacy !== null && compareTokens(legacy.token, clean.token) > 0
  if (
    ofThisRecovery &&
    clean.syncSet.includes(legacy.from) &&
    legacy.index <= guard.role.held &&
    legacy.height <= tipHeight(state)
  ) {
    return legacy.from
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

export function sayRecovered(turn: Turn): void {
  if (wholeLog(turn.state) !== null) askWitnesses(turn)
  const { recovery, election, guard } = turn.state
  const by = recoveredBy(turn.state, turn.context.now)
  if (recovery === null || by === null || !election.authority.linkUp) return
  if (recovery.saidAt !== null && turn.context.now - recovery.saidAt < SAY_AGAIN_MS) return
  turn.state = { ...turn.state, recovery: { ...recovery, saidAt: turn.context.now } }
  turn.send.push({ kind: 'recovered', token: guard.token, by })
}

/** Called periodically: asks for missing acknowledgements and blocks, and raises the alert of RC4. */
export function tendRecovery(turn: Turn): void {
  const { recovery, masterships, config, links, consensus } = turn.state
  if (recovery === null) return
  sayRecovered(turn)
  const tip = tipHeight(turn.state)
  const own = masterships.get(config.election.cluster)
  if (recovery.horizon === null && own !== undefined) {
    // A master that holds this token answers with its acknowledgement.
    for (const node of foreignMasters(turn)) {
      const cluster = links.get(node)
      if (cluster === undefined || recovery.acks.has(cluster)) continue
      sendTo(turn, node, { t: 'inform', credentials: [own.credential] })
    }
  }
  const wanted = recovery.horizon === null ? Math.max(0, ...recovery.acks.values()) - 1 : recovery.horizon + 1
  if (tip < wanted && consensus.kind === 'waiting') {
    for (const node of foreignMasters(turn)) sendTo(turn, node, { t: 'wantBlock', height: tip + 1 })
  }
  raiseAlert(turn)
}

/** RC4: only an operator's override can end this wait. */
function raiseAlert(turn: Turn): void {
  const { recovery, config, guard } = turn.state
  if (recovery === null || turn.context.now - recovery.quietSince < config.election.recoverAfterMs) return
  turn.state = { ...turn.state, recovery: { ...recovery, quietSince: turn.context.now } }
  const missing = config.clusters.filter(
    (cluster) => cluster !== config.election.cluster && !recovery.acks.has(cluster),
  )
  turn.events.push({ kind: 'recovery-stuck', token: guard.token, height: tipHeight(turn.state), missing })
}

/** RC3: tells the sender of a log that it may cut it. */
export function releaseLegacy(turn: Turn, to: NodeId): void {
  sendTo(turn, to, { t: 'legacyAck', token: turn.state.guard.token, index: 0 as LogIndex, done: true })
}

/** GU1: the transferred log is held. */
export function legacyHeld(turn: Turn, from: NodeId): void {
  releaseLegacy(turn, from)
  sayRecovered(turn)
}
