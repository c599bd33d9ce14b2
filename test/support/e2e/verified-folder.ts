import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import type { E2eNetwork } from './network.ts'

/** What `baton verify` finds in the folder of a node, which may run. */
export function verifiedFolder(network: E2eNetwork, node: string) {
  const { genesis } = network.files
  return verifyFolder(network.node(node).files.dataFolder, { genesis, progress: () => undefined })
}
