/** The node on this host, from its configuration: where to ask without `--url`. */

import { globSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { parse, TomlError } from 'smol-toml'
import * as z from 'zod'
import { formatAddress, isWildcard, parseAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import { API_CERTIFICATE_FILE } from './api-secrets.ts'

/** Where `baton network init`, the systemd unit and a pod have it. */
const PLACES = ['baton.toml', '/var/lib/baton/*/baton.toml', '/etc/baton/baton.toml']
const BAD_LINES_MAX = 8

export interface OwnNode {
  readonly file: string
  readonly node: string
  readonly cluster: string
  /** Undefined: its genesis cannot be read. */
  readonly network: string | undefined
  readonly url: string
  /** The file with the TLS certificate of its API; null without TLS. */
  readonly tlsFile: string | null
  /** `host:port` of its API, and for the other nodes. */
  readonly listens: readonly string[]
  /** As configured. `address` is that for other nodes. */
  readonly peers: readonly { readonly node: string; readonly cluster: string; readonly address: string }[]
  readonly dataFolder: string
  readonly authorityUrl: string | null
  readonly genesisFile: string
  readonly keyFile: string
  readonly certificateFile: string
}

const text = z.string().catch('')
const schema = z.object({
  node: z.string(),
  cluster: z.string(),
  data: z.string().catch('data'),
  genesis: z.string().catch('genesis.json'),
  key: text,
  certificate: text,
  listen: z.object({ api: z.string(), peer: z.string().optional() }),
  peers: z.array(z.object({ node: text, cluster: text, address: text })).catch([]),
  api: z.object({ tls: z.boolean().optional(), certificate: z.string().optional() }).catch({}),
  authority: z.object({ url: z.string() }).optional().catch(undefined),
})

/** Files that cannot be read, or do not name the node and its API, are left out: `baton config check` explains them. */
export function ownNodes(places: readonly string[] = PLACES): readonly OwnNode[] {
  return [...new Set(globSync([...places]).map((file) => resolve(file)))].flatMap((file) => {
    try {
      const { node, cluster, data, genesis, key, certificate, listen, peers, api, authority } = schema.parse(
        readable(readText(file)),
      )
      const address = parseAddress(listen.api)
      if (address === null) return []
      const absolute = (path: string) => resolve(dirname(file), path)
      const tlsFile = api.certificate ?? (api.tls ? join(data, API_CERTIFICATE_FILE) : null)
      const near = formatAddress(isWildcard(address.host) ? { ...address, host: '127.0.0.1' } : address)
      const url = tlsFile === null ? near : `https://${near}`
      return [
        {
          ...{ file, node, cluster, url, authorityUrl: authority?.url ?? null },
          network: networkIn(absolute(genesis)),
          tlsFile: tlsFile && absolute(tlsFile),
          listens: [listen.api, listen.peer ?? []].flat(),
          peers,
          dataFolder: absolute(data),
          genesisFile: absolute(genesis),
          keyFile: absolute(key),
          certificateFile: absolute(certificate),
        },
      ]
    } catch {
      return []
    }
  })
}

function networkIn(genesisFile: string): string | undefined {
  try {
    return z.string().parse(JSON.parse(readText(genesisFile)).network)
  } catch {
    return undefined
  }
}

/** Without the lines that are no TOML, so that a mistyped file still says which node it belongs to. */
function readable(toml: string, tries = BAD_LINES_MAX): unknown {
  try {
    return parse(toml)
  } catch (error) {
    if (!(error instanceof TomlError) || tries === 0) throw error
    return readable(
      toml
        .split('\n')
        .toSpliced(error.line - 1, 1)
        .join('\n'),
      tries - 1,
    )
  }
}
