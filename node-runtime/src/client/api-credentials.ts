/** What the commands show to the API of a node, and how they check its certificate: the context, and files that environment variables name. */

import type { TLSSocket } from 'node:tls'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../platform/files/file-error.ts'
import type { ServerTrust } from '../platform/http/http-exchange.ts'
import { readText } from '../platform/text/read-text.ts'
import type { ApiCredentials } from './api-token.ts'
import type { BatonClientOptions } from './baton-client.ts'
import { commandContext } from './command-context.ts'
import { provenCluster } from './node-identity.ts'

/** @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID */
export function apiCredentials(
  environment: NodeJS.ProcessEnv = process.env,
): Pick<BatonClientOptions, 'token' | 'tls' | 'clusters'> {
  const { ca, access: clusters, urls, isOfHost } = commandContext(environment)
  const read = <Key extends string>(key: Key, variable: string): { readonly [One in Key]?: string } => {
    const file = environment[variable] ?? ''
    return file === '' ? {} : ({ [key]: textOf(file, variable) } as { readonly [One in Key]: string })
  }
  const tls = {
    ...(ca !== undefined && { ca }),
    ...read('ca', 'BATON_API_CA'),
    ...read('certificate', 'BATON_API_CERTIFICATE'),
    ...read('key', 'BATON_API_KEY'),
  }
  const hasTls = Object.keys(tls).length > 0 || (urls[0]?.startsWith('https:') ?? !isOfHost)
  return { ...read('token', 'BATON_API_TOKEN_FILE'), ...(hasTls && { tls }), ...(clusters.length > 0 && { clusters }) }
}

/** Whom to trust at the address of an arbiter. It may be a node (MJ1), but no node may answer for the control plane of the context, or for another cluster. */
export function arbiterTrust(url: string, { tls, clusters: all = [] }: ApiCredentials, cluster?: string): ServerTrust {
  const clusters = all.filter((one) => one.cluster === (cluster ?? one.cluster))
  const isControlPlane = url === commandContext().authorityUrl
  const isKnown = async (socket: TLSSocket) => (await provenCluster(socket, clusters)) !== null
  const isNode = clusters.some(({ urls }) => urls.some((one) => [one, `https://${one}`].includes(url)))
  return { ca: tls?.ca, isNode, isKnown: isControlPlane || clusters.length === 0 ? undefined : isKnown }
}

function textOf(file: string, variable: string): string {
  try {
    return readText(file).trim()
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `${variable}=${file} cannot be read: ${reasonOf(error)}`, {
      cause: error,
    })
  }
}
