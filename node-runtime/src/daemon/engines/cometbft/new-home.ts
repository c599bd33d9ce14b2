/** The folders of the CometBFT nodes of a new cluster. They have the settings of the validator's folder, and none of its keys, ports or paths. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { parse } from 'smol-toml'
import type { NewFile } from '../../../platform/files/write-files.ts'
import type { Address } from '../../../platform/sockets/address.ts'
import { formatAddress } from '../../../platform/sockets/address.ts'
import { DEFAULT_FILES, type Home, nodeIdOf, peerPortOf, readAs } from './home.ts'
import { standInKey, validatorKeyOf } from './key.ts'
import { outrunsGossip } from './round-time.ts'

export interface NewNode {
  readonly name: string
  /** Where its peers reach it. Its other ports follow: `PORT_OF`. */
  readonly peer: Address
  readonly listenHost: string
  /** Set when Baton does not start the process: it then listens for its signer, and has its RPC, on the host of `peer`. */
  readonly isApart?: boolean
}

export const CONFIG_PATH = 'config/config.toml'

/** After the port for its peers. */
export const PORT_OF = { rpc: 1, application: 2, signer: 3 } as const

export interface NewHome {
  readonly id: string
  /** Where it expects its application; null when that is part of the program. */
  readonly application: string | null
  readonly files: readonly NewFile[]
}

/** By table, and by key. The top of the file is the table without a name. */
type Settings = Readonly<Record<string, Readonly<Record<string, string | number | boolean>>>>

/** Servers of the Cosmos SDK, whose ports the old validator may have. */
const SDK_SERVERS_OFF: Settings = { api: { enable: false }, grpc: { enable: false }, 'grpc-web': { enable: false } }

/** @param host of the validator @throws BatonError CONFIG_INVALID */
export function newHomes(old: Home, host: string, nodes: readonly NewNode[]): readonly NewHome[] {
  const beside = (name: string) => join(old.folder, 'config', name)
  const isSdk = existsSync(beside('app.toml'))
  const keys = nodes.map(() => standInKey())
  const ids = keys.map((key) => validatorKeyOf(key, 'a new key').address.toLowerCase())
  const addresses = nodes.map(({ peer }, at) => `${ids[at]}@${formatAddress(peer)}`)
  const { peers, privatePeers } = old.p2p
  return nodes.map(({ name, peer, listenHost, isApart = false }, at) => {
    const { port } = peer
    // In a trial, the hosts may be loopback addresses of one machine.
    const local = /^127\.[\d.]+$/.test(peer.host) ? peer.host : '127.0.0.1'
    const on = (after: number, name = local) => `tcp://${formatAddress({ host: name, port: port + after })}`
    const application = isSdk || !old.application.includes(':') ? null : on(PORT_OF.application)
    const rpc = isApart ? on(PORT_OF.rpc, peer.host) : on(PORT_OF.rpc)
    const settings: Settings = {
      '': {
        ...DEFAULT_FILES,
        moniker: name,
        priv_validator_laddr: isApart ? on(PORT_OF.signer, peer.host) : '',
        ...(application === null ? {} : { proxy_app: application }),
      },
      rpc: {
        laddr: rpc,
        ...(isApart ? { unsafe: false } : {}),
        grpc_laddr: '',
        pprof_laddr: '',
        tls_cert_file: '',
        tls_key_file: '',
      },
      p2p: {
        laddr: `tcp://${formatAddress({ host: listenHost, port })}`,
        external_address: '',
        addr_book_file: 'config/addrbook.json',
        persistent_peers: listOf(peers, ...addresses.toSpliced(at, 1), addressOf(old, host)),
        private_peer_ids: listOf(privatePeers, ...ids),
        // The old validator and the first node have the same address.
        allow_duplicate_ip: true,
      },
      mempool: { wal_dir: '' },
      // Its trusted block is long past.
      statesync: { enable: false },
      consensus: {
        wal_file: 'data/cs.wal/wal',
        double_sign_check_height: 0,
        ...(outrunsGossip(old.configFile) && { peer_gossip_sleep_duration: '5ms' }),
      },
      ...(old.syncsAdaptively && { blocksync: { adaptive_sync: false } }),
      // Its database would get every block twice.
      ...(old.indexer === 'psql' ? { tx_index: { indexer: 'null' } } : {}),
      instrumentation: { prometheus: false },
    }
    const files: NewFile[] = [
      { path: CONFIG_PATH, content: changed(old.configFile, settings), secret: true },
      ...(isSdk
        ? [{ path: 'config/app.toml', content: changed(beside('app.toml'), SDK_SERVERS_OFF), secret: true }]
        : []),
      // Cosmovisor asks the daemon for its height with these settings.
      ...(existsSync(beside('client.toml'))
        ? [{ path: 'config/client.toml', content: changed(beside('client.toml'), { '': { node: rpc } }) }]
        : []),
      { path: DEFAULT_FILES.genesis_file, copyOf: old.genesisFile },
      { path: DEFAULT_FILES.node_key_file, content: keys[at]!, secret: true },
      { path: DEFAULT_FILES.priv_validator_key_file, content: standInKey(), secret: true },
      { path: DEFAULT_FILES.priv_validator_state_file, content: '{"height":"0","round":0,"step":0}\n', secret: true },
      { path: '.gitignore', content: '*\n' },
    ]
    return { id: ids[at]!, application, files }
  })
}

/**
 * The folder for a node that takes the place of a lost one, with the settings of a node that remains.
 * @param lost where the peers of the lost node reached it @param host of the node that remains @throws BatonError CONFIG_INVALID
 */
export function homeInPlaceOf(lost: Address | null, sibling: Home, host: string, node: NewNode) {
  const entriesOf = (list: string) => list.split(',').map((entry) => entry.trim())
  const { laddr, peers, privatePeers } = sibling.p2p
  const lostId =
    (lost && entriesOf(peers).find((entry) => entry.endsWith(`@${formatAddress(lost)}`)))?.split('@')[0] ?? null
  const without = (list: string) => listOf(...entriesOf(list).filter((entry) => entry.split('@')[0] !== lostId))
  const p2p = { laddr, peers: without(peers), privatePeers: without(privatePeers) }
  return { ...newHomes({ ...sibling, p2p }, host, [node])[0]!, lostId }
}

/** In a chain with one validator, the old node may be the only one with the blocks. Empty when it is not known. */
function addressOf(home: Home, host: string): string {
  const port = peerPortOf(home)
  const id = nodeIdOf(home)
  return port === null || id === null ? '' : `${id}@${formatAddress({ host, port })}`
}

function listOf(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join(',')
}

/** Line by line, so that the comments stay. */
function changed(file: string, settings: Settings): string {
  // Each part begins with the heading of its table.
  const parts = `\n${readAs(file, (text) => text)}\n`.split(/^(?=[ \t]*\[)/m)
  for (const [table, values] of Object.entries(settings)) {
    let at = table === '' ? 0 : parts.findIndex((part) => part.trimStart().startsWith(`[${table}]`))
    if (at === -1) at = parts.push(`[${table}]\n`) - 1
    for (const [key, value] of Object.entries(values)) {
      const [old, line] = [new RegExp(`^[ \\t]*${key}[ \\t]*=.*$`, 'm'), `${key} = ${JSON.stringify(value)}`]
      parts[at] = parts[at]!.replace(old.test(parts[at]!) ? old : /(?<=\n)/, (found) =>
        found === '' ? `${line}\n` : line,
      )
    }
  }
  const text = `${parts.join('').trim()}\n`
  try {
    parse(text)
    return text
  } catch {
    throw new BatonError('CONFIG_INVALID', `the settings of ${file} cannot be changed line by line`, {
      remedy: 'write each table as [name], and each setting on one line',
    })
  }
}
