/** Whom a command asks that looks at the whole network: the control plane, with a token for each cluster, and nodes. */

import { BatonError } from '@baton/shared/base/errors'
import type { OperatorToken } from '@baton/shared/formats/statements/types'
import { apiCredentials } from '../client/api-credentials.ts'
import { nodeUrls } from '../client/node-urls.ts'
import type { SourcesOptions } from '../operator/console/local/sources.ts'
import { authorityUrlOf } from '../platform/http/authority-url.ts'
import { operatorTokenIn } from './operator-connection.ts'
import type { SourceOptions } from './options.ts'
import { plainHttpWarning } from './plain-http.ts'
import { tokenWarning } from './token-warning.ts'

interface GivenSources extends SourcesOptions {
  readonly tokens: readonly { readonly text: string; readonly operator: OperatorToken }[]
}

/** @throws BatonError BAD_REQUEST, UNAUTHENTICATED */
export function sourcesOptionsOf(options: SourceOptions): GivenSources {
  const { authorityUrl, tokens } = controlPlaneOf(options)
  // The control plane names the nodes. The default address might be a node of another network.
  const urls = authorityUrl !== null && options.url === undefined && !process.env.BATON_URL ? [] : nodeUrls(options.url)
  return { authorityUrl, tokens, urls, credentials: apiCredentials() }
}

export function tokenFilesOf({ token }: SourceOptions): readonly string[] {
  return token ?? [process.env.BATON_OPERATOR_TOKEN_FILE ?? '']
}

function controlPlaneOf(options: SourceOptions): Pick<GivenSources, 'authorityUrl' | 'tokens'> {
  const files = tokenFilesOf(options)
  if (files[0] === '' && options.authorityUrl === undefined) return { authorityUrl: null, tokens: [] }
  const authorityUrl = authorityUrlOf(options.authorityUrl ?? process.env.BATON_AUTHORITY_URL ?? '')
  const tokens = files.map(operatorTokenIn)
  warn(plainHttpWarning(authorityUrl))
  tokens.forEach(({ operator }, index) => {
    const other = tokens.findIndex(
      ({ operator: { network, cluster } }) => network !== operator.network || cluster === operator.cluster,
    )
    if (other < index) {
      throw new BatonError(
        'BAD_REQUEST',
        `${files[other]} and ${files[index]} are for the same cluster, or for different networks`,
        {
          remedy: 'give one token for each cluster of one network',
        },
      )
    }
    warn(tokenWarning(operator, Date.now()))
  })
  return { authorityUrl, tokens }
}

export function warn(warning: string | null): void {
  if (warning !== null) process.stderr.write(`warning: ${warning}\n`)
}
