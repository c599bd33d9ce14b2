/**
 * The public server of an own control plane. workerd listens on loopback only: it cannot tell the address of a client, and miniflare adds
 * routes and headers of its own, which outsiders must not reach.
 */

import { once } from 'node:events'
import { createServer as createHttpServer, type IncomingMessage, type Server, ServerResponse } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { SecureContextOptions } from 'node:tls'
import { BatonError, ERROR_CODES } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { DISK_LOW_HEADER } from '@baton/shared/wire/control'
import { listen } from '../../api/listen.ts'
import { OpenRequests } from '../../api/open-requests.ts'
import { limitPipelining } from '../../api/pipelining.ts'
import { joined, readChunks } from '../../api/read-body.ts'
import { refuseBroken } from '../../api/refuse-broken.ts'
import type { Address } from '../../platform/sockets/address.ts'
import { ConnectionPlaces } from '../../platform/sockets/connection-places.ts'
import { entranceFiles } from '../../platform/sockets/open-files.ts'
import { watchSilence } from '../../platform/sockets/silent-socket.ts'
import { type Forwarded, Forwarder } from './forwarder.ts'

/** For a probe that restarts the process. It ignores a full disk: a restart frees nothing, and gives up the space that the journals own. */
export const LIVE_PATH = '/healthz?live'

export interface EntranceOptions {
  readonly listen: Address
  /** Port of workerd on the loopback interface. */
  readonly port: number
  /** Null: plain HTTP, for a proxy in front that speaks TLS. */
  readonly tls: SecureContextOptions | null
  /** Header in which the proxy in front passes the client's address; null: clients connect directly. */
  readonly clientAddressHeader: string | null
  /** The session of a node that sends nothing for this long is closed. Default 60 s. */
  readonly silentMs?: number
  /** LM2. Default: what the limit of open files allows. */
  readonly connections?: number
  readonly disk?: { readonly low: number | null; readonly cannotStore: boolean }
  /** Called for each connection that is closed because there are too many. */
  readonly onCrowded?: (address: string) => void
}

/** Headers that miniflare obeys, and those in which the Worker expects what the platform has checked. */
const RESERVED = /^(mf|cf)-/
/** A node reports or pings every few seconds. */
const SESSION_SILENT_MS = 60_000
const ARRIVAL = {
  headersTimeout: LIMITS.apiHeadersMs,
  requestTimeout: LIMITS.apiRequestMs,
  connectionsCheckingInterval: 1_000,
}
const NO_BODY = new Uint8Array(0)
const TOO_LONG = new Uint8Array(LIMITS.controlBodyBytes + 1)

/** Resolves when it listens. @throws BatonError PORT_TAKEN, CONFIG_INVALID */
export async function openEntrance(options: EntranceOptions): Promise<Server> {
  const { port, tls, clientAddressHeader, connections = entranceFiles().connections } = options
  const forwarder = new Forwarder(port, connections)
  const open = new OpenRequests()
  const places = new ConnectionPlaces(connections, ({ remoteAddress }) =>
    options.onCrowded?.(remoteAddress ?? 'unknown'),
  )
  const server =
    tls === null
      ? createHttpServer(ARRIVAL)
      : createHttpsServer({ ...ARRIVAL, ...tls, handshakeTimeout: LIMITS.apiHeadersMs })
  server.on('connection', (connection: Socket) => places.add(connection))
  server.on(tls === null ? 'connection' : 'secureConnection', (socket) =>
    limitPipelining(socket, () => open.isFull(socket)),
  )
  /** The latest answer on each connection. */
  const answers = new WeakMap<Duplex, ServerResponse>()
  server.on('clientError', (error, socket) => refuseBroken(error, socket, answers.get(socket), () => undefined))
  server.on('request', (request, response) => {
    if (options.disk?.low != null) response.setHeader(DISK_LOW_HEADER, options.disk.low)
    open.add(request, response)
    answers.set(request.socket, response)
    places.serves(request, response, clientAddress(request, clientAddressHeader))
    void pass(response, async () => ({ body: await wholeBody(response, open) }))
  })
  server.on('upgrade', (request: IncomingMessage, stream: Duplex, head: Buffer) => {
    const socket = stream as Socket
    socket.on('error', () => socket.destroy())
    const isWebSocket = request.method === 'GET' && request.headers.upgrade?.toLowerCase() === 'websocket'
    const response = isWebSocket ? lastAnswerTo(request) : null
    if (response === null) return void socket.destroy()
    // A node answers its challenge at once, and the Worker closes the connection after a wrong answer.
    const { bytesRead } = socket
    places.use(socket, () => socket.bytesRead > bytesRead, clientAddress(request, clientAddressHeader))
    watchSilence(socket, { silentMs: options.silentMs ?? SESSION_SILENT_MS, onSilent: () => socket.destroy() })
    void pass(response, async () => ({ body: NO_BODY, head }))
  })
  await listen(server, options.listen, '--listen')
  return server

  async function pass(response: ServerResponse, read: () => Promise<Omit<Forwarded, 'path'>>): Promise<void> {
    try {
      const path = prepare(response.req, clientAddressHeader)
      const cause = options.disk?.cannotStore ? DISK_FULL : undefined
      // RG14: a proxy then moves to the spare.
      if (cause !== undefined && path !== LIVE_PATH && path.split('?')[0] === '/healthz') throw cause
      await forwarder.forward(response, { path, cause, ...(await read()) })
    } catch (error) {
      refuse(response, error instanceof BatonError ? error : UNAVAILABLE)
    }
  }
}

/** LM3: only a complete request reaches workerd, and only one of each connection at a time. @throws BatonError BAD_REQUEST, BUSY */
async function wholeBody(response: ServerResponse, open: OpenRequests): Promise<Uint8Array> {
  if (response.socket === null) await once(response, 'socket')
  const room = open.body(response.req)
  response.once('close', room.release)
  try {
    return joined(await readChunks(response.req, LIMITS.controlBodyBytes, () => undefined, room))
  } catch (error) {
    // The Worker refuses a body that is too long itself, and records that (RG11).
    if ((error as BatonError).code === 'BODY_TOO_LARGE') return TOO_LONG
    throw error
  }
}

/** For a request for a WebSocket that is refused. Null when an earlier request on its connection is not answered yet. */
function lastAnswerTo(request: IncomingMessage): ServerResponse | null {
  const response = new ServerResponse(request)
  response.shouldKeepAlive = false
  try {
    response.assignSocket(request.socket)
  } catch {
    return null
  }
  return response.once('finish', () => request.socket.destroySoon())
}

const UNAVAILABLE = new BatonError('UNREACHABLE', 'the control plane does not answer', {
  remedy: 'retry in a few seconds; if this lasts, see the log of baton control-plane run',
})

const DISK_FULL = new BatonError(
  'STORAGE_FULL',
  'the disk of the control plane is full or refuses writes, so it cannot store a decision',
  {
    remedy:
      'free space on the disk of its data folder, check its quota and its mount, or let its address lead to a spare',
  },
)

/** Removes what only the platform may say, and adds the client's address. Returns the path with its query. @throws BatonError BAD_REQUEST, NOT_FOUND */
function prepare(request: IncomingMessage, clientAddressHeader: string | null): string {
  const url = URL.parse(request.url ?? '', 'http://localhost')
  if (url === null || !url.pathname.startsWith('/'))
    throw new BatonError('BAD_REQUEST', 'the request has no valid path')
  if (url.pathname.startsWith('/cdn-cgi/'))
    throw new BatonError('NOT_FOUND', `no route ${request.method} ${url.pathname}`)
  for (const name of Object.keys(request.headers)) if (RESERVED.test(name)) delete request.headers[name]
  request.headers['cf-connecting-ip'] = clientAddress(request, clientAddressHeader)
  return url.pathname + url.search
}

/** A proxy appends the address of its client to the header, so only the last one is not the client's own word. */
function clientAddress({ headers, socket }: IncomingMessage, header: string | null): string {
  const given = header === null ? undefined : headers[header.toLowerCase()]
  const last = [given ?? []].flat().join(',').split(',').at(-1)!.trim()
  return last === '' ? (socket.remoteAddress ?? 'unknown').replace(/^::ffff:/, '') : last
}

function refuse(answer: ServerResponse, error: BatonError): void {
  const { status } = ERROR_CODES[error.code]
  if (answer.headersSent) answer.destroy()
  else answer.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(error))
}
