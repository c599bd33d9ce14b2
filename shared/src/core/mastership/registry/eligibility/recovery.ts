/** RG6: when a node without the logged votes of the previous master may become a recovering master. */

import { type Instant, type NodeId, sameToken } from '../../../../base/ids.ts'
import { faultsTolerated } from '../../../../base/quorum.ts'
import type { LastClean } from '../../../../formats/registry-view.ts'
import type { Claim } from '../../../../formats/statements/types.ts'
import type { Refusal, RegistryContext } from '../messages.ts'
import { type FoundedRegistry, grantedToken, type Hearing, type Recovery } from '../types.ts'
import { newestOf } from './acknowledged.ts'
import { electableStandbys, electionRefusal, hasWholeLog, logIsShort, refusal } from './electable.ts'
import { permissionsInForce, unfenced } from './permissions.ts'

/** The node that would recover. `whole`: its log still has everything that it acknowledged. */
export interface Claimant {
  readonly node: NodeId
  readonly whole: boolean
  /** SG9: all nodes but one are with it, or an operator has fenced the others. Then no master can act, and other clusters need not say so. */
  readonly fences?: boolean
}

/** Why the cluster may not be recovered yet, by `claimant` or, if that is null, by any node. Null: it may. */
export function recoveryRefusal(
  registry: FoundedRegistry,
  hearing: Hearing,
  context: RegistryContext,
  claimant: Claimant | null = null,
): Refusal | null {
  const own = ownRefusal(registry, hearing, context, claimant)
  if (own !== null || claimant?.fences === true) return own
  // An operator's fence stands in for the reports of other clusters, unless they have votes that contradict it.
  const isFenced = permissionsInForce(registry, hearing, context).fenced?.nodes !== undefined
  const heard = hearing.foreignSilence
  const hearsVotes =
    heard !== null && heard.reporters > 0 && heard.silentForMs + context.now - heard.at < registry.policy.recoverAfterMs
  return isFenced && !hearsVotes ? null : foreignRefusal(registry, hearing, context.now)
}

/** The conditions of a recovery that do not depend on other clusters. */
export function ownRefusal(
  registry: FoundedRegistry,
  hearing: Hearing,
  context: RegistryContext,
  claimant: Claimant | null,
): Refusal | null {
  const { recoverAfterMs } = registry.policy
  if (registry.policy.recovery === 'operator' && permissionsInForce(registry, hearing, context).fenced === null) {
    return notYet(
      `an operator must first run baton fence ${unfenced(registry, hearing, context).join(' ') || `for the lost hosts, or baton recovery continue ${registry.cluster}`}`,
    )
  }
  const ageMs = context.now - hearing.startedAt
  if (ageMs < recoverAfterMs) {
    return notYet(`the arbiter has listened for only ${Math.round(ageMs)} ms`, recoverAfterMs - ageMs)
  }
  return lifeRefusal(registry, hearing, context, claimant)
}

/**
 * The recovery mark after a recovering grant. It names the nodes whose logs end the recovery early (RC3). A log that seems incomplete is not
 * believed. It must still be read, because a log that has everything looks the same if its node died right after a truncation.
 */
export function recoveryAfter(registry: FoundedRegistry, hearing: Hearing, claim: Claim): Recovery {
  const unheard = registry.syncSet.filter((node) => {
    const report = hearing.reports.get(node)
    return report ? report.isUnheard : registry.acknowledged.get(node)?.isOpen
  })
  // The length of a node outside the sync set shows nothing: it may not have truncated its log to the master's yet.
  const lengths = registry.syncSet.flatMap((node) => {
    // The claimant too may come back with a stale disk before another node has its log.
    if (node === claim.node && hasWholeLog(registry, hearing, claim)) return [{ node, length: claim.durableIndex }]
    const seen = newestOf(registry.acknowledged.get(node), hearing.reports.get(node)?.acknowledged)
    return seen && sameToken(seen.token, registry.lastGrant) ? [{ node, length: seen.durableIndex }] : []
  })
  const known = { ...(lengths.length > 0 && { lengths }), ...(unheard.length > 0 && { unheard }) }
  const begun = { token: grantedToken(registry), syncSet: registry.syncSet, ...known }
  const clean: LastClean = registry.recovery?.lastClean ?? begun
  const short = clean.syncSet.filter((node) => {
    return node === claim.node ? !hasWholeLog(registry, hearing, claim) : logIsShort(hearing, node)
  })
  if (short.length === 0) return registry.recovery ?? { lastClean: clean }
  const syncSet = clean.syncSet.filter((node) => !short.includes(node))
  const lost = [...(clean.short ?? []), ...short]
  return { lastClean: { ...clean, syncSet, short: lost, ...lengthsWithout(clean, lost) } }
}

/**
 * A standby had its entries from the master, which is first in the sync set. So where the standby's log is lost, the master's must be as long. Several
 * lost logs may have a common cause, such as snapshots, so every log that is left must then be as long as each of them.
 * @param short all lost logs, also those that earlier grants have found
 */
function lengthsWithout({ syncSet, lengths }: LastClean, short: readonly NodeId[]): Pick<LastClean, 'lengths'> {
  if (lengths === undefined) return {}
  const lengthOf = (node: NodeId) => lengths.find((one) => one.node === node)?.length ?? 0
  const left = (short.length > 1 ? syncSet : syncSet.slice(0, 1)).filter((node) => !short.includes(node))
  const raised = left.map((node) => ({ node, length: Math.max(...[node, ...short].map(lengthOf)) }))
  return { lengths: [...raised, ...lengths.filter(({ node }) => !left.includes(node))] }
}

interface SignOfLife {
  readonly at: Instant
  readonly what: string
}

/** Refuses a recovery while a node that could continue as master, or take over with its log, was heard within `recoverAfter`. */
function lifeRefusal(
  registry: FoundedRegistry,
  hearing: Hearing,
  context: RegistryContext,
  claimant: Claimant | null,
): Refusal | null {
  // A barred master may continue (RG9). A master with an incomplete log cannot, however often it reports (EL6).
  const gone = logIsShort(hearing, registry.master) || gaveUpRevoked(registry, hearing)
  const master = gone ? [] : [registry.master]
  const standbys = electableStandbys(registry, hearing, context.wallClock)
  const others = claimant?.whole === false ? wholeOutside(registry, hearing, context) : []
  // The claimant itself says that it has lost its log, so its own reports do not hold up its claim.
  const able = [...master, ...standbys, ...others].filter((node) => node !== claimant?.node)
  const signs = [...able.flatMap((node) => heardHere(node, hearing)), ...heardByNodes(registry, hearing)]
  if (hearing.masterActedAt !== null) signs.push({ at: hearing.masterActedAt, what: `${registry.master} acted` })
  const last = signs.reduce<SignOfLife | null>(
    (best, sign) => (best !== null && best.at >= sign.at ? best : sign),
    null,
  )
  if (last === null) return null
  const ageMs = context.now - last.at
  const leftMs = registry.policy.recoverAfterMs - ageMs
  return leftMs > 0 ? notYet(`${last.what} ${Math.round(ageMs)} ms ago`, leftMs) : null
}

/** Electable nodes outside the sync set whose logs are complete. They may recover the cluster before a node with an incomplete log does. */
function wholeOutside(registry: FoundedRegistry, hearing: Hearing, context: RegistryContext): readonly NodeId[] {
  return [...registry.nodes.values()].flatMap((registered) => {
    const { node } = registered
    const report = hearing.reports.get(node)
    if (registry.syncSet.includes(node) || report?.complete !== true) return []
    if (!sameToken(report.token, registry.lastGrant)) return []
    return electionRefusal(registry, registered, context.wallClock) === null ? [node] : []
  })
}

/** ID8: a master with a revoked key may continue. Once it has given up the mastership, it is never granted one again. */
function gaveUpRevoked({ master, nodes }: FoundedRegistry, hearing: Hearing): boolean {
  const report = hearing.reports.get(master)
  return nodes.get(master)?.revoked === true && report !== undefined && report.role !== 'master'
}

/** Only the opening or closing of a session counts, not that it is open: the socket of a host that lost power may never close. */
function heardHere(node: NodeId, hearing: Hearing): readonly SignOfLife[] {
  const session = hearing.sessions.get(node)
  const report = hearing.reports.get(node)
  const signs: SignOfLife[] = []
  if (session !== undefined)
    signs.push({ at: session.at, what: `the session of ${node} ${session.state === 'open' ? 'opened' : 'closed'}` })
  if (report !== undefined) signs.push({ at: report.at, what: `${node} reported` })
  return signs
}

function heardByNodes(registry: FoundedRegistry, hearing: Hearing): readonly SignOfLife[] {
  return [...hearing.reports].flatMap(([node, report]) => {
    // The master reports when it last heard its standbys. That it hears itself means nothing.
    const ages = node === registry.master ? [report.heardSyncSetMs] : [report.heardMasterMs, report.heardSyncSetMs]
    return ages.flatMap((ageMs) =>
      ageMs === null ? [] : [{ at: (report.at - ageMs) as Instant, what: `${node} heard a node of the sync set` }],
    )
  })
}

/** Refuses a recovery until more than f other clusters, so at least one correct one, have received no vote of this cluster for `recoverAfter`. */
function foreignRefusal(registry: FoundedRegistry, hearing: Hearing, now: Instant): Refusal | null {
  const { recoverAfterMs } = registry.policy
  const heard = hearing.foreignSilence
  if (heard === null || now - heard.at > recoverAfterMs / 3) {
    return notYet('the directory has not said recently whether other clusters receive votes of this one')
  }
  const f = faultsTolerated(heard.clusters)
  if (heard.reporters <= f) {
    return notYet(`${heard.reporters} other clusters say whether they receive votes of this one, more than ${f} must`)
  }
  const leftMs = recoverAfterMs - heard.silentForMs
  return leftMs > 0 ? notYet(`another cluster received a vote of this one ${heard.silentForMs} ms ago`, leftMs) : null
}

function notYet(why: string, retryAfterMs: number | null = null): Refusal {
  return refusal('NOT_ELECTABLE', `the cluster may not be recovered yet: ${why}`, retryAfterMs)
}
