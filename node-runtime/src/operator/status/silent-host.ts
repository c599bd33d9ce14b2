/** What `baton status` needs only when a node of its own host is silent. It is many times the rest of that command, so it is a bundle of its own. */
import { BatonClient } from '../../client/baton-client.ts'
import { readGenesis } from '../../setup/config/genesis-file.ts'
import type { OwnNode } from './own-node.ts'

export { nameLookups } from '../../platform/program/name-lookups.ts'
export { blockersOf, hasProcess } from './blockers.ts'

const SEARCH_MS = 2_000

/** The masters that the control plane knows, for a host whose own nodes are all silent. Empty when it does not answer either. */
export async function mastersElsewhere(own: readonly OwnNode[]): Promise<readonly string[]> {
  const [first] = own
  const genesis = first === undefined ? null : readGenesis(first.genesisFile)
  if (first === undefined || first.authorityUrl === null || genesis?.ok !== true) return []
  const client = new BatonClient({
    urls: [],
    route: 'masters',
    genesis: genesis.value,
    authorityUrl: first.authorityUrl,
    attemptMs: SEARCH_MS,
  })
  try {
    return (await client.masters()).flatMap(({ url }) => url ?? [])
  } finally {
    await client.close()
  }
}
