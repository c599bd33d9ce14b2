/** EL4: which nodes may run for election, and in which order. EL6 and the registry (RG2) exclude some. */

import { type Instant, type LogIndex, type NodeId, type SiteId, sameToken } from '../../../base/ids.ts'
import type { DatedMoment } from '../../../base/step.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import { handoverRefusal } from '../registry/eligibility/handover.ts'
import { type Candidate, successors } from '../succession.ts'
import { isPromisedAway, registry } from './known.ts'
import type { ElectionState, Suspicion } from './types.ts'

export function comesBefore(state: ElectionState, a: Candidate, b: Candidate): boolean {
  return successors([b, a], mastersSite(state))[0] === a
}

/** Whether this node could take over with a clean grant (EL4, EL6, RG2), as its heartbeats say. */
export function electable(state: ElectionState): boolean {
  const { config, role } = state
  if (role.kind === 'frozen' || role.kind === 'stopped' || (role.kind === 'resigning' && role.leaving)) return false
  if (isRefused(state) || state.revoked.has(config.node) || state.log.engineBehind === true) return false
  if (state.log.restarted !== undefined) return false
  if (state.log.lacksModule === true) return false
  // EL6: a node that has never known a token has no log.
  return (
    state.own !== null && !config.noFailover && state.log.complete && !(state.view?.bars.includes(config.node) ?? false)
  )
}

/** EL6: as far as this node and the arbiter know, its log has everything that it acknowledged. */
export function hasWholeLog(state: ElectionState): boolean {
  return state.log.complete && !isRefused(state)
}

/** EL6: the arbiter refused this node because its log had been longer, and nothing has changed since. */
function isRefused(state: ElectionState): boolean {
  const { unelectable, log } = state
  if (unelectable === null) return false
  const known = registry(state)
  return (
    // RG8: a restored registry uses version numbers again.
    unelectable.generation === known?.token.generation &&
    unelectable.version === known.version &&
    unelectable.durableIndex === log.durableIndex &&
    unelectable.complete === log.complete
  )
}

/** Why this node may not run for election for the reason `why`; null if it may. `lost` is for nodes without the entries of the sync set (RG6). */
export function barToCandidacy(state: ElectionState, why: Suspicion['kind']): string | null {
  const { config, log } = state
  const known = registry(state)
  if (known === null) return 'this node has no view of the registry at the highest token'
  if (isPromisedAway(state, known.token)) return 'the registry is being restored'
  // ID8: with any evidence, since the arbiter grants nothing to a revoked key once it knows of the revocation.
  if (state.revoked.has(config.node)) return 'its key is revoked'
  if (why !== 'lost' && !known.syncSet.includes(config.node)) return 'this node is not in the sync set'
  // A new claim of the registered master is no failover.
  if (config.noFailover && known.master !== config.node) return 'noFailover is set'
  // RG9: a barred master stays master until another node can take over. For that it may have to claim again, with or without its log.
  const goesOn = why === 'own' || (why === 'lost' && known.master === config.node)
  if (known.bars.includes(config.node) && !goesOn) return 'this node is quarantined'
  if (log.engineBehind === true && why !== 'own' && !passesLogOn(state, why))
    return 'the engine of this node is not in step with its chain'
  if (log.lacksModule === true && !goesOn) return 'this node lacks the agreed module of the application'
  if (why === 'lost') return log.lags ? 'this node has not executed the chain yet' : null
  if (!log.complete) return 'the log of this node is not complete'
  if (isRefused(state)) return 'the arbiter refused this node at this version of the registry'
  return null
}

/** SG4: no ready node has the log of a lost master, and one outside the sync set could get it. This node takes over, in order to hand over. */
function passesLogOn(state: ElectionState, why: Suspicion['kind']): boolean {
  if (state.log.signer === undefined || (why !== 'silence' && why !== 'refused')) return false
  const others = [...state.peers].filter(([node, { linkUp }]) => linkUp && node !== state.own?.node)
  const standbys = others.filter(([node]) => registry(state)?.syncSet.includes(node))
  return others.length > standbys.length && !standbys.some(([, { heartbeat }]) => heartbeat?.electable === true)
}

export function ownCandidate(state: ElectionState): Candidate {
  return {
    node: state.config.node,
    inSyncSet: registry(state)?.syncSet.includes(state.config.node) ?? false,
    durableIndex: state.log.durableIndex,
    priority: state.config.priority,
    site: state.config.site,
  }
}

/** A peer as a candidate, as its last heartbeat says. `durableIndex` may be newer than that. */
export function peerCandidate(state: ElectionState, node: NodeId, durableIndex?: LogIndex): Required<Candidate> {
  const heartbeat = state.peers.get(node)?.heartbeat
  return {
    node,
    inSyncSet: registry(state)?.syncSet.includes(node) ?? false,
    durableIndex: durableIndex ?? heartbeat?.durableIndex ?? (0 as LogIndex),
    priority: heartbeat?.priority ?? 0,
    site: siteOf(state, node),
  }
}

/** Peers that could run for election, best first: link up, heard within `patience` at this node's token, electable, neither barred nor revoked. */
function electablePeers(state: ElectionState, now: Instant): readonly Candidate[] {
  const bars = registry(state)?.bars ?? []
  const found: Candidate[] = []
  for (const [node, peer] of state.peers) {
    if (!peer.linkUp || peer.heartbeat === null || peer.heardAt === null) continue
    if (!peer.heartbeat.electable || bars.includes(node) || state.revoked.has(node)) continue
    if (now - Math.max(peer.heardAt, state.awakeSince) > patienceMs(state.config)) continue
    if (state.own === null || !sameToken(peer.heartbeat.token, state.own.token)) continue
    found.push(peerCandidate(state, node))
  }
  return successors(found, mastersSite(state))
}

/** EL4: how many reachable candidates come before this node. Those outside the sync set count only when it is lost (RG6). */
export function rank(state: ElectionState, now: Instant, why: Suspicion['kind']): number {
  const self = ownCandidate(state)
  const master = state.own?.node
  return electablePeers(state, now).filter(
    (peer) => peer.node !== master && (peer.inSyncSet || why === 'lost') && comesBefore(state, peer, self),
  ).length
}

/**
 * EL12: the node to hand the mastership to, or why there is none. A resignation that the arbiter refuses would leave the cluster without a master.
 * @param wanted null: the best
 * @param leaving the process ends. Without its arbiter it hands nothing over: a standby that reaches the arbiter replaces a dead master as fast.
 */
export function successor(
  { state, now, wallClock }: { readonly state: ElectionState } & DatedMoment,
  wanted: NodeId | null,
  leaving = false,
): { readonly node: NodeId; readonly why?: undefined } | { readonly node: null; readonly why: string } {
  const { view, log, authority } = state
  if (leaving && !authority.linkUp) return { node: null, why: 'the arbiter is out of reach' }
  const isUnable = leaving || log.engineBehind === true
  const judged = electablePeers(state, now)
    .filter(({ node, inSyncSet }) => inSyncSet && (wanted === null || node === wanted))
    .map(({ node }) => ({ node, refusal: view === null ? null : handoverRefusal(view, node, isUnable, wallClock) }))
  const able = judged.find(({ refusal }) => refusal === null)
  if (able !== undefined) return { node: able.node }
  const [best] = judged
  if (best !== undefined) return { node: null, why: `the arbiter would refuse ${best.node}: ${best.refusal?.why}` }
  return { node: null, why: wanted === null ? 'no node of the sync set can take over' : `${wanted} cannot take over` }
}

/** EL7: the node that this one would add first as master: the best one outside the sync set of its grant. */
export function comingStandby(state: ElectionState, now: Instant): NodeId | null {
  const known = registry(state)
  const remaining = known?.syncSet.filter((node) => node !== known.master) ?? []
  return electablePeers(state, now).find((peer) => !remaining.includes(peer.node))?.node ?? null
}

function mastersSite(state: ElectionState): SiteId | null {
  const master = state.own
  return master === null ? null : siteOf(state, master.node)
}

export function siteOf(state: ElectionState, node: NodeId): SiteId | null {
  if (node === state.config.node) return state.config.site
  return state.view?.members.find((each) => each.node === node)?.site ?? null
}
