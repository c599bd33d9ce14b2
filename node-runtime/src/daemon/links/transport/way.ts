/** The ways on which a node reaches another one: directly, through the company's proxy, or through a relay. TLS runs from end to end on each. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { NodeId } from '@baton/shared/base/ids'
import type { PeerAddress } from '@baton/shared/wire/peer-links'
import type { ForwardProxy } from '../../../platform/http/forward-proxy/proxy-for.ts'
import { openTunnel } from '../../../platform/http/forward-proxy/tunnel-agent.ts'
import { lookup } from '../../../platform/program/name-lookups.ts'
import { parseAddress } from '../../../platform/sockets/address.ts'
import type { TlsIdentity } from '../../../platform/sockets/tls-options.ts'

export interface Way {
  readonly kind: 'direct' | 'proxy' | 'relay'
  /** `host:port` of the relay, or else of the peer. */
  readonly address: string
  /** Resolves with a connection on which the peer awaits a handshake. `signal` also ends that connection. */
  open(signal: AbortSignal): Promise<Socket>
}

/** Null: this `host:port` is reached without a proxy. */
export type ProxyOf = (address: string) => ForwardProxy | null

/** The relays of a node, as its links use them. Nothing that a relay says is proved. */
export interface Detours {
  start(handler: DetourHandler): void
  stop(): void
  /** Shows this certificate on new connections. */
  show(tls: TlsIdentity): void
  setPeers(peers: ReadonlyMap<NodeId, PeerAddress>): void
  /** Through each relay that has this peer, the preferred one first. Before `start`, through every relay. */
  waysTo(node: NodeId): readonly Way[]
  /** RL6: whether that relay has seen the process of this peer end, or does within `timeoutMs`. Never rejects. */
  hasEnded(node: NodeId, relay: string, timeoutMs: number): Promise<boolean>
}

export interface DetourHandler {
  /** A peer has dialed this node through a relay. The connection is paused. */
  onCall(connection: Socket, relay: string): void
  /** There may be new ways. */
  onChange(): void
}

export function wayTo(address: string, proxy: ForwardProxy | null = null): Way {
  return { kind: proxy === null ? 'direct' : 'proxy', address, open: (signal) => connectTo(address, proxy, signal) }
}

async function connectTo(address: string, proxy: ForwardProxy | null, signal: AbortSignal): Promise<Socket> {
  const target = parseAddress(address)
  if (target === null) throw new Error(`${address} is not host:port`)
  const socket = proxy === null ? connect({ ...target, lookup }) : await openTunnel(proxy, address, signal)
  socket.on('error', () => socket.destroy())
  signal.addEventListener('abort', () => socket.destroy(), { once: true })
  if (signal.aborted) socket.destroy()
  signal.throwIfAborted()
  if (socket.connecting) await once(socket, 'connect', { signal })
  return socket.setNoDelay(true)
}
