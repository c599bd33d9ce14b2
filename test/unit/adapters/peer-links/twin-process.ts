/** One process of a node. Its identity, peers and instance come from its first argument. Prints its port, then every event as a line. */
import type { ClusterId, Instant, NodeId, UnixMs } from '@baton/shared/base/ids'
import { peerLinks } from '../../../../node-runtime/src/daemon/links/peer-links.ts'
import type { TlsIdentity } from '../../../../node-runtime/src/platform/sockets/tls-options.ts'
import { C1, GENESIS } from '../../../support/samples/fixed-network.ts'

export interface TwinArguments {
  readonly node: string
  readonly instance: string
  readonly tls: TlsIdentity
  readonly now: number
  /** Address by node. */
  readonly peers: Readonly<Record<string, string>>
}

const { node, instance, tls, now, peers } = JSON.parse(process.argv[2]!) as TwinArguments
const say = (line: string) => void process.stdout.write(`${line}\n`)
const addresses = Object.entries(peers).map(
  ([peer, address]) => [peer as NodeId, { address, cluster: C1 as ClusterId }] as const,
)
const links = peerLinks({
  self: node as NodeId,
  genesis: GENESIS,
  tls,
  clock: { now: () => performance.now() as Instant, wallNow: () => now as UnixMs },
  listen: { host: '127.0.0.1', port: 0 },
  peers: new Map(addresses),
  instance: () => ({ id: instance, place: `127.0.0.1 at ${instance}` }),
  handler: {
    onOpen: (peer) => say(`+${peer.node}`),
    onMessage: (from, frame) => void links.send(from, frame),
    onClose: (peer, reason) => say(`-${peer} ${reason}`),
    onRefused: ({ reason, by, why }) => say(`refused ${reason} by ${by}: ${why}`),
    onTwin: (by, place) => say(`twin ${place} by ${by}`),
  },
})
await links.start()
say(String(links.port()))
// The parent's end of this pipe closes when the parent dies.
process.stdin.resume().once('end', () => process.exit())
