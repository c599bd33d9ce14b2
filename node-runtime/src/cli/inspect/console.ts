/** `baton console`: serves the console on loopback until Ctrl-C. */
import { BatonError } from '@baton/shared/errors'
import { startLocalConsole } from '../../console/local/server.ts'
import { Sources, type SourcesOptions } from '../../console/local/sources.ts'
import { authorityUrlOf } from '../../http/authority-url.ts'
import { print } from '../../program/command-io.ts'
import { apiCredentials } from '../api-credentials.ts'
import { nodeUrls } from '../node-urls.ts'
import { operatorTokenIn } from '../operator-connection.ts'
import { genesisOf } from '../owner/genesis-option.ts'
import { plainHttpWarning } from '../plain-http.ts'
import { aborted, stopSignal } from '../stop-signal.ts'
import { tokenWarning } from '../token-warning.ts'

export interface ConsoleOptions {
  readonly authorityUrl?: string
  readonly token?: readonly string[]
  readonly url?: readonly string[]
  readonly genesis?: string
  readonly port?: number
}

/** @throws BatonError BAD_REQUEST, UNAUTHENTICATED, UNREACHABLE, GENESIS_INVALID, PORT_TAKEN */
export async function runConsole(options: ConsoleOptions): Promise<void> {
  const { port = 0 } = options
  if (port > 65_535) throw new BatonError('BAD_REQUEST', `--port ${port} is above 65535`)
  const genesis = options.genesis === undefined ? null : genesisOf(options.genesis)
  const { authorityUrl, tokens } = controlPlaneOf(options)
  // The control plane names the nodes. The default address might be a node of another network.
  const urls = authorityUrl !== null && options.url === undefined && !process.env.BATON_URL ? [] : nodeUrls(options.url)
  const sources = new Sources({ authorityUrl, tokens, urls, credentials: apiCredentials() })
  try {
    await Promise.all(tokens.map((token) => checkToken(sources, token)))
    const { network, controlPlaneError } = await sources.look()
    if (genesis !== null && genesis.network !== network) {
      throw new BatonError(
        'GENESIS_INVALID',
        `${options.genesis} is the genesis of ${genesis.network}, not of ${network}`,
      )
    }
    warn(controlPlaneError)
    const server = await startLocalConsole({
      port,
      sources,
      genesis,
      report: (error, request) => warn(`${request} failed: ${error}`),
    })
    const stop = stopSignal()
    print(`console of ${network}: ${server.url}`)
    print(
      tokens.length === 0
        ? 'For events and operations, give --authority-url and --token. Ctrl-C ends it.'
        : 'Whoever has this address can use your tokens until Ctrl-C ends the console.',
    )
    await aborted(stop)
    await server.stop()
  } finally {
    await sources.close()
  }
}

function controlPlaneOf(options: ConsoleOptions): Pick<SourcesOptions, 'authorityUrl' | 'tokens'> {
  const files = options.token ?? [process.env.BATON_OPERATOR_TOKEN_FILE ?? '']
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

/** A control plane that does not answer is no reason to end: that is when the console is needed. */
async function checkToken(
  sources: Sources,
  { operator: { network, cluster } }: SourcesOptions['tokens'][number],
): Promise<void> {
  try {
    await sources.ask(cluster, `/v1/networks/${network}/clusters/${cluster}/explain`)
  } catch (error) {
    if (!(error instanceof BatonError) || error.code !== 'UNREACHABLE') throw error
  }
}

function warn(warning: string | null): void {
  if (warning !== null) process.stderr.write(`warning: ${warning}\n`)
}
