import type { StartingNode } from '@baton/shared/core/node/store'
import type { NodeIdentity } from '../../setup/identity/load-identity.ts'

/** ID2: a mastership belongs to the key that its credential names. A node with a new key must claim again, like any other node (RG2). */
export function underThisKey(stored: StartingNode, { keys, certificate }: NodeIdentity): StartingNode {
  const own = stored.masterships.find(({ cluster }) => cluster === certificate.cluster)
  return own?.node === certificate.node && own.key !== keys.publicKey ? { ...stored, required: null } : stored
}
