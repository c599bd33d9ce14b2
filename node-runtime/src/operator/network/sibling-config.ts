/** The `baton.toml` of a node that takes the place of a lost one: all settings of another node of its cluster, with its own name, addresses and files. */

import { dirname } from 'node:path'
import { parse, stringify } from 'smol-toml'
import { replaceFolder } from '../../daemon/engines/engine-kind.ts'
import { readText } from '../../platform/text/read-text.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { NodeAddresses } from './addresses.ts'
import { TOKENS_FILE } from './config-text.ts'
import { CERTIFICATE_FILE, KEY_FILE } from './node-folder.ts'

export const DATA_FOLDER = 'data'
/** Where the systemd unit expects the folders of nodes. */
const UNIT_FOLDERS = '/var/lib/baton'

export interface OwnSettings {
  readonly node: string
  readonly site: string
  readonly priority: number
  readonly addresses: NodeAddresses
  readonly engine: Readonly<Record<string, string>>
}

interface Written {
  readonly api?: object
  readonly election?: object
  readonly engine?: object
  readonly peers?: readonly { readonly node: string }[]
}

export function siblingConfigText(
  sibling: NodeConfig,
  { node, site, priority, addresses, engine }: OwnSettings,
): string {
  const folders = [dirname(sibling.file), `${UNIT_FOLDERS}/${sibling.node}`]
  const moved = (_key: string, value: unknown) =>
    typeof value === 'string'
      ? folders.reduce((text, folder) => replaceFolder(text, folder, `${UNIT_FOLDERS}/${node}`), value)
      : value
  const written: Written = JSON.parse(JSON.stringify(parse(readText(sibling.file))), moved)
  const { cluster, advertise } = sibling
  const others = (written.peers ?? []).filter((peer) => peer.node !== node && peer.node !== sibling.node)
  const settings = {
    ...written,
    node,
    site,
    data: DATA_FOLDER,
    genesis: 'genesis.json',
    key: KEY_FILE,
    certificate: CERTIFICATE_FILE,
    ...addresses,
    ...(sibling.api.files.tokens !== undefined && { api: { ...written.api, tokens: TOKENS_FILE.path } }),
    election: { ...written.election, priority, noFailover: undefined },
    ...(written.engine && { engine: { ...written.engine, ...engine } }),
    peers: [{ node: sibling.node, cluster, address: advertise.peer }, ...others],
  }
  return `# Baton node ${node}, with the settings of ${sibling.node}. Check it with: baton config check baton.toml\n${stringify(settings)}\n`
}
