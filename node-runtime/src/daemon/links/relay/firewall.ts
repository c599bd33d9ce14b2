/** RL8: the connections that the nodes of one member need, from what one of these nodes knows. The others are taken to have the same `[links]`. */

import type { NodeId } from '@baton/shared/base/ids'
import type { PeerAddress } from '@baton/shared/wire/peer-links'
import { bareHost, formatAddress, isLoopback, parseAddress } from '../../../platform/sockets/address.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'

/** All are TCP. Answers must pass too. */
export interface FirewallRule {
  /** `inside`: between the member's own nodes. `proxy`: the company's proxy must allow CONNECT to that address. */
  readonly direction: 'inside' | 'in' | 'out' | 'proxy'
  /** Who connects: a member, or `clients`. */
  readonly from: string
  /** The hosts of that member, as they advertise themselves. */
  readonly hosts: readonly string[]
  /** `host:port`. */
  readonly to: string
  /** What listens there. */
  readonly for: string
}

export interface Firewall {
  readonly cluster: string
  readonly dialOnly: boolean
  readonly rules: readonly FirewallRule[]
  readonly warnings: readonly string[]
}

export type FirewallSource = Pick<
  NodeConfig,
  'node' | 'cluster' | 'advertise' | 'links' | 'authorityUrl' | 'alerts' | 'engine'
>

type Node = PeerAddress & { readonly node: string }

/** @param enginePort where the engine of this node listens for those of the other nodes */
export function firewallOf(
  config: FirewallSource,
  peers: ReadonlyMap<NodeId, PeerAddress>,
  enginePort: number | null = null,
): Firewall {
  const { cluster, links, advertise } = config
  const self = { node: config.node, cluster, address: advertise.peer }
  const nodes: Node[] = [self, ...[...peers].map(([node, peer]) => ({ ...peer, node }))].sort((a, b) =>
    a.node < b.node ? -1 : 1,
  )
  const own = nodes.filter((one) => one.cluster === cluster)
  const others = nodes.filter((one) => one.cluster !== cluster)
  const fromOwn = (direction: FirewallRule['direction'], to: string, what: string): FirewallRule => ({
    direction,
    from: cluster,
    hosts: hostsOf(own),
    to,
    for: what,
  })
  const outward = links.proxy ? 'proxy' : 'out'
  const relays = new Set([...links.relays, ...nodes.flatMap((one) => one.relays ?? [])])
  const services = [
    [config.authorityUrl, 'the control plane'],
    [config.alerts?.url ?? null, 'the webhook for alerts'],
  ] as const
  const engines = enginePort === null ? [] : hostsOf([self]).map((host) => formatAddress({ host, port: enginePort }))
  const rules = [
    ...own.map(({ address, node }) => fromOwn('inside', address, node)),
    ...engines.map((address) => fromOwn('inside', address, `the engine of ${config.node}; likewise on each node`)),
    ...(links.dialOnly ? [] : inbound(own, others)),
    ...others.filter(({ dialOnly }) => !dialOnly).map(({ address, node }) => fromOwn(outward, address, node)),
    ...[...relays].map((relay) => fromOwn(outward, relay, 'a relay')),
    ...services.flatMap(([url, what]) => (url === null ? [] : [fromOwn(outward, addressOfUrl(url), what)])),
    {
      direction: 'inside',
      from: 'clients',
      hosts: [],
      to: advertise.api,
      for: `the API of ${config.node}; likewise on each node`,
    } as const,
  ]
  return { cluster, dialOnly: links.dialOnly, rules, warnings: warningsOf(config, others, enginePort) }
}

/** Also from nodes that do not open the link: they ask about twins (ID9). */
function inbound(own: readonly Node[], others: readonly Node[]): FirewallRule[] {
  return [...Map.groupBy(others, ({ cluster }) => cluster)].flatMap(([from, nodes]) =>
    own.map(({ address, node }) => ({ direction: 'in' as const, from, hosts: hostsOf(nodes), to: address, for: node })),
  )
}

function warningsOf(
  { links, engine, advertise }: FirewallSource,
  others: readonly Node[],
  enginePort: number | null,
): string[] {
  const closed = links.dialOnly ? others.filter(({ dialOnly }) => dialOnly) : []
  const sharing = (count: number) => {
    const nodes = closed.filter(({ relays = [] }) => new Set([...links.relays, ...relays]).size === count)
    return [...new Set(nodes.map(({ cluster }) => cluster))].join(', ')
  }
  const isLocal = isLoopback(parseAddress(advertise.peer)?.host ?? '')
  return [
    sharing(0) && `this member and ${sharing(0)} only dial, so they have no links without a relay: set links.relays`,
    sharing(1) && `the links with ${sharing(1)} depend on one relay: name a second one in links.relays`,
    engine === null
      ? ''
      : 'the engine has connections of its own to its chain, which are not listed, and which no relay carries',
    engine === null || enginePort !== null
      ? ''
      : 'the port between the engines of this member is not known here, and not listed: open it too',
    isLocal ? 'this node advertises a loopback address, which no other host reaches' : '',
  ].filter((warning) => warning !== '')
}

function hostsOf(nodes: readonly Node[]): readonly string[] {
  return [...new Set(nodes.flatMap(({ address }) => parseAddress(address)?.host ?? []))]
}

function addressOfUrl(text: string): string {
  const { protocol, hostname, port } = new URL(text)
  return formatAddress({
    host: bareHost(hostname),
    port: Number(port || (protocol === 'https:' ? 443 : 80)),
  })
}
