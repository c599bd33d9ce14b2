/** Incoming links: TLS server → certificate check → HTTP upgrade → WebSocket. Nothing is parsed before the check, except for proofs of changes of the members. */

import type { IncomingMessage } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { RefusedLink } from '@baton/shared/wire/peer-links'
import { placeOf, twinRefusal } from '@baton/shared/wire/twins'
import type { ProtocolRange } from '@baton/shared/wire/versions'
import { WebSocketServer } from 'ws'
import { http } from '../../../platform/http/node-http.ts'
import { KeyedQueue } from '../../../platform/keyed-queue.ts'
import { type Address, remoteAddress, remoteHost } from '../../../platform/sockets/address.ts'
import { endsOf } from '../../../platform/sockets/connection-places.ts'
import { SecurePort } from '../../../platform/sockets/secure-port.ts'
import type { TlsIdentity } from '../../../platform/sockets/tls-options.ts'
import { HandedStatements } from '../handed-statements.ts'
import { type Admission, admitInbound } from './admission.ts'
import {
  ADDRESS_HEADER,
  DIAL_ONLY_HEADER,
  LINK_PATH,
  PACKET_BYTES,
  REVERSE_PATH,
  STATEMENTS_PATH,
  TRIAL,
  TRIAL_HEADER,
} from './constants.ts'
import type { Earlier, Newcomer } from './earlier.ts'
import {
  attemptIn,
  EARLIER_HEADER,
  formatInstance,
  INSTANCE_HEADER,
  instanceIn,
  NO_INSTANCE,
  NO_TWIN_HEADER,
  QUESTION_PATH,
} from './instance.ts'
import type { OpenedSocket } from './link.ts'
import { listenForPeers } from './listen-for-peers.ts'
import { refusalIn, sendRefusalAnswer, whyTheyRefuse } from './refusals.ts'
import { agreeOn, formatRange, PROTOCOL_HEADER } from './versions.ts'

export interface Inbound {
  /** @throws BatonError PORT_TAKEN, CONFIG_INVALID */
  start(): Promise<void>
  stop(): Promise<void>
  port(): number
  /** Takes a paused connection that a peer has made through this relay. */
  take(connection: Socket, relay: string): void
  /** Shows this certificate on new connections. */
  show(tls: TlsIdentity): void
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
  /** RL1: this node accepts no connections of that cluster. */
  readonly isClosedTo: (cluster: ClusterId) => boolean
  /** Called for each link and question of a process that is no twin. */
  readonly onRequest: (node: NodeId, request: { readonly asks: boolean; readonly isDialOnly: boolean }) => void
  readonly hasRoomFor: (certificate: NodeCertificate) => boolean
  readonly instance: (peer: NodeId | undefined) => ProcessInstance
  /** ID9: whether an earlier process of this node has a link here and answers. Never rejects. */
  readonly earlier: (node: NodeId, newcomer: Newcomer) => Promise<Earlier>
  /** The answer to a plain request of an admitted node; null when there is none. */
  readonly answer?: ((path: string, from: NodeCertificate) => string | null) | undefined
  readonly onAddress?: (node: NodeId, statement: string) => void
  readonly onStatements: (statements: readonly string[]) => Promise<boolean>
  readonly onOpened: (opened: OpenedSocket) => void
  readonly onRefused: (refused: RefusedLink) => void
}

export function inboundLinks(options: InboundOptions): Inbound {
  const { listen, tls, admission, protocol, handshakeMs, instance, earlier, onOpened, onRefused } = options
  const said = { [PROTOCOL_HEADER]: formatRange(protocol) }
  /** Sockets that are not links yet, with their certificate once it is checked. */
  const pending = new Map<TLSSocket, NodeCertificate | null>()
  /** The relay of each connection that came through one, by its ends. */
  const relays = new Map<string, string>()
  /** Connections in the name of one node take turns: once a process is accepted, it counts as the earlier one for the next. */
  const queues = new KeyedQueue<NodeId>()
  const hearUnknown = unknownMembers(options.onStatements)
  const upgrader = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: PACKET_BYTES,
  })
  upgrader.on('headers', (headers, { socket }) => {
    for (const [name, value] of Object.entries(dialOnlyFor(socket as TLSSocket))) headers.push(`${name}: ${value}`)
    headers.push(`${PROTOCOL_HEADER}: ${formatRange(protocol)}`, `${TRIAL_HEADER}: ${TRIAL}`)
    const own = instance(pending.get(socket as TLSSocket)?.node)
    headers.push(`${INSTANCE_HEADER}: ${formatInstance(own)}`)
  })
  const upgrades = http.createServer((request, response) => {
    const from = pending.get(request.socket as TLSSocket)
    const answer = from ? (options.answer?.(request.url ?? '', from) ?? null) : null
    if (answer !== null) return void response.setHeader('connection', 'close').end(answer)
    notUpgraded(request)
    response.writeHead(426, { connection: 'close' }).end()
  })
  const port = new SecurePort({
    tls,
    handshakeMs,
    strangers: options.strangers,
    onSecured: (socket) => void admit(socket),
    onFailed: (failure) => report({ ...failure, by: 'us', node: null }),
  })
  upgrades.on('clientError', (error, socket) => {
    refuseAdmitted(socket as TLSSocket, error.message)
    socket.destroy()
  })
  upgrades.on('upgrade', (request, stream, head) => {
    const socket = stream as TLSSocket
    if (![LINK_PATH, REVERSE_PATH, QUESTION_PATH].includes(request.url ?? '')) {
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
    if (request.url !== QUESTION_PATH && !acceptsDirection(request, socket, certificate)) return
    if (newcomer === null) {
      refuseAdmitted(socket, NO_INSTANCE)
      sendRefusalAnswer(socket, 'protocol', said)
      return
    }
    void queues.run(certificate.node, async () => {
      if (!pending.has(socket)) return
      const asks = request.url === QUESTION_PATH
      const place = placeOf(newcomer, remoteHost(socket))
      const known = await earlier(certificate.node, {
        id: newcomer.id,
        place,
        asks,
        attempt: attemptIn(request.headers),
      })
      if (!pending.has(socket)) return
      if (known.kind === 'none') open(request, socket, head, agreed.protocol, newcomer)
      else if (known.kind === 'later-attempt') socket.destroy()
      else {
        refuseAdmitted(socket, twinRefusal(certificate.node, known.place, place), 'identity-in-use')
        sendRefusalAnswer(socket, 'identity-in-use', { [EARLIER_HEADER]: known.place })
      }
    })
  })

  /** RL1: only one of two nodes may open their link, or two links would cross. The one with the higher id decides: it dials if it only dials. */
  function acceptsDirection(request: IncomingMessage, socket: TLSSocket, { node, cluster }: NodeCertificate): boolean {
    const isHigher = node > admission.self
    if (isHigher && request.url !== REVERSE_PATH) {
      refuseAdmitted(socket, `${node} must wait until ${admission.self} dials it`, 'wrong-direction')
    } else if (!options.isClosedTo(cluster) || (isHigher && relays.has(endsOf(socket)))) {
      return true
    }
    sendRefusalAnswer(socket, 'wrong-direction', dialOnlyFor(socket))
    pending.delete(socket)
    return false
  }

  function dialOnlyFor(socket: TLSSocket): Record<string, string> {
    const cluster = pending.get(socket)?.cluster
    return cluster !== undefined && options.isClosedTo(cluster) ? { [DIAL_ONLY_HEADER]: '1' } : {}
  }

  function open(
    request: IncomingMessage,
    socket: TLSSocket,
    head: Buffer,
    agreed: number,
    theirs: ProcessInstance,
  ): void {
    const certificate = pending.get(socket)
    if (!certificate) return
    const { node, cluster } = certificate
    const asks = request.url === QUESTION_PATH
    options.onRequest(node, { asks, isDialOnly: request.headers[DIAL_ONLY_HEADER] !== undefined })
    if (asks) {
      const address = request.headers[ADDRESS_HEADER]
      if (typeof address === 'string') options.onAddress?.(node, address)
      sendRefusalAnswer(socket, 'wrong-direction', { [NO_TWIN_HEADER]: node, ...dialOnlyFor(socket) })
      pending.delete(socket)
      return
    }
    if (!options.hasRoomFor(certificate)) {
      refuseAdmitted(socket, `${LIMITS.nodesPerCluster} other nodes of ${cluster} have a link already`)
      sendRefusalAnswer(socket, 'protocol', said)
      return
    }
    upgrader.handleUpgrade(request, socket, head, (webSocket) => {
      pending.delete(socket)
      port.release(socket)
      const relay = relays.get(endsOf(socket))
      const peer = { node, cluster, certificate, protocol: agreed, ...(relay === undefined ? {} : { relay }) }
      onOpened({ peer, instance: theirs, attempt: attemptIn(request.headers), webSocket, socket })
    })
  }

  async function admit(socket: TLSSocket): Promise<void> {
    const address = remoteAddress(socket)
    pending.set(socket, null)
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
      if (check.reason === 'unknown-member') return hearUnknown(socket)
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
    report({ reason, why: whyTheyRefuse(reason), by: 'them', address: remoteAddress(socket), node: nodeOf(socket) })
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
    start: () => listenForPeers(port.server, listen),
    stop: () => port.stop(),
    port: () => (port.server.address() as AddressInfo).port,
    take(connection, relay) {
      const ends = endsOf(connection)
      relays.set(ends, relay)
      connection.once('close', () => relays.delete(ends))
      port.take(connection)
    },
    show: (next) => port.show(next),
  }
}

/**
 * MB42: a node that was away cannot verify the certificate of a newcomer, and may reach nobody else. So a connection with a certificate of an unknown
 * member can do one thing: hand over the proofs of the changes.
 * Returns what takes such a connection. The caller ends it after the time of a handshake.
 */
function unknownMembers(take: (statements: readonly string[]) => Promise<boolean>): (socket: TLSSocket) => void {
  const handed = new HandedStatements(take)
  const server = http.createServer((request, response) => {
    if (request.method === 'POST' && request.url === STATEMENTS_PATH) void handed.serve(request, response, null)
    else sendRefusalAnswer(request.socket as TLSSocket, 'unknown-member')
  })
  server.on('upgrade', (_request, socket) => sendRefusalAnswer(socket as TLSSocket, 'unknown-member'))
  server.on('clientError', (_error, socket) => socket.destroy())
  return (socket) => void server.emit('connection', socket)
}
