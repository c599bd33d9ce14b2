/** SG3: a validator gets its key back only when no other node of the cluster can sign with it. */

import type { NodeConfig } from '../../../setup/config/types.ts'
import { probeAddress } from '../../links/transport/probe.ts'
import { knownPeers } from '../../membership/signed-addresses.ts'
import { storedNodes } from './last-signed.ts'
import { refusal } from './refusal.ts'

const PROBE_MS = 2_000

/**
 * Only a host that refuses the connection shows that its node is stopped. A node that has moved must also be stopped at the address that it has signed.
 * @param fenced nodes that the operator has switched off, and whose hosts need not answer
 * @throws BatonError BAD_REQUEST, DATA_FOLDER_IN_USE
 */
export async function checkOthersStopped(config: NodeConfig, fenced: readonly string[]): Promise<void> {
  const { cluster, peers, dataFolder } = config
  const addresses = new Map(
    peers.filter((peer) => peer.cluster === cluster).map(({ node, address }) => [node, address]),
  )
  const nodes = [...new Set([...addresses.keys(), ...storedNodes(dataFolder)])]
  const signed = knownPeers(config).flatMap(([node, peer]) =>
    peer.cluster === cluster && node !== config.node && peer.address !== addresses.get(node)
      ? { node, address: peer.address }
      : [],
  )
  const probed = await Promise.all(
    [...nodes.map((node) => ({ node, address: addresses.get(node) })), ...signed].map(async ({ node, address }) => ({
      node,
      address,
      found: address === undefined ? null : await probeAddress(address, PROBE_MS),
    })),
  )
  // Another program may have taken the address of a node that has left.
  const running = probed.filter(
    ({ node, found }) => found === 'open' && (nodes.includes(node) || !fenced.includes(node)),
  )
  if (running.length > 0) {
    const where = running.map(({ node, address }) => `${node} at ${address}`).join(', ')
    const left = running.flatMap(({ node }) => (nodes.includes(node) ? [] : node))
    const orFence = `. If ${left.join(', ')} is switched off for good, and another program has its address, add --fenced ${[...fenced, ...left].join(',')}`
    const remedy = `stop every node and disable its service, then repeat the command${left.length > 0 ? orFence : ''}`
    throw refusal(`the cluster still runs, and could sign (${where})`, remedy)
  }
  // A signed address outlasts its node, so its silence counts only for a node of the list.
  const unknown = probed.filter(
    ({ node, found }) => found !== 'refused' && nodes.includes(node) && !fenced.includes(node),
  )
  if (unknown.length === 0) return
  const why = unknown.map(({ node, address }) =>
    address === undefined
      ? `${node} has no address in ${config.file}`
      : `the host of ${node} does not answer at ${address}`,
  )
  const names = [...new Set([...fenced, ...unknown.map(({ node }) => node)])].join(',')
  const remedy = `make sure that each is switched off for good, then add --fenced ${names}`
  throw refusal(`a node may still run and sign (${why.join(', ')})`, remedy)
}
