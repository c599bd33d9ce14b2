/** Makes the folder with a host's own key into that of its node. */
import { existsSync, readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { writeNewFiles } from '../../../platform/files/write-files.ts'
import { parseAddress } from '../../../platform/sockets/address.ts'
import { FIRST_START_FILE } from '../../../setup/first-start.ts'
import { readKeyFile } from '../../../setup/identity/key-file.ts'
import { ensureX509File } from '../../../setup/identity/x509-file.ts'
import type { ConfigTextInput } from '../config-text.ts'
import { joinAddresses } from '../join.ts'
import { genesisText } from '../new-genesis.ts'
import { CERTIFICATE_FILE, CONFIG_FILE, KEY_FILE, publicNodeFiles } from '../node-folder.ts'
import type { Founding } from './founding.ts'

export interface Configured {
  readonly node: string
  readonly cluster: string
  readonly site: string
  readonly address: string
  readonly configFile: string
}

/**
 * A second call completes the first. It overwrites nothing.
 * @param others nodes that are in none of the member files
 * @throws BatonError IDENTITY_INVALID, CONFIG_INVALID when a file exists with other content, STORAGE_FAILED
 */
export async function configureHost(
  { genesis, authorityUrl, members }: Founding,
  folder: string,
  others: ConfigTextInput['peers'] = [],
): Promise<Configured> {
  const { keys: pair, own, peers } = await ownNodeAmong(members, folder)
  const { node, cluster, site, address, certificate } = own
  const { host, port } = parseAddress(address)!
  const config = {
    ...own,
    network: genesis.network,
    addresses: joinAddresses(host, port),
    authorityUrl,
    peers: [...others, ...peers],
    settings: {},
  }
  const isRepeat = existsSync(join(folder, CONFIG_FILE))
  const files = publicNodeFiles(genesisText(genesis), certificate, config).filter(
    ({ path }) => !isRepeat || basename(path) !== FIRST_START_FILE,
  )
  writeNewFiles(
    folder,
    files.filter(({ path, content }) => !hasContent(join(folder, path), content)),
  )
  await ensureX509File(join(folder, CERTIFICATE_FILE), certificate, pair)
  return { node, cluster, site, address, configFile: resolve(folder, CONFIG_FILE) }
}

/** Finds the node of this host by the key in its folder. @throws BatonError IDENTITY_INVALID */
export async function ownNodeAmong(members: Founding['members'], folder: string) {
  const keyFile = join(folder, KEY_FILE)
  const pair = await readKeyFile(keyFile)
  const peers = members.flatMap(({ cluster, nodes, certificates }) =>
    nodes.map((node, at) => ({ ...node, cluster, certificate: certificates[at]! })),
  )
  const own = peers.find(({ key }) => key === pair.publicKey)
  if (own === undefined) {
    throw new BatonError('IDENTITY_INVALID', `no member has listed the key ${pair.publicKey} of ${keyFile}`, {
      remedy:
        'name the folder in which this host has made its key. If the member file has a wrong key, the owner makes a new file',
    })
  }
  return { keys: pair, own, peers }
}

function hasContent(file: string, content: string): boolean {
  return existsSync(file) && readFileSync(file, 'utf8') === content
}
