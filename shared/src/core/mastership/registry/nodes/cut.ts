/** SP2: what the reports of a cluster's nodes say about the cut that has stranded its master. */
import { type Instant, type NodeId, sameToken } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { Voter } from '../../split/sides.ts'
import type { Cut } from '../../split/witness.ts'
import { bestFirst, currentStandbys } from '../eligibility/electable.ts'
import { whyFrozen } from '../eligibility/freeze.ts'
import { pauseAt } from '../eligibility/pause.ts'
import type { RegistryContext } from '../messages.ts'
import { type FoundedRegistry, type HeardReport, type Hearing, type RegistryState, tokenOf } from '../types.ts'

/** Null unless the master itself reports that it is stranded (SP3). */
export function cutOf({ registry, hearing }: RegistryState, context: RegistryContext): Cut | null {
  if (registry.status !== 'founded' || whyFrozen(registry) !== null) return null
  const { cluster, master, members, syncSet, policy } = registry
  const links = linksOf(registry, hearing, master, context)
  if (links === null || hearing.reports.get(master)?.stranded !== true) return null
  const beyond = syncSet.filter((node) => node !== master && !links.includes(node))
  const stays = registry.recovery !== null || pauseAt(registry, context.wallClock) !== null
  const standbys = stays ? [] : currentStandbys(registry, hearing, context.wallClock)
  const heirs = bestFirst(registry, standbys).filter((node) => beyond.includes(node))
  const voters = [master, ...heirs].flatMap((node): readonly Voter[] => {
    const its = linksOf(registry, hearing, node, context)
    // RG5: a master that may not continue alone needs a second node on its side.
    if (its === null || (policy.durability === 'required' && !its.some((peer) => members.has(peer)))) return []
    return [{ cluster, node, site: members.get(node)?.site ?? null, isMaster: node === master, links: its }]
  })
  return { token: tokenOf(registry), partsSyncSet: beyond.length > 0, voters }
}

/** Null without a fresh report under the recorded token, or if the node misses no link. */
function linksOf(
  registry: FoundedRegistry,
  hearing: Hearing,
  node: NodeId,
  { now }: RegistryContext,
): readonly NodeId[] | null {
  const report = freshReport(registry, hearing, node, now)
  return report !== null && sameToken(report.token, tokenOf(registry)) ? (report.links ?? null) : null
}

/** The last report of a node with an open session, while its links still count. */
export function freshReport(
  registry: FoundedRegistry,
  { reports, sessions }: Hearing,
  node: NodeId,
  now: Instant,
): HeardReport | null {
  const report = reports.get(node)
  if (report === undefined || sessions.get(node)?.state !== 'open') return null
  const freshMs = Math.max(LIMITS.splitHeardMs, registry.policy.masterTtlMs / 2)
  return now - report.at < freshMs ? report : null
}
