/** The databases of a test network's control plane, with all that is needed to serve them again. */
import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startLocalAuthority } from '../../../node-runtime/src/operator/control-plane/local-authority.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import type { E2eNetwork } from '../e2e/network.ts'
import { baton, FAR_AWAY } from './make-commands.ts'
import { packFolder } from './packed.ts'

/** Kills the control plane. @param without as for `packFolder` */
export async function keepAuthority(network: E2eNetwork, out: string, without: RegExp): Promise<void> {
  const { folder, genesisFile, authorityKeyFile, owners } = network.files
  await network.killAuthority()
  packFolder(join(folder, 'authority/state/databases'), join(out, 'databases'), without)
  copyFileSync(genesisFile, join(out, 'genesis.json'))
  copyFileSync(authorityKeyFile, join(out, 'authority.key.json'))
  const owner = ['--cluster', 'c1', '--genesis', genesisFile, '--owner-key', owners[0]!.keyFile]
  const viewer = ['--role', 'viewer', '--name', 'bob', '--expires', FAR_AWAY]
  await baton('operator', 'create', ...owner, ...viewer, '--out', join(out, 'c1.token'))
}

/** Asks the present Worker, which serves the unpacked folder. @param path below the URL of the network */
export async function askKeptAuthority(folder: string, path: string): Promise<unknown> {
  const read = (file: string) => readFileSync(join(folder, file), 'utf8').trim()
  const [genesis, port] = [JSON.parse(read('genesis.json')), (await freePorts(1))[0]!]
  const authority = await startLocalAuthority({
    port,
    persistFolder: folder,
    genesis,
    authorityKeyJwk: read('authority.key.json'),
    site: 'outside',
  })
  try {
    const headers = { authorization: `Bearer ${read('c1.token')}` }
    return await (await fetch(`http://127.0.0.1:${port}/v1/networks/${genesis.network}/${path}`, { headers })).json()
  } finally {
    await authority.stop()
  }
}
