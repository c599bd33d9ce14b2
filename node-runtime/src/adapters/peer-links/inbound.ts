/** Incoming links: TLS server → certificate check → HTTP upgrade → WebSocket. Nothing is parsed before the check. */
import type { IncomingMessage } from 'node:http'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import type { ProcessInstance } from '@baton/shared/crypto/session-proof'
import type { NodeCertificate } from '@baton/shared/crypto/statement-types'
import type { NodeId } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { RefusedLink } from '@baton/shared/ports/peer-links'
import { placeOf, twinRefusal } from '@baton/shared/protocol/twins'
import type { ProtocolRange } from '@baton/shared/protocol/versions'
import { WebSocketServer } from 'ws'
import type { Address } from '../../config/types.ts'
import { http } from '../../http/node-http.ts'
import type { TlsIdentity } from '../../identity/load-identity.ts'
import { ConnectionPlaces } from '../connection-places.ts'
import { type Admission, admitInbound } from './admission.ts'
import { Arrivals } from './arrivals.ts'
import { ADDRESS_HEADER, LINK_PATH, PACKET_BYTES } from './constants.ts'
import {
  EARLIER_HEADER,
  formatInstance,
  INSTANCE_HEADER,
  instanceIn,
  NO_TWIN_HEADER,
  QUESTION_PATH,
} from './instance.ts'
import type { OpenedSocket } from './link.ts'
import { listenForPeers } from './listen-for-peers.ts'
import { NodeQueues } from './node-queues.ts'
import { refusalIn, remoteAddress, remoteHost, sendRefusalAnswer } from './refusals.ts'
import { secureContext } from './tls-options.ts'
import { agreeOn, formatRange, PROTOCOL_HEADER } from './versions.ts'

export interface Inbound {
  /** @throws BatonError PORT_TAKEN, CONFIG_INVALID */
  start(): Promise<void>
  stop(): Promise<void>
  port(): number
  /** Shows this certificate on new connections. */
  show(tls: TlsIdentity): void
}

export interface Newcomer extends ProcessInstance {
  /** It only asks whether there is a twin, and wants no link. */
  readonly asks: boolean
}

export interface InboundOptions {
  readonly listen: Address
  readonly tls: TlsIdentity
  readonly admission: Admission
  readonly protocol: ProtocolRange
  /** From the TCP connection to the accepted upgrade. */
  readonly handshakeMs: number
  /** Connections that are not links yet. They are counted apart from links, so that a flood of them does not affect links. */
  readonly strangers: number
  readonly hasRoomFor: (certificate: NodeCertificate) => boolean
  /** Null: nothing is sent about the process (ID9). */
  readonly instance: () => ProcessInstance | null
  /** ID9: the place of an earlier process of this node that has a link here and answers; null if there is none. Never rejects. */
  readonly earlier: (node: NodeId, newcomer: Newcomer) => Promise<string | null>
  /** The answer to a plain request of an admitted node; null when there is none. */
  readonly answer?: ((path: string, from: NodeCertificate) => string | null) | undefined
  readonly onAddress?: (node: NodeId, statement: string) => void
  readonly onOpened: (opened: OpenedSocket) => void
  readonly onRefused: (refused: RefusedLink) => void
}

export function inboundLinks(options: InboundOptions): Inbound {
  const { listen, tls, admission, protocol, handshakeMs, instance, earlier, onOpened, onRefused } = options
  const said = { [PROTOCOL_HEADER]: formatRange(protocol) }
  /** Sockets that are not links yet, with their certificate once it is checked. */
  const pending = new Map<TLSSocket, NodeCertificate | null>()
  /** Every connection below TLS, even if it never sends anything. */
  const connections = new Set<Socket>()
  const strangers = new ConnectionPlaces(options.strangers, (gone) => {
    const why = `more than ${options.strangers} connections had not proved who they are: of the address with the most, the oldest was closed`
    report({ reason: 'timeout', why, by: 'us', address: remoteAddress(gone), node: null })
  })
  const queues = new NodeQueues()
  const upgrader = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: PACKET_BYTES,
  })
  upgrader.on('headers', (headers) => {
    headers.push(`${PROTOCOL_HEADER}: ${formatRange(protocol)}`)
    const own = instance()
    if (own !== null) headers.push(`${INSTANCE_HEADER}: ${formatInstance(own)}`)
  })
  const upgrades = http.createServer((request, response) => {
    const from = pending.get(request.socket as TLSSocket)
    const answer = from ? (options.answer?.(request.url ?? '', from) ?? null) : null
    if (answer !== null) return void response.setHeader('connection', 'close').end(answer)
    notUpgraded(request)
    response.writeHead(426, { connection: 'close' }).end()
  })
  const secure = createTlsServer({
    ...secureContext(tls),
    requestCert: true,
    rejectUnauthorized: false,
    handshakeTimeout: handshakeMs,
  })
  const arrivals = new Arrivals((connection) => secure.emit('connection', connection))
  const server = createServer({ pauseOnConnect: true }, (connection) => {
    connections.add(connection)
    connection.once('close', () => connections.delete(connection))
    connection.on('error', () => connection.destroy())
    strangers.add(connection)
    arrivals.add(connection)
  })
  secure.on('secureConnection', (socket) => void admit(socket))
  secure.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
    // Node does not close a connection whose handshake has timed out.
    socket.destroy()
    // A client that connects and leaves is a probe, not a failed link.
    if (error.code === 'ECONNRESET') return
    report({ reason: 'tls', why: error.message, by: 'us', address: remoteAddress(socket), node: null })
  })
  upgrades.on('clientError', (error, socket) => {
    refuseAdmitted(socket as TLSSocket, error.message)
    socket.destroy()
  })
  upgrades.on('upgrade', (request, stream, head) => {
    const socket = stream as TLSSocket
    if (request.url !== LINK_PATH && request.url !== QUESTION_PATH) {
      refuseAdmitted(socket, `it requested the unknown path ${request.url?.slice(0, 64)}`)
      sendRefusalAnswer(socket, 'protocol')
      return
    }
    const agreed = agreeOn(protocol, request.headers, nodeOf(socket) ?? 'the other side')
    if (!agreed.ok) {
      refuseAdmitted(socket, agreed.why)
      sendRefusalAnswer(socket, 'protocol', said)
      return
    }
    const certificate = pending.get(socket)
    const newcomer = instanceIn(request.headers)
    if (!certificate) {
      socket.destroy()
      return
    }
    if (newcomer === null) {
      open(request, socket, head, agreed.protocol)
      return
    }
    queues.take(certificate.node, async () => {
      if (!pending.has(socket)) return
      const asks = request.url === QUESTION_PATH
      const place = placeOf(newcomer, remoteHost(socket))
      const known = await earlier(certificate.node, { id: newcomer.id, place, asks })
      if (!pending.has(socket)) return
      if (known === null) {
        open(request, socket, head, agreed.protocol)
        return
      }
      refuseAdmitted(socket, twinRefusal(certificate.node, known, place), 'identity-in-use')
      sendRefusalAnswer(socket, 'identity-in-use', { [EARLIER_HEADER]: known })
    })
  })

  /** A node that dials this one must have the lower id. In the other direction this node dials; otherwise two links would cross. */
  function open(request: IncomingMessage, socket: TLSSocket, head: Buffer, agreed: number): void {
    const certificate = pending.get(socket)
    if (!certificate) return
    const { node, cluster } = certificate
    if (request.url === QUESTION_PATH) {
      const address = request.headers[ADDRESS_HEADER]
      if (typeof address === 'string') options.onAddress?.(node, address)
      pending.delete(socket)
      sendRefusalAnswer(socket, 'wrong-direction', { [NO_TWIN_HEADER]: node })
      return
    }
    if (node > admission.self) {
      refuseAdmitted(socket, `${node} must wait until ${admission.self} dials it`, 'wrong-direction')
      sendRefusalAnswer(socket, 'wrong-direction')
      return
    }
    if (!options.hasRoomFor(certificate)) {
      refuseAdmitted(socket, `${LIMITS.nodesPerCluster} other nodes of ${cluster} have a link already`)
      sendRefusalAnswer(socket, 'protocol', said)
      return
    }
    upgrader.handleUpgrade(request, socket, head, (webSocket) => {
      pending.delete(socket)
      strangers.release(socket)
      const peer = { node, cluster, certificate, protocol: agreed }
      onOpened({ peer, instance: instanceIn(request.headers), webSocket, socket })
    })
  }

  async function admit(socket: TLSSocket): Promise<void> {
    const address = remoteAddress(socket)
    pending.set(socket, null)
    socket.setNoDelay(true)
    socket.on('error', () => socket.destroy())
    const deadline = setTimeout(() => {
      if (!pending.has(socket)) return
      report({
        reason: 'timeout',
        why: `no upgrade within ${handshakeMs} ms`,
        by: 'us',
        address,
        node: nodeOf(socket),
      })
      socket.destroy()
    }, handshakeMs)
    socket.once('close', () => {
      clearTimeout(deadline)
      pending.delete(socket)
    })
    const check = await admitInbound(socket, admission)
    if (socket.destroyed) return
    if (!check.ok) {
      report({ reason: check.reason, why: check.why, by: 'us', address, node: check.node })
      pending.delete(socket)
      sendRefusalAnswer(socket, check.reason)
      return
    }
    pending.set(socket, check.value)
    upgrades.emit('connection', socket)
  }

  /** A checked client sent something other than an upgrade, mostly the reason why it refuses this node. */
  function notUpgraded(request: IncomingMessage): void {
    const socket = request.socket as TLSSocket
    const reason = refusalIn(request.headers)
    if (reason === null) {
      refuseAdmitted(socket, `it sent ${request.method} instead of an upgrade`)
      return
    }
    const why = 'it does not accept the certificate of this node'
    report({ reason, why, by: 'them', address: remoteAddress(socket), node: nodeOf(socket) })
    pending.delete(socket)
  }

  function refuseAdmitted(socket: TLSSocket, why: string, reason: RefusedLink['reason'] = 'protocol'): void {
    if (!pending.has(socket)) return
    report({ reason, why, by: 'us', address: remoteAddress(socket), node: nodeOf(socket) })
    pending.delete(socket)
  }

  function nodeOf(socket: TLSSocket) {
    return pending.get(socket)?.node ?? null
  }

  function report(refused: Omit<RefusedLink, 'direction'>): void {
    onRefused({ ...refused, direction: 'inbound' })
  }

  return {
    start: () => listenForPeers(server, listen),
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        for (const connection of connections) connection.destroy()
      }),
    port: () => (server.address() as AddressInfo).port,
    show: (next) => secure.setSecureContext(secureContext(next)),
  }
}
