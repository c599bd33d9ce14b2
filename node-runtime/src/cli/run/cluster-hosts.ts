/** The hosts of an engine's cluster as an operator types them, and the ports that follow from each. */

import { BatonError } from '@baton/shared/base/errors'
import { type NewNode, PORT_OF } from '../../daemon/engines/cometbft/new-home.ts'
import type { NodeAddresses } from '../../operator/network/addresses.ts'
import { hostOption } from '../../operator/network/host-option.ts'
import { type Address, formatAddress, isLoopback, parseAddress } from '../../platform/sockets/address.ts'

/** For the peers of Baton, and for its API. The ports of a daemon on the same host follow. */
const BATON_PORTS = 2
const FIRST_PORT = 7100

/** The first port of a host, unless it is typed, and how many it needs. */
export const PORTS = {
  withDaemon: { first: FIRST_PORT, count: BATON_PORTS + PORT_OF.application + 1 },
  signer: { first: FIRST_PORT, count: BATON_PORTS },
  daemon: { first: FIRST_PORT + BATON_PORTS, count: PORT_OF.signer + 1 },
} as const

export interface Host extends Address {
  /** How many ports it needs. */
  readonly count: number
}

/** @param taken by another option @throws BatonError BAD_REQUEST */
export function hostsOf(
  option: string,
  typed: readonly string[],
  { first, count }: (typeof PORTS)[keyof typeof PORTS],
  taken: readonly Host[] = [],
): readonly Host[] {
  const refuse = (why: string) =>
    new BatonError('BAD_REQUEST', `${option} ${why}`, {
      remedy: `each needs ${count} ports, from ${first} on, or from that of HOST:PORT`,
    })
  const hosts = typed.map((text) => {
    const { host, port } = parseAddress(text) ?? { host: text, port: first }
    if (port < 1 || port + count > 65_536) throw refuse(`has the port ${port}`)
    return { host: hostOption(host), port, count }
  })
  for (const [at, { host, port }] of hosts.entries()) {
    const overlaps = (other: Host) =>
      other.host === host && other.port < port + count && port < other.port + other.count
    if ([...taken, ...hosts.slice(0, at)].some(overlaps)) throw refuse(`names the same ports of ${host} twice`)
  }
  return hosts
}

export function nodeAddressesOn({ host, port }: Address): NodeAddresses {
  const on = (name: string) => ({
    peer: formatAddress({ host: name, port }),
    api: formatAddress({ host: name, port: port + 1 }),
  })
  return { listen: on(listenHostOf(host)), advertise: on(host) }
}

/** The daemon that the node on this host starts. */
export function daemonBeside(name: string, { host, port }: Address): NewNode {
  return { name, peer: { host, port: port + BATON_PORTS }, listenHost: listenHostOf(host) }
}

export function daemonApart(name: string, { host, port }: Address): NewNode {
  return { name, peer: { host, port }, listenHost: listenHostOf(host), isApart: true }
}

/** The keys of `[engine]` by which a node reaches a daemon that runs apart. */
export function wayTo({ host, port }: Address) {
  const on = (after: number) => formatAddress({ host, port: port + after })
  return {
    signer: on(PORT_OF.signer),
    rpc: `http://${on(PORT_OF.rpc)}`,
    ...(!isLoopback(host) && { trustNetwork: true }),
  }
}

/** @throws BatonError BAD_REQUEST unless the operator vouches for the way to each daemon */
export function checkTrusted(daemons: readonly Address[], trustNetwork = false): void {
  const far = daemons.find(({ host }) => !isLoopback(host))
  if (far === undefined || trustNetwork) return
  throw new BatonError('BAD_REQUEST', `whoever answers at ${far.host} would get votes signed: nothing was written`, {
    remedy:
      'connect signers and daemons by a tunnel that authenticates the hosts, such as WireGuard. Name the addresses in that tunnel, and add --trust-network',
  })
}

function listenHostOf(host: string): string {
  return isLoopback(host) ? host : host.includes(':') ? '::' : '0.0.0.0'
}
