/** Relations between values. Each message names both sides, so that a reader sees which one to change. */
import { formatAddress, isWildcard, parseAddress } from '../../platform/sockets/address.ts'
import type { KnownMembers } from './known-members.ts'
import type { Problem } from './problems.ts'
import { APPLICATION_FILE, type PartialConfig } from './schema.ts'
import { checkTiming } from './timing.ts'

/** `members` is null when genesis could not be read: relations with them are then not checked. */
export function checkRelations(config: PartialConfig, members: KnownMembers | null): Problem[] {
  return [
    ...checkTiming(config, members),
    ...checkReplication(config, members),
    ...checkAddresses(config),
    ...checkPeers(config, members),
    ...checkMembership(config, members),
  ]
}

/** Checks durability and the number of standbys against each other, the genesis policy and the number of nodes. */
function checkReplication(config: PartialConfig, members: KnownMembers | null): Problem[] {
  const problems: Problem[] = []
  const policy = members?.clusters.find(({ cluster }) => cluster === config.cluster)?.policy
  const written = config.replication ?? {}
  const durability = written.durability ?? policy?.durability
  const syncReplicas = written.syncReplicas ?? policy?.syncReplicas
  const path = ['replication', written.syncReplicas === undefined ? 'durability' : 'syncReplicas']
  if (durability === 'required' && syncReplicas === 0) {
    problems.push({
      path,
      message: 'syncReplicas = 0 contradicts durability = "required": it needs at least 1 standby',
    })
  }
  if (policy !== undefined && written.durability !== undefined && written.durability !== policy.durability) {
    problems.push({
      path: ['replication', 'durability'],
      message: `durability = "${written.durability}" must equal the genesis policy of cluster ${config.cluster}, durability = "${policy.durability}"`,
    })
  }
  if (written.syncReplicas !== undefined && config.peers !== undefined) {
    const others = config.peers.filter((peer) => peer.cluster === config.cluster && peer.node !== config.node).length
    if (written.syncReplicas > others) {
      problems.push({
        path: ['replication', 'syncReplicas'],
        message: `syncReplicas = ${written.syncReplicas} must be at most the number of other nodes of cluster ${config.cluster} in [[peers]] (${others})`,
      })
    }
  }
  return problems
}

/** Listening and advertised addresses, and those of relays. */
function checkAddresses(config: PartialConfig): Problem[] {
  const problems: Problem[] = []
  const { peer, api } = config.listen ?? {}
  const peerAddress = peer === undefined ? null : parseAddress(peer)
  const apiAddress = api === undefined ? null : parseAddress(api)
  if (peerAddress !== null && apiAddress !== null && peerAddress.port === apiAddress.port) {
    const overlap = peerAddress.host === apiAddress.host || isWildcard(peerAddress.host) || isWildcard(apiAddress.host)
    if (overlap) {
      problems.push({
        path: ['listen', 'api'],
        message: `listen.api = "${api}" must not use the port of listen.peer = "${peer}"`,
      })
    }
  }
  for (const key of ['peer', 'api'] as const) {
    const address = key === 'peer' ? peerAddress : apiAddress
    if (address !== null && isWildcard(address.host) && config.advertise?.[key] === undefined) {
      problems.push({
        path: ['listen', key],
        message: `listen.${key} = "${formatAddress(address)}" listens on every interface: set advertise.${key} to the address that other hosts use`,
      })
    }
    const advertised = config.advertise?.[key]
    const advertisedAddress = advertised === undefined ? null : parseAddress(advertised)
    if (advertisedAddress !== null && isWildcard(advertisedAddress.host)) {
      problems.push({
        path: ['advertise', key],
        message: `advertise.${key} = "${advertised}" must be an address that other hosts can reach, not a wildcard`,
      })
    }
  }
  for (const relay of config.links?.relays ?? []) {
    if (!isWildcard(parseAddress(relay ?? '')?.host ?? '')) continue
    const message = `links.relays has "${relay}", but needs the address that this host reaches, not a wildcard`
    problems.push({ path: ['links', 'relays'], message })
  }
  return problems
}

/** Checks that no peer and no address is listed twice, and that the cluster of every peer exists. */
function checkPeers(config: PartialConfig, members: KnownMembers | null): Problem[] {
  const problems: Problem[] = []
  const firstNode = new Map<string, number>()
  const firstAddress = new Map<string, number>()
  const own = config.advertise?.peer ?? config.listen?.peer
  // An item that is no table has been removed.
  for (const [at, peer = {}] of (config.peers ?? []).entries()) {
    if (peer.node !== undefined) {
      const first = firstNode.get(peer.node)
      if (first !== undefined) {
        problems.push({
          path: ['peers', at, 'node'],
          message: `peers[${at}] and peers[${first}] are both node ${peer.node}`,
        })
      } else firstNode.set(peer.node, at)
    }
    if (peer.address !== undefined) {
      const first = firstAddress.get(peer.address)
      if (first !== undefined) {
        problems.push({
          path: ['peers', at, 'address'],
          message: `peers[${at}] and peers[${first}] have the same address "${peer.address}"`,
        })
      } else firstAddress.set(peer.address, at)
      if (peer.address === own && peer.node !== undefined && config.node !== undefined && peer.node !== config.node) {
        problems.push({
          path: ['peers', at, 'address'],
          message: `peers[${at}].address = "${peer.address}" of node ${peer.node} is the address of this node, ${config.node}`,
        })
      }
    }
    if (peer.node !== undefined && peer.node === config.node && peer.cluster !== config.cluster) {
      problems.push({
        path: ['peers', at, 'cluster'],
        message: `peers[${at}] says that node ${peer.node} is in cluster ${peer.cluster}, but cluster = "${config.cluster}"`,
      })
    }
    if (members !== null && isUnknown(members, peer.cluster)) {
      problems.push({
        path: ['peers', at, 'cluster'],
        message: `peers[${at}].cluster = "${peer.cluster}" ${notAMember(members)}`,
      })
    }
  }
  return problems
}

/** Checks the configuration against the members: cluster, arbiter nodes, application, and a peer in every other cluster of genesis. */
function checkMembership(config: PartialConfig, members: KnownMembers | null): Problem[] {
  if (members === null) return []
  const problems: Problem[] = []
  if (isUnknown(members, config.cluster)) {
    problems.push({ path: ['cluster'], message: `cluster = "${config.cluster}" ${notAMember(members)}` })
  }
  const own = members.clusters.find(({ cluster }) => cluster === config.cluster)
  if (own?.arbiter !== undefined && !own.arbiter.members.some(({ node }) => node === config.node)) {
    const names = own.arbiter.members.map(({ node }) => node).join(', ')
    problems.push({
      path: ['node'],
      message: `node = "${config.node}" is not an arbiter node of ${own.cluster}, which has ${names} (MJ1)`,
    })
  }
  // Only a network that began as a single cluster with its own arbiter runs without a control plane.
  const [first, second] = members.founders
  if (config.authority === undefined && (second !== undefined || (own ?? first)?.arbiter === undefined)) {
    problems.push({
      path: ['authority'],
      message: 'authority is missing: must be a table',
    })
  }
  // The name of an application module is known only once it is loaded.
  const named = config.application !== undefined && !APPLICATION_FILE.test(config.application)
  if (named && config.application !== members.application) {
    problems.push({
      path: ['application'],
      message: `application = "${config.application}" must equal application = "${members.application}" in genesis: every cluster must run the same application`,
    })
  }
  // Nodes of later members announce their addresses (MB40).
  const listed = new Set([config.cluster, ...(config.peers ?? []).map(({ cluster }) => cluster)])
  const absent = members.founders.filter(({ cluster, standing }) => standing !== 'former' && !listed.has(cluster))
  if (own !== undefined && members.isComplete && absent.length > 0) {
    problems.push({
      path: ['peers'],
      message: `[[peers]] names no node of ${listNames(absent)}, but genesis has the clusters ${listNames(members.founders)}`,
    })
  }
  return problems
}

export function isUnknown({ clusters, isComplete }: KnownMembers, name: string | undefined): boolean {
  return isComplete && name !== undefined && !clusters.some(({ cluster }) => cluster === name)
}

function notAMember({ clusters, founders }: KnownMembers): string {
  const later = clusters.slice(founders.length)
  const admitted = later.length === 0 ? '' : `, nor among those admitted since, ${listNames(later)}`
  return `is not in genesis, whose clusters are ${listNames(founders)}${admitted}`
}

function listNames(clusters: KnownMembers['clusters']): string {
  return clusters.map(({ cluster }) => cluster).join(', ')
}
