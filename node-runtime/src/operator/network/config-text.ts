/** The TOML configuration of one node, with comments for its operator. */

import { isLoopback, parseAddress } from '../../platform/sockets/address.ts'
import type { EngineTable } from '../../setup/config/engine-table.ts'
import type { ConsensusConfig } from '../../setup/config/timing.ts'
import type { LinksConfig, LogLevel } from '../../setup/config/types.ts'
import type { NodeAddresses } from './addresses.ts'

/** All but `engine` and `history` are for tests and the demo. */
export interface NodeSettings {
  readonly engine?: EngineTable
  readonly history?: { readonly keep?: string; readonly keepSize?: string; readonly lastCopy?: 'warn' | 'drop' }
  readonly isApiClosed?: boolean
  readonly logLevel?: LogLevel
  readonly voteJournal?: boolean
  readonly injectFsyncMs?: number
  readonly consensus?: { readonly [Key in keyof ConsensusConfig | 'gatherMs']?: number }
}

/** SG10: beside one validator, Baton's own blocks are empty, and nobody reads them. */
export const VALIDATOR_HISTORY = { keep: '1d', lastCopy: 'drop' } as const

export interface ConfigTextInput {
  readonly network: string
  readonly node: string
  readonly cluster: string
  readonly site: string
  readonly priority: number
  readonly addresses: NodeAddresses
  readonly authorityUrl: string | null
  readonly peers: readonly {
    readonly node: string
    readonly cluster: string
    readonly address: string
    readonly dialOnly?: boolean
  }[]
  readonly links?: Pick<LinksConfig, 'dialOnly' | 'relays'>
  readonly settings: NodeSettings
}

export const TOKENS_FILE = {
  path: 'api.tokens',
  content: '# Further tokens for the API, one a line: NAME TOKEN, or NAME sha256:HEX\n',
  secret: true,
} as const

/** Whether other hosts reach the API, so that it gets TLS and asks for tokens. */
export function isApiClosed({ addresses, settings }: Pick<ConfigTextInput, 'addresses' | 'settings'>): boolean {
  return settings.isApiClosed ?? !isLoopback(parseAddress(addresses.listen.api)?.host ?? '')
}

export function configText(input: ConfigTextInput): string {
  const { network, node, cluster, site, priority, addresses, authorityUrl, peers, links, settings } = input
  const { listen, advertise } = addresses
  const different = listen.peer !== advertise.peer || listen.api !== advertise.api
  const lines = [
    `# Baton node ${node} of network ${network}. Check it with: baton config check baton.toml`,
    '# Relative paths start at this file.',
    setting('node', node),
    setting('cluster', cluster),
    setting('site', site),
    setting('data', 'data'),
    setting('genesis', 'genesis.json'),
    setting('key', 'node.key.json'),
    setting('certificate', 'node.certificate.jws'),
    '',
    '[listen]',
    setting('peer', listen.peer),
    '# Transactions and queries.',
    setting('api', listen.api),
    ...(different
      ? [
          '',
          '# The addresses that other hosts use for this node.',
          '[advertise]',
          setting('peer', advertise.peer),
          setting('api', advertise.api),
        ]
      : []),
    ...tableOf('links', {
      dialOnly: links?.dialOnly || undefined,
      relays: links?.relays.length ? links.relays : undefined,
    }),
    '',
    '[api]',
    ...(isApiClosed(input)
      ? [
          '# The node makes and renews its TLS certificate. To use one of your own, add certificate and key.',
          setting('tls', true),
          '# Clients need a token of `baton operator create`, or one from this list.',
          setting('tokens', TOKENS_FILE.path),
        ]
      : []),
    '# More names that clients use for this API, such as that of a proxy. Other names are refused, so that no web page can read it.',
    'names = []',
    ...(authorityUrl === null
      ? []
      : [
          '',
          '# The control plane. It decides which node is master, unless the nodes of the cluster do (arbiter = majority).',
          '[authority]',
          setting('url', authorityUrl),
        ]),
    ...tableOf('engine', settings.engine ?? {}),
    ...tableOf('history', settings.history ?? {}),
    '',
    '# heartbeatMs, suspectAfterMs, masterTtlMs come from the genesis policy of the cluster unless they are set under [timing].',
    '',
    '[election]',
    '# Of equally up-to-date nodes, the one with the highest priority becomes master. noFailover = true: this node never does.',
    setting('priority', priority),
    ...tableOf('consensus', settings.consensus ?? {}),
    '',
    '[log]',
    setting('level', settings.logLevel ?? 'info'),
    ...tableOf('debug', { voteJournal: settings.voteJournal, injectFsyncMs: settings.injectFsyncMs }),
    '',
    '# Every node of the network. The entry of this node is ignored.',
    ...peers.flatMap((peer) => [
      '[[peers]]',
      setting('node', peer.node),
      setting('cluster', peer.cluster),
      setting('address', peer.address),
      ...(peer.dialOnly ? [setting('dialOnly', true)] : []),
      '',
    ]),
  ]
  return lines.join('\n')
}

type Value = string | number | boolean | readonly string[]

function tableOf(name: string, values: Readonly<Record<string, Value | undefined>>): string[] {
  const set = Object.entries(values).filter(([, value]) => value !== undefined)
  return set.length === 0 ? [] : ['', `[${name}]`, ...set.map(([key, value]) => setting(key, value!))]
}

/** Every string that passes the plan's checks is written the same in JSON and in TOML. */
function setting(key: string, value: Value): string {
  return `${key} = ${JSON.stringify(value)}`
}
