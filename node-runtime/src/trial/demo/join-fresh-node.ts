/** Adds a new node to the running network: the owner signs a join token, and the new host joins with it (ID3). */
import { join } from 'node:path'
import type { ClusterId } from '@baton/shared/base/ids'
import { addressesOfPorts } from '../../operator/network/addresses.ts'
import type { NodeFiles } from '../../operator/network/init.ts'
import { joinNetwork } from '../../operator/network/join.ts'
import { makeJoinToken } from '../../operator/network/join-token.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { freePorts } from '../local-network/free-ports.ts'
import type { DemoNetwork } from '../local-network/network.ts'
import { readStatus, STATUS_POLL_MS } from '../local-network/node-status.ts'
import { nowMs } from '../local-network/now.ts'
import { waitFor } from '../local-network/wait.ts'
import type { Tell } from './faults.ts'
import type { Fault } from './figures.ts'

const TOKEN_MS = 600_000
/** Lower than the priority of the original nodes, so that they keep their roles. */
const PRIORITY = 40
const JOIN_MS_MAX = 60_000

export interface FreshNode {
  readonly cluster: string
  readonly site: string
}

/** Returns when the node can be elected, according to both its own status and the control plane. */
export async function joinFreshNode(network: DemoNetwork, fresh: FreshNode, tell: Tell): Promise<Fault> {
  const { cluster, site } = fresh
  const token = await tokenFor(network, fresh)
  const name = freeName(network, cluster)
  tell(`the owner of ${cluster} has signed a join token: the new node ${name} joins at site ${site}`)
  const atMs = nowMs()
  const files = await admitted(network, name, site, token)
  const node = network.adopt(files)
  node.start()
  await network.answers(node)
  const joinMs = nowMs() - atMs
  const { height } = network.timeline
  tell(`${name} has joined and runs: it has ${height} blocks to fetch and execute`)
  const authority = new IdentityClient(network.authorityUrl, network.files.genesis.network, {
    token: network.files.context.clusters[0]!.operatorToken,
  })
  const isElectable = async () => {
    if (!node.running) throw node.startFailure()
    const status = await readStatus(files)
    if (status === null || status.height < height || !status.electable || status.syncSet.length === 0) return false
    const listed = (await authority.nodes(files.cluster)).find((candidate) => candidate.node === name)
    return listed?.session === 'open' && !listed.barred && !listed.revoked
  }
  await waitFor(`${name} to be electable`, JOIN_MS_MAX, isElectable, STATUS_POLL_MS)
  const eligibleMs = nowMs() - atMs
  tell(`${name} has caught up and can be elected`)
  await network.whole()
  const joined = { node: name, cluster, joinMs, eligibleMs }
  return { case: 'join', atMs, healedAtMs: nowMs(), lostMasters: [], joined }
}

async function tokenFor(network: DemoNetwork, { cluster, site }: FreshNode): Promise<string> {
  const issuedAt = Date.now()
  const asked = { cluster, site, uses: 1, authorityUrl: network.authorityUrl, issuedAt, expiresAt: issuedAt + TOKEN_MS }
  return (await makeJoinToken(network.files.genesis, asked, await network.owner(cluster))).text
}

/** Does the same as `baton join` on the new host. */
async function admitted(network: DemoNetwork, node: string, site: string, token: string): Promise<NodeFiles> {
  const folder = join(network.files.folder, 'nodes', node)
  const addresses = addressesOfPorts(await freePorts(2))({ node, site, priority: PRIORITY }, 0)
  const { settings } = network
  const joined = await joinNetwork({ token, folder, node, addresses, priority: PRIORITY, settings })
  return {
    node: joined.node,
    cluster: joined.cluster as ClusterId,
    site: joined.site,
    founder: false,
    folder,
    configFile: joined.configFile,
    keyFile: join(folder, 'node.key.json'),
    certificateFile: join(folder, 'node.certificate.jws'),
    dataFolder: join(folder, 'data'),
    peerAddress: addresses.advertise.peer,
    apiAddress: addresses.advertise.api,
  }
}

/** The next free name: `c3-n4` after `c3-n3`. */
function freeName(network: DemoNetwork, cluster: string): string {
  return `${cluster}-n${network.files.nodes.filter((node) => node.cluster === cluster).length + 1}`
}
