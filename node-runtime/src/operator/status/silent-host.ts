import { probeAddress } from '../../daemon/links/transport/probe.ts'
import { readSeenPeers } from '../../daemon/status/seen-peers.ts'
import { formatAddress, isLoopback, parseAddress } from '../../platform/sockets/address.ts'
import { readGenesis } from '../../setup/config/genesis-file.ts'
import type { OwnNode } from '../../setup/config/own-node.ts'
import { masterAddresses } from './ask-control-plane.ts'
import { blockersOf, hasProcess } from './blockers.ts'
import type { Found, Surveyed } from './survey.ts'

export { nameLookups } from '../../platform/program/name-lookups.ts'
export { askControlPlane } from './ask-control-plane.ts'

const PROBE_MS = 500
const GUESSES_MAX = 16
const PORT_MAX = 65_535

/** The masters that the control plane knows. Without it, the peers of this host's nodes. */
export async function addressesElsewhere(own: readonly OwnNode[]): Promise<readonly string[]> {
  const [{ genesisFile, authorityUrl }] = own as [OwnNode]
  const genesis = readGenesis(genesisFile)
  const masters =
    genesis.ok && authorityUrl !== null ? await masterAddresses(authorityUrl, { genesis: genesis.value }) : []
  return masters.length > 0 ? masters : [...new Set([...own.flatMap(seenApis), ...own.flatMap(likelyApis)])]
}

/** Its own cluster comes first, because other members may close their APIs to this host. */
function seenApis({ dataFolder, cluster }: OwnNode): readonly string[] {
  return readSeenPeers(dataFolder)
    .sort((a, b) => Number(b.cluster === cluster) - Number(a.cluster === cluster))
    .flatMap(({ api }) => (parseAddress(api) === null ? [] : api))
    .slice(0, GUESSES_MAX)
}

/** A configuration has no API addresses of peers. Another host may use the same port. Nodes that share a host have the next port, as `network init` gives it. */
function likelyApis({ listens, peers }: OwnNode): readonly string[] {
  const [api, link] = listens.map(parseAddress)
  const hasNextPort = api!.port - 1 === link?.port
  const guesses = peers
    .flatMap(({ address }) => parseAddress(address) ?? [])
    .flatMap(({ host, port }) => [
      ...(isLoopback(host) ? [] : [formatAddress({ host, port: api!.port })]),
      ...(hasNextPort && port < PORT_MAX ? [formatAddress({ host, port: port + 1 })] : []),
    ])
  return [...new Set(guesses)].slice(0, GUESSES_MAX)
}

/** Adds what this host shows about its own silent nodes, and about their peers if no node answers. */
export async function withEvidenceOfHost({ asked, nodes }: Found, own: readonly OwnNode[]): Promise<Found> {
  for (const one of own) {
    const told = asked.find(({ url }) => url === one.url)
    if (told?.answer !== null) continue
    const runs = hasProcess(one)
    const blockers = runs ? [] : blockersOf(one, Date.now())
    // A node opens its API only after it has recovered, or has rolled forward from an archive.
    const starts = told.silence === 'refused' && runs
    const explained = (why: string) =>
      [why, ...blockers.map((found) => found.why), 'its log says more: journalctl -u baton'].join('; ')
    const { cluster, node, url } = one
    const known = nodes.find((other) => other.node === node && other.cluster === cluster)
    const silent = known ?? { cluster, node, url, site: null, answer: null, why: told.why, linked: null }
    const seen = {
      ...silent,
      why: explained(silent.why),
      silence: starts ? 'starts' : blockers.length > 0 ? 'refused' : told.silence,
      blockers,
    } as const
    asked = asked.map((other) => (other === told ? { ...told, why: explained(told.why) } : other))
    if (silent.answer === null) nodes = known === undefined ? [...nodes, seen] : nodes.with(nodes.indexOf(known), seen)
  }
  if (nodes.some(({ answer }) => answer !== null)) return { asked, nodes }
  return { asked, nodes: [...nodes, ...(await deadPeers(own, nodes))] }
}

/** The configured peers whose hosts refuse their port. Of a peer that accepts or is out of reach, nothing is known. */
async function deadPeers(own: readonly OwnNode[], known: readonly Surveyed[]): Promise<readonly Surveyed[]> {
  const peers = new Map(own.flatMap(({ peers }) => peers.map((peer) => [peer.node, peer] as const)))
  for (const { node } of known) peers.delete(node)
  const probed = [...peers.values()].map(async ({ cluster, node, address }): Promise<readonly Surveyed[]> => {
    if (node === '' || (await probeAddress(address, PROBE_MS)) !== 'refused') return []
    const why = `its host refuses connections to ${address}`
    return [{ cluster, node, url: null, site: null, answer: null, why, linked: null, silence: 'refused' }]
  })
  return (await Promise.all(probed)).flat()
}
