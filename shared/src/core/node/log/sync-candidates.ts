/** Which nodes of the cluster the master may add to its sync set, best first (EL4, EL7). */

import type { Instant, NodeId } from '../../../base/ids.ts'
import type { DatedMoment } from '../../../base/step.ts'
import { FITNESS } from '../../../formats/fitness.ts'
import { dueErrors } from '../../../formats/node-errors.ts'
import { requiredNodes } from '../../mastership/guard/held.ts'
import { homeSite } from '../../mastership/home.ts'
import { isUnfit } from '../../mastership/placement/single-move.ts'
import { isKeptOut } from '../../mastership/registry/eligibility/bars.ts'
import type { CurrentStep } from '../current-step.ts'
import { holdsOnly, wouldDoNoWorse } from '../delivery/told.ts'
import { saidBy } from '../peers/fitness.ts'
import { lastingSlowness } from '../peers/speed.ts'
import type { NodeState } from '../state.ts'
import { waits } from './back-off.ts'
import { runGuard } from './run-guard.ts'

/** Bounds how much later a new master gets its standby. */
const FIRST_BLOCKS_MS = 100

/** Tells the guard when the list has changed. */
export function offerCandidates(step: CurrentStep): void {
  const role = step.state.guard.role
  if (role.kind !== 'leading') return
  const nodes = awaitsFirstBlocks(step.state, step.context.now) ? [] : additionCandidates(step.state, step.context)
  if (nodes.length === role.candidates.length && nodes.every((node, place) => node === role.candidates[place])) return
  runGuard(step, { kind: 'candidates', nodes })
}

/**
 * The nodes that the registry lists, that are linked, not revoked (ID8), and call themselves electable. One that has just left the sync set
 * waits (EL8). None without a session: if a node died after its addition was requested but before the answer, the cluster
 * would stall (RG4). A master that stalls anyway asks through other nodes (RG12).
 *
 * SG4: a signer takes any other node as a last choice. Holding the log needs no engine, and engines often fail together.
 * RG5: nor does it need right results. So a master that must have a second disk takes a node with wrong ones as a last choice.
 * SP2: a master that cannot do its job wants its successor as a standby: the node that the directory has chosen, or else the fittest.
 * SP4, PL3: severely slow nodes come last, and a master that is slow or has failed wants a standby that can do better.
 * Otherwise nodes at another site than the master's come first, so that the loss of one site never takes both. Of these, nodes that are not slow come
 * first, then those at the home site, because a master can only go home to its standby. Then the announced coming standby (EL7), priority and name decide.
 */
function additionCandidates(state: NodeState, moment: DatedMoment): readonly NodeId[] {
  const { now, wallClock } = moment
  const { election } = state
  const view = election.view
  if (view === null || !(election.authority.linkUp || stallsAlone(state))) return []
  const arbiterNodes = new Map(view.members.map((registered) => [registered.node, registered]))
  const home = homeSite(state.config.home ?? null, view.members)
  const coming = election.grant?.coming ?? null
  const chosen = view.switchover?.forced === true ? view.switchover.to : null
  const needsFitter = isUnfit(state.peers.told.fitness)
  const needsHeir =
    lastingSlowness(state, election.config.node) !== null || dueErrors(view, view.epoch, wallClock) !== undefined
  const isElectable = (node: NodeId) => election.peers.get(node)?.heartbeat?.electable === true
  const rank = (node: NodeId): readonly number[] => {
    const registered = arbiterNodes.get(node)
    const away = home !== null && registered?.site !== home
    const slow = lastingSlowness(state, node)
    return [
      isElectable(node) ? 0 : 1,
      node === chosen ? 0 : 1,
      needsFitter ? -FITNESS.indexOf(saidBy(state, node).fitness) : 0,
      slow?.isSevere === true ? 1 : 0,
      needsHeir && !wouldDoNoWorse(state, node, moment) ? 1 : 0,
      registered?.site === election.config.site ? 1 : 0,
      slow === null ? 0 : 1,
      away ? 1 : 0,
      node === coming ? 0 : 1,
      -(registered?.priority ?? 0),
    ]
  }
  return [...election.peers]
    .filter(([node, peer]) => {
      const registered = arbiterNodes.get(node)
      if (registered === undefined || registered.noFailover) return false
      if (election.revoked.has(node)) return false
      const holdsLog = isSecondDisk(state, node, now)
      if (!holdsLog && isKeptOut(view, node, false)) return false
      if (!stallsAlone(state) && node !== chosen && waits(state.log.backOffs, node, now)) return false
      return peer.linkUp && (isElectable(node) || holdsLog || (state.config.signs === true && peer.heartbeat !== null))
    })
    .map(([node]) => node)
    .sort((a, b) => compareRanks(rank(a), rank(b)) || (a < b ? -1 : 1))
}

/** RG5: whether that node has wrong results, and may still be the second disk that this master must have. */
export function isSecondDisk(state: NodeState, node: NodeId, now: Instant): boolean {
  const { view, peers, revoked } = state.election
  if (state.guard.policy.durability !== 'required' || view === null || !holdsOnly(state, node, now)) return false
  if (peers.get(node)?.linkUp !== true || revoked.has(node)) return false
  if (view.members.some((one) => one.node === node && one.noFailover)) return false
  return !isKeptOut(view, node, true)
}

/**
 * RG4: clients have waited through the switch, so their transactions do not also wait for a new standby. They send them again one by one, and those that
 * miss the first block of the new master are in the second.
 */
function awaitsFirstBlocks(
  { guard: { role, policy }, consensus, heights, results, log }: NodeState,
  now: Instant,
): boolean {
  if (now - results.leadingSince >= FIRST_BLOCKS_MS || role.kind !== 'leading') return false
  if (policy.durability === 'required' || requiredNodes(policy.self, role.required).length > 0) return false
  const hasWork = consensus.kind === 'running' || consensus.kind === 'decided' || heights.hasBacklog
  return hasWork && (log.executedAt.at(-2)?.index ?? 0) < role.barrier
}

/** RG5: a master that has no standby, or only silent ones, can complete nothing. It does not wait before it adds a node again. */
function stallsAlone({ guard }: NodeState): boolean {
  const { role, policy } = guard
  if (policy.durability !== 'required' || role.kind !== 'leading') return false
  return role.required.syncSet.every((node) => node === policy.self || role.silent.includes(node))
}

function compareRanks(a: readonly number[], b: readonly number[]): number {
  for (const [place, value] of a.entries()) {
    const difference = value - (b[place] ?? 0)
    if (difference !== 0) return difference
  }
  return 0
}
