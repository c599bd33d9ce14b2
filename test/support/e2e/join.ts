import { join } from 'node:path'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { expect } from 'vitest'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { baton } from './command.ts'
import type { E2eNetwork } from './network.ts'

/** A new host joins with the commands of the manual. Its node does not run yet. */
export async function joinNode(network: E2eNetwork, node: string, cluster: string): Promise<void> {
  async function run(...args: readonly string[]) {
    const ran = await baton(...args, '--json')
    expect(ran).toMatchObject({ status: 0 })
    return JSON.parse(ran.output)
  }
  const { genesisFile, owners } = network.files
  const { keyFile } = owners.find((owner) => owner.cluster === cluster)!
  const signed = ['--genesis', genesisFile, '--owner-key', keyFile, '--authority-url', network.authorityUrl]
  const { token } = await run('token', 'create', '--cluster', cluster, '--site', 'x', ...signed)
  const folder = join(network.folder, node)
  // The kernel assigns ports of one parity first, so the next port is free too.
  const [port] = (await freePorts(1)) as [number]
  const at = ['--host', '127.0.0.1', '--base-port', `${port}`]
  const { site, configFile } = await run('join', token, '--data', folder, '--node', node, ...at)
  network.adopt({
    node: node as NodeId,
    cluster: cluster as ClusterId,
    site,
    founder: false,
    folder,
    configFile,
    keyFile: join(folder, 'node.key.json'),
    certificateFile: join(folder, 'node.certificate.jws'),
    dataFolder: join(folder, 'data'),
    peerAddress: `127.0.0.1:${port}`,
    apiAddress: `127.0.0.1:${port + 1}`,
  })
}
