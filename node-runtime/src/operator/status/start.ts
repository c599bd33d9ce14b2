/** Where `baton status` begins to look for the nodes of a network. */
import { BatonClient } from '../../client/baton-client.ts'
import { DEFAULT_URL, nodeUrls } from '../../client/node-urls.ts'
import { readGenesis } from '../../setup/config/genesis-file.ts'
import { type OwnNode, ownNodes } from './own-node.ts'

export interface Start {
  readonly urls: readonly string[]
  /** The operator has named these addresses, so a silent one is an error. */
  readonly named: boolean
  /** The nodes of this host, if their configuration was used. */
  readonly own: readonly OwnNode[]
}

export function startOf(
  url: readonly string[] | undefined,
  environment: NodeJS.ProcessEnv = process.env,
  places?: readonly string[],
): Start {
  if ((url !== undefined && url.length > 0) || (environment.BATON_URL ?? '') !== '') {
    return { urls: nodeUrls(url, environment), named: true, own: [] }
  }
  const own = ownNodes(places)
  return { urls: own.length === 0 ? [DEFAULT_URL] : own.map((node) => node.url), named: false, own }
}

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
