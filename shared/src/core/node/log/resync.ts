/** EL6: a node whose log is missing, damaged or wrong is not electable until it has re-synced. */
import { type LogIndex, type NodeId, sameToken } from '../../../ids.ts'
import type { CurrentStep } from '../current-step.ts'
import type { NodeState } from '../state.ts'

/** Notes, also on disk, that this node must re-sync before it may be elected. */
export function markResync(step: CurrentStep, why: string): void {
  if (step.state.resync !== null) return
  step.state = { ...step.state, resync: why }
  step.write.push({ kind: 'resync', needed: true, why })
}

/**
 * RG6: a recovering master has no node to re-sync from, so its log counts as complete from here on. The recovery covers what was lost (RC1,
 * RC2), and `recovery.origin` keeps this log from ending it early.
 */
export function beginWithoutLog(step: CurrentStep): void {
  if (step.state.resync === null) return
  step.state = { ...step.state, resync: null }
  step.write.push({ kind: 'resync', needed: false, why: '' })
}

/**
 * Whether this node may attach to its master. If it has lost its log, the registry must first name that master, at that token, to this
 * process: the node may have forgotten a later master. An old master that returns while cut off from the registry would otherwise count
 * this node as its second disk (RG2, GU1).
 */
export function mayAttach({ resync, election, guard }: NodeState): boolean {
  if (resync === null || guard.role.kind !== 'following') return true
  const { view } = election
  return view !== null && view.frozen === null && sameToken(view, guard.token) && view.master === guard.role.master
}

/**
 * RG2: only a heartbeat that arrives after the stream has begun names a length that covers what an old disk forgot. An earlier one may have waited
 * for the master's disk since before this process started, while the process before it acknowledged further entries.
 */
export function noteHeartbeat(step: CurrentStep, from: NodeId): void {
  const { role, token } = step.state.guard
  if (role.kind !== 'following' || !role.attached || role.master !== from || step.state.heardInStream === token) return
  step.state = { ...step.state, heardInStream: token }
}

/**
 * Notes when this node has its master's whole log: then its disk is current (RG2), and a re-sync ends (EL6) when every decided block is
 * executed. A block that this node cannot execute, or whose certificate it refuses, stays in `decided` (GU4).
 *
 * Checked after each heartbeat, stream message and block, because a master that waits for this node as its second disk (RG5) streams
 * nothing more. `held` is the held index that the master has just sent.
 */
export function noteWholeLog(step: CurrentStep, held: LogIndex = step.state.guard.knownHeld): void {
  const { current, resync, catchUp, decided } = step.state
  if ((current && resync === null) || !hasLogOfMaster(step.state, held)) return
  step.state = { ...step.state, current: true }
  if (resync === null || catchUp !== null || decided.size > 0 || step.state.differing !== null) return
  step.state = { ...step.state, resync: null }
  step.write.push({ kind: 'resync', needed: false, why: '' })
}

/**
 * This node follows its master's stream and has as much log as the master's heartbeat names. The held index alone would not prove that, since
 * the master never names more than its followers have acknowledged.
 */
function hasLogOfMaster({ guard, election, heardInStream }: NodeState, held: LogIndex): boolean {
  if (guard.role.kind !== 'following' || !guard.role.attached || guard.role.master === null) return false
  if (heardInStream === null || !sameToken(heardInStream, guard.token)) return false
  const said = election.peers.get(guard.role.master)?.heartbeat
  if (said?.role !== 'master' || !sameToken(said.token, guard.token)) return false
  return guard.last.index >= said.durableIndex && guard.last.index >= held
}
