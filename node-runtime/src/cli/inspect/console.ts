/** `baton console`: serves the console on loopback until Ctrl-C. */

import { BatonError } from '@baton/shared/base/errors'
import { commandContext } from '../../client/command-context.ts'
import { startLocalConsole } from '../../operator/console/local/server.ts'
import { Sources, type SourcesOptions } from '../../operator/console/local/sources.ts'
import { print } from '../../platform/program/command-io.ts'
import { loadGenesis } from '../genesis-option.ts'
import { sourcesOptionsOf, warn } from '../source-options.ts'
import { aborted, stopSignal } from '../stop-signal.ts'
import type { Options } from './commands.ts'

/** @throws BatonError BAD_REQUEST, UNAUTHENTICATED, UNREACHABLE, GENESIS_INVALID, PORT_TAKEN */
export async function runConsole(options: Options['console']): Promise<void> {
  const { port = 0 } = options
  if (port > 65_535) throw new BatonError('BAD_REQUEST', `--port ${port} is above 65535`)
  const { isOfHost, genesisFile } = commandContext()
  const file = options.genesis ?? (isOfHost || options.url !== undefined ? undefined : genesisFile)
  const genesis = file === undefined ? null : loadGenesis(file)
  const given = await sourcesOptionsOf(options)
  const { tokens } = given
  const sources = new Sources(given)
  try {
    await Promise.all(tokens.map((token) => checkToken(sources, token)))
    const { network, controlPlaneError } = await sources.look()
    if (genesis !== null && genesis.network !== network) {
      throw new BatonError('GENESIS_INVALID', `${file} is the genesis of ${genesis.network}, not of ${network}`, {
        why: 'the file belongs to another network',
      })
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
        ? "For events and operations, name an operator's context in BATON_CONTEXT. Ctrl-C ends it."
        : 'Whoever has this address can use your tokens until Ctrl-C ends the console.',
    )
    await aborted(stop)
    await server.stop()
  } finally {
    await sources.close()
  }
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
