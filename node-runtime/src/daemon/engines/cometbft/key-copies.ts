/** Where the key of a validator still lies when it has left its cluster. */

import { existsSync } from 'node:fs'
import { parseAddress } from '../../../platform/sockets/address.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { sharePaths } from '../shares/share-paths.ts'
import type { Home } from './home.ts'
import type { CometbftConfig } from './kind.ts'
import { storedNodes } from './last-signed.ts'
import { ADOPTED_SUFFIX } from './own-signer.ts'

export interface KeyCopy {
  readonly host: string
  /** A path on this host. On other hosts, what says where it is. */
  readonly file: string
}

/** Every node that has run has the key, or a share of it. @throws BatonError DATA_FOLDER_IN_USE */
export function keyCopies(config: NodeConfig & { readonly engine: CometbftConfig }, home: Home): readonly KeyCopy[] {
  const { node: self, cluster, peers, dataFolder, engine } = config
  const own = peers.filter((peer) => peer.cluster === cluster)
  const others = [...new Set([...own.map(({ node }) => node), ...storedNodes(dataFolder)])].filter(
    (node) => node !== self,
  )
  const hostOf = (name: string) => parseAddress(own.find(({ node }) => node === name)?.address ?? '')?.host
  const shares = sharePaths(dataFolder)
  return [
    ...[engine.keyFile, home.keyFile + ADOPTED_SUFFIX, ...shares]
      .filter(existsSync)
      .map((file) => ({ host: 'this host', file })),
    ...others.map((node) => ({
      host: hostOf(node) ?? `the host of ${node}`,
      file:
        shares.length > 0 ? `the folder shares in the data of ${node}` : `the file that engine.key of ${node} names`,
    })),
    {
      host: 'where you ran adopt',
      file: `priv_validator_key.json${ADOPTED_SUFFIX} in the old folder, unless you have moved it`,
    },
    { host: 'where you ran init', file: 'nodes/n1/validator.key.json, unless you have deleted it' },
  ]
}
