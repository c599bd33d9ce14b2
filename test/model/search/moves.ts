/** Everything that can happen next to a cluster of real machines. */

import type { NodeId } from '@baton/shared/base/ids'
import { awaited } from '@baton/shared/core/mastership/guard/returning'
import { claim, cross, hear, news, owesItsLog, reportEnd } from '../cluster/actions.ts'
import { breakLink, commitPlace, deliver, runGuard } from '../cluster/guards.ts'
import { arrive } from '../cluster/registry.ts'
import { crash, leadAfterReading, remind, restart } from '../cluster/restarts.ts'
import { type Cluster, isLeading, NODES, place } from '../cluster/types.ts'
import { requestOf } from '../replay/abstract.ts'
import { append } from '../replay/entries.ts'
import type { Bounds, Spent } from './bounds.ts'

export interface Move {
  /** Shown in the history. */
  readonly name: string
  readonly spends: keyof Spent | null
  readonly make: (cluster: Cluster) => Cluster
}

export function movesOf(cluster: Cluster, spent: Spent, bounds: Bounds): readonly Move[] {
  const moves: Move[] = []
  const may = (name: string, make: Move['make'], spends: Move['spends'] = null): void => {
    if (spends === null || spent[spends] < bounds[spends]) moves.push({ name, spends, make })
  }
  for (const node of NODES) nodeMoves(cluster, node, bounds, spent, may)
  for (const [key, queue] of cluster.wire) {
    const [from, to] = key.split('>') as [NodeId, NodeId]
    if (queue.length === 0) continue
    may(`${queue[0]!.t} ${key}`, (now) => deliver(now, from, to))
    may(`link ${from}-${to} breaks`, (now) => relink(breakLink(now, from, to), from, to), 'faults')
  }
  for (const [at, request] of cluster.requests.entries()) {
    const { kind, node } = requestOf(request)
    // No node was heard recently, so the registry makes even the riskiest allowed grant.
    may(`request ${kind} of ${node} arrives`, (now) => arrive(now, now.requests[at]!, []))
  }
  if (cluster.views.at(-1)!.recovering) may('the end of recovery is recorded', endRecovery)
  return moves
}

type May = (name: string, make: Move['make'], spends?: Move['spends']) => void

function nodeMoves(cluster: Cluster, node: NodeId, bounds: Bounds, spent: Spent, may: May): void {
  const at = place(cluster, node)
  if (!at.running) {
    may(`${node} starts again`, (now) => restart(now, node))
    return
  }
  may(`${node} crashes`, (now) => crashSeen(now, node), 'faults')
  for (const view of news(cluster, node)) {
    may(`${node} hears ${view.token.epoch}/${view.version}`, (now) => hear(now, node, view))
  }
  if (seeksItsMaster(cluster, node) && knowsItsToken(cluster, node)) {
    may(`${node} asks to be attached`, (now) => runGuard(remind(now, node), node, { kind: 'timer' }))
  }
  if (isLeading(at)) leadingMoves(cluster, node, spent, may)
  else if (owesItsLog(cluster, node)) may(`${node} has shown its log`, (now) => cross(now, node))
  if (at.guard.role.kind === 'returning' && awaited(at.guard).length === 0) {
    may(`${node} leads`, (now) => leadAfterReading(now, node))
  }
  if (at.guard.token.epoch < bounds.epochs) claimMoves(cluster, node, may)
}

/** RG2: a master claims only if it has resumed its epoch, or if it lacks a log. */
function claimMoves(cluster: Cluster, node: NodeId, may: May): void {
  const { guard } = place(cluster, node)
  const { role, token } = guard
  const claiming = cluster.requests.some((one) => one.kind === 'claim' && one.claim.node === node)
  const known = cluster.views.findLast((view) => view.token.epoch === token.epoch)
  if (claiming || known === undefined) return
  if (!('required' in role) || role.required.everyNode)
    may(`${node} claims`, (now) => claim(now, node, known), 'claims')
  if (awaited(guard).length > 0) may(`${node} asks for a recovery`, (now) => claim(now, node, known, true), 'claims')
}

/** RG2: the node has been told its token, or the arbiter or all other nodes can tell it now. */
function knowsItsToken(cluster: Cluster, node: NodeId): boolean {
  const { phase, guard } = place(cluster, node)
  if (phase !== 'asking' || cluster.views.at(-1)!.token.epoch === guard.token.epoch) return true
  return [...cluster.places.values()].every((at) => at.running && at.guard.token.epoch <= guard.token.epoch)
}

/** The node is not attached, its master runs, and its last request was lost or answered. */
function seeksItsMaster(cluster: Cluster, node: NodeId): boolean {
  const { role } = place(cluster, node).guard
  if (role.kind !== 'following' || role.attached || role.master === null || role.master === node) return false
  const asked = cluster.wire.get(`${node}>${role.master}`) ?? []
  return place(cluster, role.master).running && !asked.some((message) => message.t === 'attach')
}

function leadingMoves(cluster: Cluster, node: NodeId, spent: Spent, may: May): void {
  const at = place(cluster, node)
  const height = spent.records + 1
  may(`${node} writes`, (now) => runGuard(now, node, append({ kind: 'vote', height, value: 1 }), false), 'records')
  if (at.waiting.length > 0 || at.live !== at.disk) may(`${node} syncs`, (now) => commitPlace(now, node))
  if (at.guard.role.kind !== 'leading') return
  const { required, suspects } = at.guard.role
  for (const peer of required.syncSet) {
    if (peer === node || suspects.has(peer)) continue
    may(
      `${node} takes ${peer} for dead`,
      (now) => runGuard(breakLink(now, node, peer), node, { kind: 'dead', peer }),
      'faults',
    )
  }
  if (at.guard.role.candidates.length === 0) {
    const others = NODES.filter((peer) => peer !== node)
    may(`${node} looks for standbys`, (now) => runGuard(now, node, { kind: 'candidates', nodes: others }))
  }
}

/** All other nodes notice at once. */
function crashSeen(cluster: Cluster, node: NodeId): Cluster {
  const others = NODES.filter((peer) => peer !== node)
  return others.reduce((rest, peer) => breakLink(rest, node, peer), crash(cluster, node))
}

function endRecovery(cluster: Cluster): Cluster {
  const reported = reportEnd(cluster, 'height')
  return arrive(reported, reported.requests.at(-1)!, [])
}

/** The link comes up again at once, and the follower attaches again. */
function relink(cluster: Cluster, one: NodeId, other: NodeId): Cluster {
  const up = runGuard(cluster, one, { kind: 'linkUp', peer: other })
  return runGuard(up, other, { kind: 'linkUp', peer: one })
}
