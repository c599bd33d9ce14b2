/** What stops the chain of a founding. */
import { quorum } from '@baton/shared/core/ledger/types'
import { isLoopback, parseAddress } from '../../config/address.ts'
import type { Declared } from '../member-file.ts'

export interface SiteLoss {
  readonly site: string
  /** `pauses`: until standbys have taken over. `stops`: until the site is back. */
  readonly chain: 'continues' | 'pauses' | 'stops'
  /** The members that cannot vote until the site is back. */
  readonly lost: readonly string[]
}

/** With each master at its home, the site of the founder. */
export function siteLosses(members: readonly Declared[]): readonly SiteLoss[] {
  const spare = members.length - quorum(members.length)
  const sites = [...new Set(members.flatMap(({ nodes }) => nodes.map(({ site }) => site)))].sort()
  return sites.map((site) => {
    const lost = members.filter((member) => !survives(member, site))
    const silent = members.filter((member) => lost.includes(member) || member.nodes[0]!.site === site)
    const chain = lost.length > spare ? 'stops' : silent.length > spare ? 'pauses' : 'continues'
    return { site, chain, lost: lost.map(({ cluster }) => cluster) }
  })
}

function survives({ nodes, arbiter, policy }: Declared, lostSite: string): boolean {
  const left = nodes.filter(({ site }) => site !== lostSite).length
  if (arbiter === 'majority' && 2 * left <= nodes.length) return false
  return left > (policy.durability === 'required' ? policy.syncReplicas : 0)
}

export function warningsOf(members: readonly Declared[], authorityUrl: string): readonly string[] {
  const warnings: string[] = []
  if (quorum(members.length) === members.length) {
    warnings.push(
      `${members.length} members are too few to tolerate a fault: any one of them can stop the chain. Four members tolerate one.`,
    )
  }
  for (const { site, chain, lost } of siteLosses(members)) {
    if (chain !== 'stops') continue
    warnings.push(`the loss of site ${site} stops the chain, because ${lost.join(', ')} cannot vote without that site.`)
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
