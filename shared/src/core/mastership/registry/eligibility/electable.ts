/** RG2, RG9, EL4, ID8, EL6: which nodes may become master, as far as it depends on the node and its log. */

import { type NodeId, sameToken, type UnixMs } from '../../../../base/ids.ts'
import type { Claim } from '../../../../formats/statements/types.ts'
import { successors } from '../../succession.ts'
import type { Refusal } from '../messages.ts'
import type { FoundedRegistry, Hearing, RegisteredNode } from '../types.ts'
import { newestOf } from './acknowledged.ts'

/** Why this node may not become master; null when it may. Does not check the sync set or the log. `bars` replaces the recorded bars. */
export function electionRefusal(
  registry: Pick<FoundedRegistry, 'bars' | 'master'>,
  registered: Pick<RegisteredNode, 'node' | 'revoked' | 'expiresAt' | 'noFailover'>,
  wallClock: UnixMs,
  bars = registry.bars,
): Refusal | null {
  const { node } = registered
  if (registered.revoked === true) return refusal('CERTIFICATE_REVOKED', `the key of ${node} is revoked`)
  if (wallClock >= registered.expiresAt) return refusal('CERTIFICATE_EXPIRED', `the certificate of ${node} has expired`)
  if (bars.includes(node)) return refusal('NOT_ELECTABLE', `${node} is quarantined`)
  if (registered.noFailover && node !== registry.master) {
    return refusal('NOT_ELECTABLE', `${node} has noFailover set`)
  }
  return null
}

/** Nodes of the sync set, without the master, that may become master and whose logs are not known to be incomplete. */
export function electableStandbys(registry: FoundedRegistry, hearing: Hearing, wallClock: UnixMs): readonly NodeId[] {
  return registry.syncSet.filter((node) => {
    const registered = registry.nodes.get(node)
    if (node === registry.master || registered === undefined) return false
    return electionRefusal(registry, registered, wallClock) === null && !logIsShort(hearing, node)
  })
}

/** Electable standbys that could take over with a clean grant: their processes are not known to have restarted (RG2). */
export function currentStandbys(registry: FoundedRegistry, hearing: Hearing, wallClock: UnixMs): readonly NodeId[] {
  return electableStandbys(registry, hearing, wallClock).filter((node) => !hasRestarted(hearing, node))
}

/** RG2: the node reports that its process is not current. */
export function hasRestarted(hearing: Hearing, node: NodeId): boolean {
  return hearing.reports.get(node)?.restarted === true
}

/** EL4, by what the registry knows of these nodes. */
export function successorsIn(
  { nodes: members, master, syncSet }: FoundedRegistry,
  nodes: readonly NodeId[],
): readonly NodeId[] {
  const known = nodes.map((node) => ({ site: null, ...members.get(node), node, inSyncSet: syncSet.includes(node) }))
  return successors(known, members.get(master)?.site).map(({ node }) => node)
}

/** EL6: the node reports an incomplete log, or one that is shorter than it had acknowledged. */
export function logIsShort(hearing: Hearing, node: NodeId): boolean {
  return hearing.reports.get(node)?.complete === false
}

/** EL6: the node reports in its open session that it must re-sync. Its claims are then refused. */
export function saysItMustResync({ reports, sessions }: Hearing, node: NodeId): boolean {
  const report = reports.get(node)
  const session = sessions.get(node)
  return session?.state === 'open' && report?.session === session.id && report.resyncs
}

/**
 * EL6: refuses a claim whose log is shorter than the node has acknowledged under this token, or whose node reports that it must re-sync. The
 * report decides, because the claim may come from an earlier process that still had its disk. A report of a closed session does not count: the
 * node may have caught up since, and claim through its peers.
 */
export function logRefusal(registry: FoundedRegistry, hearing: Hearing, claim: Claim): Refusal | null {
  const report = hearing.reports.get(claim.node)
  if (saysItMustResync(hearing, claim.node)) {
    // A node that must re-sync does not claim, so the report or the claim is outdated. The next report shows which.
    return refusal('NOT_ELECTABLE', `${claim.node} reports that it must re-sync`, registry.policy.masterTtlMs)
  }
  const seen = newestOf(registry.acknowledged.get(claim.node), report?.acknowledged)
  if (seen === undefined || !sameToken(seen.token, registry.lastGrant)) return null
  if (claim.durableIndex >= seen.durableIndex) return null
  const why = `its log ends at ${claim.durableIndex}, but it has acknowledged ${seen.durableIndex} in this epoch`
  return refusal('NOT_ELECTABLE', why)
}

/** RG6: `lost` evidence from a node of the sync set means that its log is incomplete. An ordinary node may have all that it acknowledged. */
export function hasWholeLog(registry: FoundedRegistry, hearing: Hearing, claim: Claim): boolean {
  const saysLost = claim.evidence.kind === 'lost' && registry.syncSet.includes(claim.node)
  return !saysLost && logRefusal(registry, hearing, claim) === null
}

export function refusal(code: Refusal['code'], why: string, retryAfterMs: number | null = null): Refusal {
  return { code, why, retryAfterMs: retryAfterMs === null ? null : Math.ceil(retryAfterMs) }
}
