/** What can stop the chain of a founding, or break its agreement. */
import type { SiteId } from '@baton/shared/base/ids'
import { faultsTolerated, quorum } from '@baton/shared/base/quorum'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { type LayoutCluster, overviewOfLayout } from '@baton/shared/insight/layout'
import { explainLoss } from '@baton/shared/insight/loss'
import { sitesOf } from '@baton/shared/insight/overview'
import { beyondBounds } from '@baton/shared/trust/policy-changes'
import { isLoopback, parseAddress } from '../../../platform/sockets/address.ts'
import type { Declared } from '../member-file.ts'

export interface SiteLoss {
  readonly site: string
  /** `pauses`: until standbys have taken over, and masters have dropped the standbys there. `stops`: until the site is back. `unknown`: it depends on where the control plane runs. */
  readonly chain: 'continues' | 'pauses' | 'stops' | 'unknown'
  /** The members that cannot vote until the site is back. */
  readonly lost: readonly string[]
}

/** With each master at its home, the site of the founder. */
export function siteLosses(members: readonly Declared[], controlPlaneSite?: SiteId): readonly SiteLoss[] {
  const overview = overviewOfLayout({ network: members[0]!.network, clusters: members.map(layoutOf), controlPlaneSite })
  return sitesOf(overview.clusters.flatMap(({ nodes }) => nodes)).map((site) => {
    const { chain, clusters } = explainLoss(overview, { ...NO_LOSS, sites: [site] })
    const lost = clusters.filter(({ outcome }) => outcome === 'stops').map(({ cluster }) => cluster)
    return { site, chain: chain === 'stalls' ? 'pauses' : chain, lost }
  })
}

export interface ControlPlaneTrust {
  /** The control plane grants their masterships, so a dishonest one can make them contradict their votes (ID4). */
  readonly dependent: readonly string[]
  /** A grant of the control plane is not valid for them (MJ1). */
  readonly ownArbiter: readonly string[]
  /** More than f members are dependent, so agreement is guaranteed only with an honest control plane. False holds only while the others keep their operator tokens from it. */
  readonly canBreakAgreement: boolean
}

export function controlPlaneTrust({ clusters }: Genesis): ControlPlaneTrust {
  const dependent = clusters.filter(({ arbiter }) => arbiter === undefined).map(({ cluster }) => cluster)
  const ownArbiter = clusters.filter(({ arbiter }) => arbiter !== undefined).map(({ cluster }) => cluster)
  return { dependent, ownArbiter, canBreakAgreement: dependent.length > faultsTolerated(clusters.length) }
}

export function layoutOf({ cluster, ownerKey, policy, arbiter, nodes }: Declared): LayoutCluster {
  const majority = arbiter === 'majority' ? { arbiter: { kind: arbiter, members: nodes } } : {}
  return { cluster, ownerKeys: [ownerKey], founder: nodes[0]!.node, policy, nodes, ...majority }
}

/** PO2 limits only the changes of a policy. The first one is agreed by all members. */
export function burdenOf({ cluster, policy }: Pick<Declared, 'cluster' | 'policy'>): readonly string[] {
  const beyond = beyondBounds(policy)
  return beyond === null ? [] : [`the timings of ${cluster} burden all members. In a change of its policy, ${beyond}.`]
}

export function warningsOf(
  members: readonly Declared[],
  authorityUrl: string,
  controlPlaneSite?: SiteId,
): readonly string[] {
  const warnings = members.flatMap(burdenOf)
  if (quorum(members.length) === members.length) {
    warnings.push(
      `${members.length} members are too few to tolerate a fault: any one of them can stop the chain. Four members tolerate one.`,
    )
  }
  const losses = siteLosses(members, controlPlaneSite)
  for (const { site, lost } of losses.filter(({ chain }) => chain === 'stops')) {
    const without = site === controlPlaneSite ? 'that site, where the control plane runs too' : 'that site'
    warnings.push(
      `the loss of site ${site} stops the chain${lost.length === 0 ? '' : `, because ${lost.join(', ')} cannot vote without ${without}`}.`,
    )
  }
  if (losses.some(({ chain }) => chain === 'unknown')) {
    warnings.push(
      'it is unknown where the control plane runs, and the loss of its site can stop the chain. Say where: baton network assemble --control-plane-site SITE, or outside.',
    )
  }
  for (const { cluster, nodes } of members) {
    if (nodes.length === 1) warnings.push(`${cluster} has one node, and so no standby.`)
  }
  const nodes = members.flatMap((member) => member.nodes)
  const local = nodes.filter(({ address }) => isLoopback(parseAddress(address)!.host))
  if (local.length > 0 && local.length < nodes.length) {
    warnings.push(`no other host can reach the address of ${local.map(({ node }) => node).join(', ')}.`)
  }
  const { protocol, hostname } = new URL(authorityUrl)
  if (isLoopback(hostname) && local.length < nodes.length) warnings.push(`no other host can reach ${authorityUrl}.`)
  if (!isLoopback(hostname) && protocol === 'http:') warnings.push(`${authorityUrl} has no TLS.`)
  return warnings
}
