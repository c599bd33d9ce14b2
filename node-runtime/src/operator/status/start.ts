import { resolve } from 'node:path'
import { commandContext } from '../../client/command-context.ts'
import { DEFAULT_URL, nodeUrls } from '../../client/node-urls.ts'
import { type OwnNode, ownNodes } from '../../setup/config/own-node.ts'

export interface Start {
  readonly urls: readonly string[]
  /** The operator has named these addresses, so a silent one is an error. */
  readonly named: boolean
  /** The nodes of this host, if their configuration was used. */
  readonly own: readonly OwnNode[]
}

/** @param prefersHost the node of this folder, and then those of this host, come before a context that the user has chosen */
export function startOf(
  url: readonly string[] | undefined,
  environment: NodeJS.ProcessEnv = process.env,
  places?: readonly string[],
  prefersHost = false,
): Start {
  if ((url !== undefined && url.length > 0) || (environment.BATON_URL ?? '') !== '') {
    return { urls: nodeUrls(url, environment), named: true, own: [] }
  }
  const own = ownNodes(places)
  const { isOfHost, urls } = commandContext(environment, own)
  if (!isOfHost && urls.length > 0 && !(prefersHost && own.length > 0)) return { urls, named: false, own: [] }
  const here = own.filter(({ file }) => prefersHost && file === resolve('baton.toml'))
  const meant = here.length > 0 ? here : own
  return { urls: own.length === 0 ? [DEFAULT_URL] : meant.map((node) => node.url), named: false, own: meant }
}
