/** LM7: the nodes of a cluster tell each other whether their disks are full, so that the master is one that takes transactions. */

import type { NodeId } from '@baton/shared/base/ids'
import type { Node } from '../node.ts'
import type { DiskRoomWatch } from './disk-room.ts'

const TELL_MS = 1_000

/** Returns whether this node, or one of its cluster, is full. A node without a link has the same chain, so it counts as full whenever this node is. */
export function watchFullPeers(node: Node, disk: Pick<DiskRoomWatch, 'isFull'>): (node: NodeId) => boolean {
  const { config, links, send } = node
  const full = new Set<NodeId>()
  const ownCluster = () =>
    links()
      .open()
      .flatMap((peer) => (peer.cluster === config.cluster ? peer.node : []))
  let told = false
  node.onPeer('room', (from, { isFull }) => {
    if (isFull && ownCluster().includes(from)) full.add(from)
    else full.delete(from)
  })
  node.on('linkClosed', (peer) => void full.delete(peer))
  node.on('linkOpened', (peer) => {
    if (told && peer.cluster === config.cluster) send(peer.node, { t: 'room', isFull: true })
  })
  node.job({ everyMs: TELL_MS, firstMs: 0 }, () => {
    if (told === disk.isFull) return
    told = disk.isFull
    for (const peer of ownCluster()) send(peer, { t: 'room', isFull: told })
  })
  return (asked) => (links().isOpen(asked) ? full.has(asked) : disk.isFull)
}
