import { DEFAULT_URL, nodeUrls } from '../../client/node-urls.ts'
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
