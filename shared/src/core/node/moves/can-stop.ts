/**
 * EL13: whether the cluster goes on voting if one of its nodes stops now. Only the master judges, also for the other nodes: it alone knows whom it
 * needs, and it gives the turn to stop to one node at a time.
 */

import type { Instant, NodeId } from '../../../base/ids.ts'
import { sameToken } from '../../../base/ids.ts'
import type { DatedMoment } from '../../../base/step.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import { majorityOf } from '../../mastership/arbiter/ballot.ts'
import { successor } from '../../mastership/election/candidates.ts'
import { isUnheard } from '../../mastership/election/detection.ts'
import { holdsBarrier, unheldFor } from '../../mastership/guard/held.ts'
import type { Share } from '../../mastership/signer/shares/ports.ts'
import { holdsOnly } from '../delivery/told.ts'
import { isSecondDisk } from '../log/sync-candidates.ts'
import type { NodeState } from '../state.ts'

/** A node that was told that it can stop, and has not started again since. */
export interface Turn {
  readonly node: NodeId
  readonly until: Instant
}

export interface StopFacts extends DatedMoment {
  /** MJ1; null: the control plane is the arbiter. */
  readonly arbiters: readonly NodeId[] | null
  /** Null unless the key of a validator is split. */
  readonly share: Pick<Share, 'holders' | 'threshold'> | null
  readonly turn: Turn | null
  /** RG13: the arbiter says that it grants nothing. A view of such a registry is older than this node's, or missing. */
  readonly isFrozen?: boolean
  /** DG5: the faults that a node has and its master has not. */
  readonly faultsOf?: (node: NodeId) => readonly string[]
}

/** Why the cluster cannot lose `node` now; null if it can. */
export function stopObstacle(state: NodeState, node: NodeId, facts: StopFacts): string | null {
  const { election, guard } = state
  const { view, config, authority } = election
  const { now, turn, arbiters, share } = facts
  const master = config.node
  if (guard.role.kind !== 'leading' || election.role.kind !== 'master' || view === null || !holdsBarrier(guard)) {
    return 'the cluster has no settled master'
  }
  // A revoked node never starts again, and counts for nothing below.
  const isTurnOfOther = turn !== null && turn.node !== node && now < turn.until && !election.revoked.has(turn.node)
  if (isTurnOfOther) return `${turn.node} has the turn to stop`
  if (view.recovering) return 'the cluster is recovering'
  if (view.switchover?.due === true) return `a switchover to ${view.switchover.to} is under way`
  if (unheldFor(guard, now) >= patienceMs(config)) return `the master ${master} waits for its sync set`
  const { syncSet, pending, everyNode } = guard.role.required
  if (everyNode === true) return `${master} has restarted without its arbiter, and needs every node`

  const others = [...election.peers.keys()].filter((peer) => isPresent(state, peer, now))
  const left = [master, ...others].filter((one) => one !== node)
  const voting = (arbiters ?? []).filter(
    (one) => left.includes(one) || (one !== node && votesUntilRebuilt(state, one, facts)),
  )
  if (arbiters !== null && voting.length < majorityOf(arbiters)) {
    return `no majority of the arbiter nodes would be left${away(arbiters, voting, node)}`
  }
  const nodes = view.members.map((member) => member.node)
  if (share !== null && share.holders.filter((one) => left.includes(one)).length < share.threshold) {
    return `too few holders of the key's shares would be left${away(share.holders, left, node)}`
  }
  const isNeeded = [...syncSet, ...pending, ...view.syncSet].includes(node)
  const holdsLog = (one: NodeId) => left.includes(one) || (isHeard(state, one, now) && holdsOnly(state, one, now))
  const lost = syncSet.find((one) => one !== node && !holdsLog(one))
  if (lost !== undefined && isNeeded) return `the standby ${lost} is not ready`
  const isDisk = (one: NodeId) => isSecondDisk(state, one, now) || (left.includes(one) && couldHoldLog(state, one))
  const disks = nodes.filter((one) => one !== node && holdsLog(one) && isDisk(one))
  if (guard.policy.durability === 'required' && disks.length < 2) {
    return `durability is "required", and no second node would be left for the log${away(nodes, left, node)}`
  }
  if (!isNeeded) return null

  // A link that has fallen silent stays open for seconds.
  const isArbiterHeard = authority.linkUp && now - (authority.answeredAt ?? -Infinity) < config.masterTtlMs
  const needs = node === master ? 'no other node could become master' : `${master} could not go on without its standby`
  if (!isArbiterHeard) return `the arbiter is out of reach, so ${needs}`
  if (view.frozen !== null || facts.isFrozen) return `the registry is frozen or being restored, so ${needs}`
  if (node === master) {
    const next = successor({ ...facts, state: election }, null, true)
    if (next.node === null) return next.why
    const faults = facts.faultsOf?.(next.node) ?? []
    return faults.length === 0 ? null : `the standby ${next.node} reports ${faults.join(', ')}`
  }
  return election.log.engineBehind === true ? `the engine of the master ${master} cannot take part` : null
}

function isHeard({ election }: NodeState, node: NodeId, now: Instant): boolean {
  return election.peers.get(node)?.linkUp === true && !election.revoked.has(node) && !isUnheard(election, node, now)
}

/** It is heard at the master's token, and has its log and engine in order, as far as a heartbeat tells. */
function isPresent(state: NodeState, node: NodeId, now: Instant): boolean {
  const { peers, own, view } = state.election
  const { heartbeat } = peers.get(node)!
  if (heartbeat === null || own === null || !isHeard(state, node, now)) return false
  const isNeverElectable = view!.bars.includes(node) || view!.members.some((one) => one.node === node && one.noFailover)
  return sameToken(heartbeat.token, own.token) && (heartbeat.electable || isNeverElectable)
}

/** MJ1: an arbiter node needs no right results. Otherwise two nodes with wrong ones would wait for each other's rebuild. */
function votesUntilRebuilt(state: NodeState, node: NodeId, { now, faultsOf }: StopFacts): boolean {
  if (!isHeard(state, node, now)) return false
  const faults = faultsOf?.(node) ?? []
  return (holdsOnly(state, node, now) || faults.includes('differs-from-network')) && !faults.includes('no-majority')
}

function couldHoldLog({ election }: NodeState, node: NodeId): boolean {
  return node === election.config.node || election.peers.get(node)?.heartbeat?.electable === true
}

function away(nodes: readonly NodeId[], left: readonly NodeId[], stopping: NodeId): string {
  const missing = nodes.filter((node) => node !== stopping && !left.includes(node))
  return missing.length === 0 ? '' : `: ${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} down or not ready`
}

/** What the stop of this node causes while its arbiter can decide nothing; null: nothing. A follower cannot see whether its master needs every node. */
export function costOfStop({ election: { view, config, authority } }: NodeState, isFrozen: boolean): string | null {
  if (authority.linkUp && !isFrozen) return null
  const cost = `${config.cluster} does not vote until this node or the arbiter is back`
  const when = view?.syncSet.includes(config.node)
    ? 'Unless another node reaches a working arbiter'
    : 'If its master has restarted meanwhile'
  return `this node stops while its arbiter is ${isFrozen ? 'frozen' : 'out of reach'}. ${when}, ${cost}`
}
