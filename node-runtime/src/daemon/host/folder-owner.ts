/**
 * A data folder belongs to one node. Its databases hold what that node has promised and voted. Another node that started with them would take over
 * these tokens and this log, and its cluster would end with a frozen registry or with two different votes. So each database is bound to genesis,
 * cluster and node when it is created. A database of an earlier version is bound when it is first opened, unless its content shows that it belongs
 * elsewhere.
 */
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import { type ClusterId, type Height, sameToken } from '@baton/shared/base/ids'
import { decodeStoredBlock } from '@baton/shared/core/chain/codec/block'
import type { NodeStore } from '@baton/shared/core/node/store'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { Mastership } from '@baton/shared/formats/statements/types'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { FolderOwner, OwnedDatabase } from '../store/owner-table.ts'
import { SEAT_FILE, type SeatStore } from '../store/seat-store.ts'

type Names = Pick<NodeConfig, 'genesis' | 'cluster' | 'node' | 'dataFolder' | 'genesisFile'>

const FIRST = 1 as Height

/** @throws BatonError DATA_FOLDER_FOREIGN, GENESIS_INVALID */
export function bindNode(store: NodeStore & OwnedDatabase, config: Names): void {
  const { dataFolder } = config
  const remedy = `give ${config.node} its own data folder or, if that is lost, an empty one: it copies the chain from its peers. Never copy a data folder from one node to another`
  bind(store, config, dataFolder, remedy, (self) => ({
    ...self,
    cluster: clusterOfLog(store, self.cluster),
    genesis: firstPredecessor(store) ?? self.genesis,
  }))
}

/** The votes of an arbiter node (MJ1). @throws BatonError DATA_FOLDER_FOREIGN, GENESIS_INVALID */
export function bindSeat(store: SeatStore & OwnedDatabase, config: Names): void {
  const file = join(config.dataFolder, SEAT_FILE)
  const remedy = `put the ${SEAT_FILE} of ${config.node} back or, if that is lost, move this one away (with its -wal and -shm): the node votes again once all other arbiter nodes have sent it their state`
  bind(store, config, file, remedy, (self) => {
    const registry = store.load().accepted?.value.registry
    return registry === undefined ? self : { ...self, network: registry.network, cluster: registry.cluster }
  })
}

function bind(
  database: OwnedDatabase,
  config: Names,
  place: string,
  remedy: string,
  ownerByContent: (self: FolderOwner) => FolderOwner,
): void {
  const { genesis, cluster, node, genesisFile, dataFolder } = config
  const self: FolderOwner = { network: genesis.network, genesis: genesisHash(sha256, genesis), cluster, node }
  const bound = database.owner()
  const owner = bound ?? ownerByContent(self)
  if (owner.network !== self.network || owner.cluster !== cluster || owner.node !== node) {
    const whose = bound === null ? `cluster ${owner.cluster}` : `${owner.node} of cluster ${owner.cluster}`
    const what = `${place} belongs to ${whose} in network ${owner.network}, but this is ${node} of cluster ${cluster} in network ${self.network}`
    throw new BatonError('DATA_FOLDER_FOREIGN', what, {
      why: 'with the votes of another node, this node could contradict its own cluster',
      remedy,
      details: { place, owner, self },
    })
  }
  if (owner.genesis !== self.genesis) {
    throw new BatonError('GENESIS_INVALID', `the chain in ${dataFolder} did not begin with ${genesisFile}`, {
      why: 'the data folder and the genesis file belong to different networks',
      remedy: `copy the network's genesis.json to ${genesisFile} again, or give this node its own data folder`,
      details: { genesisFile, dataFolder },
    })
  }
  if (bound === null) database.bind(self)
}

/**
 * The cluster that this log belongs to. It is the configured one, unless the known mastership of that cluster contradicts the log; then it is the
 * cluster of the master that the log follows. The name of the master alone decides nothing, because two clusters may have nodes of the same name.
 */
function clusterOfLog(store: NodeStore, cluster: ClusterId): ClusterId {
  const { own, masterships } = store.load()
  const isFollowed = (known: Mastership) => known.node === own?.node && sameToken(known, own.token)
  const configured = masterships.find((known) => known.cluster === cluster)
  if (configured === undefined || isFollowed(configured)) return cluster
  return masterships.find(isFollowed)?.cluster ?? cluster
}

/**
 * Hash of the genesis document that the stored chain began with. Null when there is no first block, or it cannot be read; `loadChain` then reports
 * the damage.
 */
export function firstPredecessor(store: Pick<NodeStore, 'block'>): FolderOwner['genesis'] | null {
  const stored = store.block(FIRST)
  const first = stored === null ? null : decodeStoredBlock(sha256, stored.bytes)
  return first?.ok === true && first.value.hash === stored?.hash ? first.value.header.previous : null
}
