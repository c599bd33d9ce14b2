/** The console of the demo: with an operator token for every cluster, and buttons for the faults. */

import { type LocalConsole, startLocalConsole } from '../../../operator/console/local/server.ts'
import { Sources } from '../../../operator/console/local/sources.ts'
import type { DemoFault } from '../../../operator/console/protocol.ts'
import { print } from '../../../platform/program/command-io.ts'
import { signOperatorToken } from '../../../setup/identity/operator-token.ts'
import type { DemoNetwork } from '../../local-network/network.ts'
import type { Commands } from './commands.ts'

const TOKEN_MS = 30 * 24 * 3_600_000

/** @param commands null in a scripted run, which the console only shows: a switch by hand would count as an error */
export async function startDemoConsole(network: DemoNetwork, commands: Commands | null): Promise<LocalConsole> {
  const { genesis, nodes } = network.files
  const issuedAt = Date.now()
  const tokens = await Promise.all(
    genesis.clusters.map(async ({ cluster }) => {
      const asked = {
        cluster,
        name: 'demo',
        role: commands === null ? 'viewer' : 'operator',
        issuedAt,
        expiresAt: issuedAt + TOKEN_MS,
      } as const
      const { token } = await signOperatorToken(genesis, asked, await network.owner(cluster))
      return { text: token, operator: { ...asked, network: genesis.network } }
    }),
  )
  const urls = nodes.map(({ apiAddress }) => apiAddress)
  return startLocalConsole({
    port: 0,
    sources: new Sources({ authorityUrl: network.authorityUrl, tokens, urls, credentials: {} }),
    genesis,
    ...(commands && { steer: steering(network, commands) }),
    report: (error, request) => print(`console: ${request} failed: ${error}`),
  })
}

function steering(network: DemoNetwork, commands: Commands) {
  const faults: Record<DemoFault, (cluster: string) => Promise<unknown>> = {
    'kill-master': (cluster) => commands.killMaster(cluster),
    'freeze-master': (cluster) => commands.freezeMaster(cluster),
    'kill-site': (cluster) => commands.killSite(cluster),
    'stop-control-plane': () => network.stopAuthority(),
    heal: () => commands.heal(),
  }
  return (fault: DemoFault, cluster: string) => faults[fault](cluster)
}
