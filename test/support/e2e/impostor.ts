/** Test peers on real peer links: one with the identity of a stopped node, and strangers. */
import { exportPrivatePem, generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import { signStatement } from '@baton/shared/trust/statements'
import type { PeerAddress, PeerLinks } from '@baton/shared/wire/peer-links'
import { peerLinks } from '../../../node-runtime/src/daemon/links/peer-links.ts'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { systemClock } from '../../../node-runtime/src/platform/clock.ts'
import type { TlsIdentity } from '../../../node-runtime/src/platform/sockets/tls-options.ts'
import { loadIdentity } from '../../../node-runtime/src/setup/identity/load-identity.ts'
import { createX509 } from '../../../node-runtime/src/setup/identity/x509-create.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import type { E2eNetwork } from './network.ts'

const LINKED_MS_MAX = 20_000
const HOUR_MS = 3_600_000

/** The TLS identity of a node, read from its own files. */
export async function identityOf(network: E2eNetwork, node: NodeFiles): Promise<TlsIdentity> {
  const { genesis } = network.files
  return (await loadIdentity({ ...node, genesis }, systemClock.wallNow())).tls
}

/** An identity with the name and cluster of a node, certified by a key that does not own the cluster. */
export async function foreignIdentity(network: E2eNetwork, node: NodeFiles): Promise<TlsIdentity> {
  const [keys, nobody] = await Promise.all([generateKeyPair(), generateKeyPair()])
  const now = Date.now()
  const certificate = await signStatement(
    'certificate',
    {
      network: network.files.genesis.network,
      cluster: node.cluster,
      node: node.node,
      site: node.site,
      key: keys.publicKey,
      issuedAt: (now - HOUR_MS) as UnixMs,
      expiresAt: (now + HOUR_MS) as UnixMs,
    },
    nobody.privateKey,
  )
  return { key: await exportPrivatePem(keys), cert: await createX509(keys, certificate) }
}

/** Takes the place of a stopped node: same key, certificate and port, but the test chooses the frames. */
export class Impostor {
  readonly peers: readonly NodeId[]
  /** Every frame received, oldest first, at most `RECEIVED_MAX`. */
  readonly received: Uint8Array[]
  readonly #links: PeerLinks

  private constructor(links: PeerLinks, peers: readonly NodeId[], received: Uint8Array[]) {
    this.#links = links
    this.peers = peers
    this.received = received
  }

  /** Resolves when it has a link to every other node. */
  static async inPlaceOf(network: E2eNetwork, name: string): Promise<Impostor> {
    const own = network.node(name).files
    const others = network.files.nodes.filter(({ node }) => node !== own.node)
    const [host, port] = own.peerAddress.split(':') as [string, string]
    const received: Uint8Array[] = []
    const links = peerLinks({
      self: own.node,
      genesis: network.files.genesis,
      tls: await identityOf(network, own),
      clock: systemClock,
      instance: () => ({ id: 'impostor', place: own.peerAddress }),
      listen: { host, port: Number(port) },
      peers: new Map(
        others.map(({ node, cluster, peerAddress }): [NodeId, PeerAddress] => [
          node,
          { address: peerAddress, cluster },
        ]),
      ),
      handler: {
        onOpen: () => undefined,
        onClose: () => undefined,
        onRefused: () => undefined,
        onMessage: (_, frame) => {
          if (received.length < RECEIVED_MAX) received.push(frame.slice())
        },
      },
    })
    await links.start()
    const impostor = new Impostor(
      links,
      others.map(({ node }) => node),
      received,
    )
    try {
      await waitFor(`links of the impostor of ${name}`, LINKED_MS_MAX, () =>
        others.every(({ node }) => links.isOpen(node)),
      )
    } catch (error) {
      await links.stop()
      throw error
    }
    return impostor
  }

  /** Sends the frame to every linked peer. */
  broadcast(frame: Uint8Array): void {
    for (const peer of this.peers) this.#links.send(peer, frame)
  }

  /** Resolves when all frames have been handed to the operating system. */
  drained(): Promise<true> {
    return waitFor('the impostor to have sent', LINKED_MS_MAX, () =>
      this.peers.every((peer) => this.#links.bufferedBytes(peer) === 0),
    )
  }

  stop(): Promise<void> {
    return this.#links.stop()
  }
}

const RECEIVED_MAX = 400
