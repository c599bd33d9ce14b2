/** Whom a command asks that looks at the whole network: the control plane, with a token for each cluster, and nodes. */

import { BatonError } from '@baton/shared/base/errors'
import { apiCredentials } from '../client/api-credentials.ts'
import { commandContext } from '../client/command-context.ts'
import { nodeUrls } from '../client/node-urls.ts'
import type { SourcesOptions } from '../operator/console/local/sources.ts'
import { refusePlainToken } from '../platform/http/plain-http.ts'
import { arbiterUrl, type HeldToken, namedAuthorityUrl, operatorTokens, requireTokens } from './operator-connection.ts'
import type { SourceOptions } from './options.ts'
import { tokenWarning } from './token-warning.ts'

interface GivenSources extends SourcesOptions {
  readonly tokens: readonly HeldToken[]
}

/** @param needsToken otherwise nodes alone will do @throws BatonError BAD_REQUEST, UNAUTHENTICATED */
export async function sourcesOptionsOf(options: SourceOptions, needsToken = false): Promise<GivenSources> {
  const all = (needsToken || options.authorityUrl !== undefined ? requireTokens : operatorTokens)(options.token)
  checkTokens(all)
  const named = all.map((held) => namedAuthorityUrl(options, held)).find((url) => url !== undefined)
  const tokens = all.filter((held) => namedAuthorityUrl(options, held) === named)
  const authorityUrl = tokens[0] === undefined ? null : await arbiterUrl(named, tokens[0])
  if (authorityUrl !== null) refusePlainToken(authorityUrl)
  // The control plane names the nodes. The default address might be a node of another network.
  const urls = authorityUrl === null ? nodeUrls(options.url) : namedUrls(options.url)
  return { authorityUrl, tokens, urls, credentials: apiCredentials() }
}

/** The nodes that an option, the variable or a chosen context names; none by default. */
export function namedUrls(url?: readonly string[]): readonly string[] {
  return url !== undefined || process.env.BATON_URL || !commandContext().isOfHost ? nodeUrls(url) : []
}

function checkTokens(tokens: readonly HeldToken[]): void {
  for (const [at, { operator }] of tokens.entries()) {
    const other = tokens
      .slice(0, at)
      .find(({ operator: { network, cluster } }) => network !== operator.network || cluster === operator.cluster)
    if (other !== undefined) {
      const both = `the tokens of ${other.operator.name} and ${operator.name}`
      throw new BatonError('BAD_REQUEST', `${both} are for the same cluster, or for different networks`, {
        remedy: 'give one token for each cluster of one network',
      })
    }
    warn(tokenWarning(operator, Date.now()))
  }
}

export function warn(warning: string | null): void {
  if (warning !== null) process.stderr.write(`warning: ${warning}\n`)
}
