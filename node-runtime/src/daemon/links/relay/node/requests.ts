/** One connection of a node to a relay, up to the answer to its request. */
import { once } from 'node:events'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { isIP, type Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { WebSocket } from 'ws'
import { http } from '../../../../platform/http/node-http.ts'
import { USER_AGENT } from '../../../../platform/program/version.ts'
import { parseAddress } from '../../../../platform/sockets/address.ts'
import type { TlsIdentity } from '../../../../platform/sockets/tls-options.ts'
import { diallingContext } from '../../../../platform/sockets/tls-options.ts'
import { tlsOver } from '../../../../platform/sockets/tls-over.ts'
import { postStatements } from '../../handed-statements.ts'
import type { Way } from '../../transport/way.ts'
import { NEWS_BYTES, RELAY_PATHS, RELAY_REFUSAL_HEADER, RELAY_REFUSALS, STREAM_UPGRADE } from '../protocol.ts'

export interface RelayTarget {
  /** To the relay itself. */
  readonly way: Way
  readonly tls: TlsIdentity
  /** Also ends the connection after the answer. */
  readonly signal: AbortSignal
}

export class RelayRefused extends Error {
  readonly refusal: string

  constructor({ headers }: IncomingMessage) {
    const refusal = String(headers[RELAY_REFUSAL_HEADER])
    super(Object.entries(RELAY_REFUSALS).find(([known]) => known === refusal)?.[1] ?? 'what answers there is no relay')
    this.refusal = refusal
  }
}

/** Resolves with a paused connection to the other node. @throws Error with a sentence for operators, as all of these */
export async function openStream(target: RelayTarget, path: string): Promise<Socket> {
  const socket = await secured(target)
  const headers = { ...USER_AGENT, connection: 'upgrade', upgrade: STREAM_UPGRADE }
  const request = http.get({ path, headers, createConnection: () => socket })
  return new Promise((resolve, reject) => {
    onFailure(request, socket, reject)
    request.once('upgrade', (_response, _socket, head) => {
      socket.pause()
      if (head.length > 0) socket.unshift(head)
      resolve(socket)
    })
  })
}

/** The WebSocket is paused. */
export async function openSession(target: RelayTarget): Promise<{ webSocket: WebSocket; socket: TLSSocket }> {
  const socket = await secured(target)
  const options = { createConnection: (() => socket) as never, perMessageDeflate: false, maxPayload: NEWS_BYTES }
  const webSocket = new WebSocket(`ws://relay${RELAY_PATHS.session}`, { ...options, headers: USER_AGENT })
  return new Promise((resolve, reject) => {
    webSocket.on('error', reject)
    webSocket.once('unexpected-response', (_request, response) => {
      reject(new RelayRefused(response))
      socket.destroy()
    })
    webSocket.once('open', () => {
      webSocket.pause()
      resolve({ webSocket, socket })
    })
  })
}

/** Whether the relay has looked at them. */
export async function handIn(target: RelayTarget, statements: readonly string[]): Promise<boolean> {
  return postStatements(await secured(target), RELAY_PATHS.statements, statements, target.signal)
}

function onFailure(request: ClientRequest, socket: Socket, reject: (error: Error) => void): void {
  request.on('error', reject)
  request.once('response', (response) => {
    reject(new RelayRefused(response.on('error', () => undefined)))
    socket.destroy()
  })
  socket.once('close', () => reject(new Error('the connection was closed')))
}

async function secured({ way, tls, signal }: RelayTarget): Promise<TLSSocket> {
  const host = parseAddress(way.address)?.host ?? ''
  const socket = tlsOver({
    socket: await way.open(signal),
    secureContext: diallingContext(tls),
    // Some firewalls allow connections by this name.
    ...(isIP(host) === 0 ? { servername: host } : {}),
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  })
  socket.on('error', () => socket.destroy())
  await once(socket, 'secureConnect', { signal })
  return socket
}
