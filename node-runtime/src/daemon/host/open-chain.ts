/** The chain that this node has stored or, without one, the state that genesis describes. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Application } from '@baton/shared/core/chain/application'
import { genesisChain } from '@baton/shared/core/chain/chain'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { SqliteStore } from '../store/sqlite-store.ts'
import { bindNode } from './folder-owner.ts'
import { rulesEnd } from './known-rules.ts'

/** @throws BatonError when the store belongs to another node or network, cannot be read, or needs a newer program */
export function openChain(config: NodeConfig, application: Application, store: SqliteStore) {
  const { genesis } = config
  const origin = { members: membersOfGenesis(sha256, genesis), application, rules: genesis.rules }
  bindNode(store, config)
  const genesisState = genesisChain(sha256, origin)
  const chain = store.tip() === 0 ? genesisState : loadChain(sha256, origin, store)
  const end = rulesEnd(chain)
  if (end !== null) throw end
  return { origin, genesisState, chain }
}
