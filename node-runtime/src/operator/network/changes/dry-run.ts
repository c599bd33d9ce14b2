/** MB62: what a change does to the running network, and why it must not be made now. */

import type { ClusterId, SiteId } from '@baton/shared/base/ids'
import { quorum } from '@baton/shared/base/quorum'
import type { Motion } from '@baton/shared/formats/members/change'
import { newestSet, votersIn } from '@baton/shared/formats/members/member-list'
import { NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { type LayoutCluster, overviewOfLayout } from '@baton/shared/insight/layout'
import { explainLoss, type LossExplanation } from '@baton/shared/insight/loss'
import { type ClusterFacts, type Overview, sitesOf } from '@baton/shared/insight/overview'
import { formatAddress, parseAddress } from '../../../platform/sockets/address.ts'
import { layoutOf } from '../founding/risks.ts'
import type { MemberFile } from '../member-file.ts'
import type { Proposal } from './change-file.ts'

export interface Tolerance {
  readonly voters: readonly ClusterId[]
  readonly quorum: number
  /** f: so many voters may fail or cheat. */
  readonly faults: number
}

export interface DryRun {
  readonly before: Tolerance
  /** Of an admission: after a later promotion. */
  readonly after: Tolerance
  /** What the chain does when a site is lost, if all nodes have run until then. */
  readonly sites: readonly { readonly site: string; readonly before: Outcome; readonly after: Outcome }[]
  readonly warnings: readonly string[]
  /** Null: the change can be made now. */
  readonly refusal: { readonly why: string; readonly remedy: string } | null
}

type Outcome = LossExplanation['chain']

export function toleranceOf(voters: readonly ClusterId[]): Tolerance {
  return { voters, quorum: quorum(voters.length), faults: voters.length - quorum(voters.length) }
}

/** With a newcomer as if it were promoted. */
export function votersAfter(voters: readonly ClusterId[], what: Motion): readonly ClusterId[] {
  if (what.kind === 'admit') return [...voters, what.member.cluster].sort()
  if (what.kind === 'promote') return [...voters, what.cluster].sort()
  return voters.filter((voter) => what.kind !== 'remove' || voter !== what.cluster)
}

/** @param unheard the voters that are not known to have voted for the newest block */
export function dryRun(overview: Overview, proposal: Proposal, unheard: readonly ClusterId[] = []): DryRun {
  const { change, members, member } = proposal
  const set = newestSet(members)
  const [before, after] = [toleranceOf(set.voters), toleranceOf(votersAfter(set.voters, change.what))]
  const present = votersIn(set).map((voter) => {
    const facts = overview.clusters.find(({ cluster }) => cluster === voter.cluster)
    return facts === undefined ? { ...voter, nodes: [] } : { ...voter, ...placeOf(facts, voter) }
  })
  const all = [...present, ...(member === null ? [] : [layoutOf(member)])]
  const outcome = ({ voters }: Tolerance, site: string): Outcome => {
    const { noControlPlane = false, controlPlaneSite } = overview
    const whole = overviewOfLayout({ network: members.network, clusters: all, noControlPlane, controlPlaneSite })
    const clusters = whole.clusters.map((facts) =>
      voters.includes(facts.cluster) ? facts : { ...facts, observer: true as const },
    )
    return explainLoss({ ...whole, clusters }, { ...NO_LOSS, sites: [site] }).chain
  }
  const sites = [...new Set(all.flatMap(({ nodes }) => nodes.map(({ site }) => site)))]
    .sort()
    .map((site) => ({ site, before: outcome(before, site), after: outcome(after, site) }))
  const warnings = change.what.kind === 'admit' ? clashWarnings(overview, member!) : []
  return { before, after, sites, warnings, refusal: refusalOf(overview, proposal, after, unheard) }
}

function refusalOf(
  overview: Overview,
  { change: { what }, members, member, signatures }: Proposal,
  after: Tolerance,
  unheard: readonly ClusterId[],
): DryRun['refusal'] {
  const set = newestSet(members)
  // Once the file goes around, a member could give one of its nodes a name from it, and stop the admission alone.
  if (what.kind === 'admit') return signatures.length === 0 ? takenName(overview, member!) : null
  if (what.kind === 'remove') return set.voters.includes(what.cluster) ? stopOf(overview, after, unheard) : null
  const site = what.kind === 'policy' ? what.policy.preferredSite : undefined
  return site === undefined || site === set.policy.preferredSite ? null : emptySite(overview, site)
}

/** PO7. */
function emptySite({ clusters }: Overview, site: SiteId): DryRun['refusal'] {
  const known = sitesOf(clusters.flatMap(({ nodes }) => nodes))
  if (known.includes(site)) return null
  return { why: `no node is known at the preferred site ${site}`, remedy: `choose from: ${known.join(', ')}` }
}

/** The API of another member is often closed, so this takes only what every node knows of the others: their nodes, sites and masters. */
function placeOf({ policy, master, nodes }: ClusterFacts, { founder }: Pick<LayoutCluster, 'founder'>) {
  const inService = nodes.filter(({ obstacles, bar }) => !obstacles.includes('revoked') && bar?.evicted !== true)
  return {
    policy,
    founder: master?.node ?? founder,
    nodes: inService.flatMap(({ node, site, role, obstacles }) =>
      site === null
        ? []
        : { node, site, priority: Number(role === 'standby'), noFailover: obstacles.includes('no-failover') },
    ),
  }
}

/** A promotion needs no such check: the quorum rises by at most one, and only when the newcomer has caught up (MB5). */
function stopOf(
  overview: Overview,
  { voters, quorum: needed }: Tolerance,
  unheard: readonly ClusterId[],
): DryRun['refusal'] {
  // The newest block of an idle chain is old, so the master must also run now.
  const running = explainLoss(overview, NO_LOSS).clusters.filter(({ outcome }) => outcome === 'unaffected')
  const missing = voters.filter((voter) => unheard.includes(voter) || !running.some(({ cluster }) => cluster === voter))
  if (voters.length - missing.length >= needed) return null
  return {
    why: `this change would stop the chain: a block would need ${needed} of ${voters.join(', ')}, and ${missing.join(', ')} cannot be seen to vote now`,
    remedy: `bring ${missing.join(', ')} back first, and repeat the command after the next block. \`baton status\` shows what is wrong`,
  }
}

function takenName(overview: Overview, member: MemberFile): DryRun['refusal'] {
  const clash = clashesOf(overview, member).find(({ what }) => what === 'name')
  return clash === undefined
    ? null
    : { why: clash.why, remedy: `let ${member.cluster} make a member file with another name` }
}

/** Any member can advertise any address, so a port is never a reason to refuse. */
function clashWarnings(overview: Overview, member: MemberFile): readonly string[] {
  return clashesOf(overview, member).map(({ what, why, other }) =>
    what === 'name'
      ? `${why}. The admission gives the name to ${member.cluster}, and ${other} loses its links.`
      : `${why}, if ${other} advertises its true address. Two nodes on one host need different ports.`,
  )
}

/** The ledger does not know the nodes of its members. */
function clashesOf({ clusters }: Overview, { cluster, nodes }: MemberFile) {
  const others = clusters.flatMap((facts) => facts.nodes.map((node) => ({ ...node, of: facts.cluster })))
  return nodes.flatMap(({ node, address }) => {
    const { host, port } = parseAddress(address)!
    const ports = [address, formatAddress({ host, port: port + 1 }), formatAddress({ host, port: port + 2 })]
    return others
      .filter((one) => one.node === node || ports.includes(one.apiAddress ?? ''))
      .map((one) => {
        const [what, other] = [one.node === node ? 'name' : 'port', `${one.of}/${one.node}`]
        return { what, other, why: `${cluster}/${node} and ${other} have the same ${what}` }
      })
  })
}
