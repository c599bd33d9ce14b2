/** The state of a node when its process starts, read from its disk. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { genesisChain } from '@baton/shared/core/chain/chain'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import { openNode } from '@baton/shared/core/node/open'
import { withPolicies } from '@baton/shared/core/node/policies'
import type { NodeState } from '@baton/shared/core/node/state'
import type { MemoryStore } from '../memory-store.ts'
import type { Host } from './host.ts'
import { coreConfigOf, originOf } from './network.ts'
import type { World } from './world.ts'

/** @throws BatonError STORAGE_DAMAGED */
export function openHost(
  world: Pick<World, 'genesis' | 'application' | 'clusters' | 'authorities' | 'nodesOf'>,
  host: Host,
  store: MemoryStore,
): NodeState {
  const { genesis, application, clusters } = world
  const origin = originOf(genesis, application)
  const chain = store.tip() === 0 ? genesisChain(sha256, origin) : loadChain(sha256, origin, store)
  const configured = coreConfigOf({ ...genesis, clusters }, host)
  const config = withPolicies(configured, {
    ...configured,
    policies: new Map([...configured.policies, ...host.policies]),
  })
  const isOwnArbiter = world.authorities.get(host.cluster)?.arbiter === 'majority'
  const arbiterNodes = isOwnArbiter ? world.nodesOf(host.cluster).map(({ node }) => node) : []
  return openNode({ ...config, arbiterNodes }, store.load(), chain, sha256, host.clock.now())
}
