/** DG2: the key and the API address of each peer at its last link. They outlast this process, so `baton status` finds the peers of a dead node. */
import { readFileSync } from 'node:fs'
import { rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import * as id from '@baton/shared/base/id-schemas'
import type { NodeId } from '@baton/shared/base/ids'
import * as z from 'zod'
import { jsonIn } from '../../platform/text/json-in.ts'
import type { AddressBook } from '../membership/address-book.ts'
import type { Node } from '../node.ts'

const FILE = 'seen-peers.json'
const STORE_MS = 2_000
const peerSchema = z.object({ cluster: id.clusterId, node: id.nodeId, key: id.publicKey, api: z.string() })
export type SeenPeers = ReadonlyMap<NodeId, z.infer<typeof peerSchema>>

/** Empty if the file is missing or damaged. */
export function readSeenPeers(dataFolder: string) {
  try {
    return z.array(peerSchema).parse(jsonIn(readFileSync(join(dataFolder, FILE), 'utf8')))
  } catch {
    return []
  }
}

export function keepSeenPeers(
  { config, links, job }: Node,
  book: Pick<AddressBook, 'peers'>,
  apis: ReadonlyMap<NodeId, string>,
): SeenPeers {
  const seen = new Map(readSeenPeers(config.dataFolder).map((peer) => [peer.node, peer]))
  let hasNews = false
  job({ everyMs: STORE_MS }, async () => {
    for (const { cluster, node, certificate } of links().open()) {
      const [api, known] = [apis.get(node), seen.get(node)]
      if (api === undefined || (known?.api === api && known.key === certificate.key) || !book.peers().has(node))
        continue
      seen.set(node, { cluster, node, key: certificate.key, api })
      hasNews = true
    }
    if (!hasNews) return
    const named = book.peers()
    for (const node of seen.keys()) if (!named.has(node)) seen.delete(node)
    try {
      // EL11: a slow disk must not hold up heartbeats. The next links replace a file that a power cut has lost.
      const file = join(config.dataFolder, FILE)
      await writeFile(`${file}.new`, `${JSON.stringify([...seen.values()])}\n`, { mode: 0o644 })
      await rename(`${file}.new`, file)
      hasNews = false
    } catch {
      // A full disk has its own alert.
    }
  })
  return seen
}
