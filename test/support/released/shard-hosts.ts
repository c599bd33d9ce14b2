/** Links the data folders of a validator in memory, so that they can exchange the public values of their shards of Horcrux. */
import type { NodeId } from '@baton/shared/base/ids'
import type { ShardMessage } from '@baton/shared/formats/share-messages'
import { ShardExchange } from '../../../node-runtime/src/daemon/engines/shares/shard-exchange.ts'
import { openShare } from '../../../node-runtime/src/daemon/engines/shares/share-folder.ts'
import { sharePaths } from '../../../node-runtime/src/daemon/engines/shares/share-paths.ts'

export function shardHosts(nodes: readonly { readonly node: NodeId; readonly dataFolder: string }[]) {
  const names = nodes.map(({ node }) => node)
  const hosts = nodes.map(({ node, dataFolder }) => {
    const newestShare = () => sharePaths(dataFolder).map((path) => openShare(path, node, null))[0]
    const send = (to: NodeId, message: ShardMessage): void =>
      hosts[names.indexOf(to)]!.exchange.onMessage(node, message)
    const others = names.filter((name) => name !== node)
    const exchange = new ShardExchange({ self: node, others, dataFolder, passphraseFile: null, newestShare, send })
    return { node, dataFolder, newestShare, exchange }
  })
  return hosts
}
