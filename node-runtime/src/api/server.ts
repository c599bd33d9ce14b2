import { setMaxListeners } from 'node:events'
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { Allowance } from '@baton/shared/base/allowance'
import type { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { withoutYield } from '@baton/shared/base/long-work'
import { http } from '../platform/http/node-http.ts'
import { DEFAULT_LIMITS, type MemoryLimits } from '../platform/memory-budget.ts'
import type { ReportLimit } from '../platform/metrics/table.ts'
import type { Address } from '../platform/sockets/address.ts'
import { ConnectionPlaces } from '../platform/sockets/connection-places.ts'
import { type Access, isHiddenFrom, judgeRequest, whyRefused } from './access/access.ts'
import { AdmittedConnections } from './access/admitted.ts'
import { followAuthorities } from './access/client-certificate.ts'
import { pathOf, withoutReasons } from './access/credentials.ts'
import { createTlsServer } from './access/tls-server.ts'
import { type ApiReports, answerError } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'
import { listen } from './listen.ts'
import { type MainThread, STATE_PATHS, type StatePath } from './main-thread.ts'
import { noRoom, OpenRequests } from './open-requests.ts'
import { limitPipelining } from './pipelining.ts'
import { PROBES } from './probes.ts'
import { refuseBroken } from './refuse-broken.ts'
import type { Stale } from './stale.ts'
import { GENESIS_HEADER, NODE_HEADER, STALE_HEADER } from './stale.ts'
import { handleSubmit, send } from './submit-handler.ts'
import { sourceOf, TimeSlices } from './time-slices.ts'

export interface ApiServer {
  /** The address in use, with the actual port if port 0 was configured. */
  readonly address: Address
  /** API13: shows the present certificate to new connections, and ends those whose access was taken away. */
  accessChanged(): void
  /** Accepts no new connections, cuts subscribers, waits up to `graceMs` for running requests, then closes the rest (API8). */
  stop(graceMs?: number): Promise<void>
}

export interface ApiOptions extends ApiReports {
  readonly listen: Address
  /** Who may use the API, and its TLS. Default: everybody, over plain HTTP. */
  readonly access?: Access
  /** Time limits for a whole request and for its headers to arrive. Default: `LIMITS.apiRequestMs`, `LIMITS.apiHeadersMs`. */
  readonly requestMs?: number
  readonly headersMs?: number
  /** LM2: what the open files allow. */
  readonly connections?: number
  readonly memory?: MemoryLimits
  readonly reached?: ReportLimit
  /** API25: asked when an answer leaves. */
  readonly stale?: () => Stale | null
  /** The hash of genesis, which the answers to reads name. */
  readonly genesis?: Hash
  /** Every answer names it. */
  readonly node?: string
  /** Default: those of `LIMITS`. */
  readonly streamBounds?: ApiPorts['streamBounds']
}

/** Load balancers keep idle connections for 60 s. If the node closed them earlier, requests in flight would be lost. */
const KEEP_ALIVE_MS = 65_000

/** Starts the local HTTP API of a node. @throws BatonError PORT_TAKEN, CONFIG_INVALID */
export async function serveApi(
  mainThread: MainThread,
  chain: ApiPorts['chain'],
  options: ApiOptions,
): Promise<ApiServer> {
  const { listen: address, report, refused, requestMs = LIMITS.apiRequestMs, headersMs = LIMITS.apiHeadersMs } = options
  const { access, memory = DEFAULT_LIMITS, reached = () => undefined } = options
  const connections = Math.min(options.connections ?? LIMITS.apiConnections, memory.connections)
  // A subscriber is always busy, and must leave connections to requests.
  const streamBounds = {
    subscribers: Math.min(LIMITS.subscribers, Math.floor(connections / 2)),
    bytes: memory.subscriberBytes,
    ...options.streamBounds,
  }
  const places = new ConnectionPlaces(connections, () => reached('api-connections'))
  const slices = new TimeSlices(reached)
  const open = new OpenRequests(reached, memory)
  const admitted = new AdmittedConnections()
  const stop = new AbortController()
  const { signal: stopping } = stop
  setMaxListeners(0, stopping)
  /** RG11. */
  const reported = ({ socket }: IncomingMessage, error: BatonError | null) => {
    if (error === null) return null
    const { code, message: why } = error
    refused({ event: 'request-refused', kind: code, source: socket.remoteAddress ?? 'unknown', code, why })
    return error
  }
  const refusal = (request: IncomingMessage) =>
    access === undefined ? null : reported(request, whyRefused(access, request))
  const ports = {
    mainThread: limitCalls(mainThread, memory.calls, reached),
    chain,
    slices,
    open,
    reached,
    report,
    refused,
    refusal,
    stopping,
    streamBounds,
  }
  let routes: Promise<RequestListener> | undefined
  /** The latest answer on each connection. */
  const answers = new WeakMap<Duplex, ServerResponse>()
  // Without this, a connection that was busy when `stop` was called would stay open after its answer.
  const closeIfStopping = () => {
    if (stopping.aborted) server.closeIdleConnections()
  }
  const serve = (request: IncomingMessage, response: ServerResponse): void => {
    if (open.isFull(request.socket)) {
      request.socket.destroy()
      return
    }
    open.add(request, response)
    places.serves(request, response)
    response.once('finish', closeIfStopping)
    answers.set(request.socket, response)
    const judged = access === undefined ? null : judgeRequest(access, request)
    if (!(judged instanceof Promise)) return void answer(request, response, judged)
    judged.then(
      // A client that has left has had its last event, which a handler would wait for.
      (forbidden) => request.socket.destroyed || answer(request, response, forbidden),
      (error: unknown) => send(response, answerError(error, 'a request', report)),
    )
  }
  const answer = (request: IncomingMessage, response: ServerResponse, forbidden: BatonError | null): void => {
    if (reported(request, forbidden) !== null) {
      send(response, answerError(forbidden, 'a request', report))
      return
    }
    admitted.add(request, response)
    if (options.node !== undefined) response.setHeader(NODE_HEADER, options.node)
    if (handleSubmit(ports, request, response)) return
    route(request, response).catch((error: unknown) =>
      send(response, answerError(error, `${request.method} ${request.url}`, report)),
    )
  }
  const route = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const source = sourceOf(request)
    // Load balancers and monitoring ask every node, so their requests do not need the routes.
    const isRead = request.method === 'GET' || request.method === 'HEAD'
    if (isRead && options.genesis !== undefined) response.setHeader(GENESIS_HEADER, options.genesis)
    const probe = PROBES.get(`${isRead ? 'GET' : request.method} ${pathOf(request)}`)
    if (isRead && access !== undefined && isHiddenFrom(access, request)) {
      const answer = await (probe?.(ports, request) ?? ports.mainThread.state(source, pathOf(request) as StatePath))
      return send(response, withoutReasons(answer))
    }
    if (probe !== undefined) return send(response, await probe(ports, request))
    const path = isRead ? STATE_PATHS.find((known) => known === request.url) : undefined
    if (path !== undefined) return send(response, await ports.mainThread.state(source, path))
    routes ??= import('./hono-listener.ts').then(({ honoListener }) => honoListener(ports))
    const listener = await routes
    const handled = () => {
      // The client may have disconnected while the request waited.
      if (!request.socket.destroyed) void listener(request, response)
    }
    await slices.run(source, withoutYield(handled))
  }
  const limits = {
    requireHostHeader: false,
    requestTimeout: requestMs,
    headersTimeout: headersMs,
    keepAliveTimeout: KEEP_ALIVE_MS,
    connectionsCheckingInterval: Math.min(1_000, headersMs),
    maxHeaderSize: 16 * 1024,
    noDelay: true,
    ServerResponse: sayingStale(options.stale ?? (() => null)),
  }
  const tls = access?.secrets().tls ?? null
  const secured = tls === null ? null : createTlsServer(limits, tls, serve)
  const server = secured ?? http.createServer(limits, serve)
  server.on('connection', (connection: Socket) => places.add(connection))
  // With TLS, a connection has a parser only after its handshake.
  server.on(tls === null ? 'connection' : 'secureConnection', (socket) =>
    limitPipelining(socket, () => open.isFull(socket)),
  )
  // Closes a connection that is idle for too long, or whose client does not read its answer, but not one that waits for an answer.
  server.setTimeout(LIMITS.apiAnswerMs, (socket) => {
    if (answers.get(socket)?.headersSent !== false) socket.destroy()
  })
  server.on('clientError', (error, socket) => refuseBroken(error, socket, answers.get(socket), refused))
  const authorities = access?.secrets().authorities
  const takeAuthorities = authorities ? followAuthorities(server, authorities) : null
  await listen(server, address, 'listen.api')
  const { port } = server.address() as AddressInfo
  return {
    address: { host: address.host, port },
    accessChanged() {
      const secrets = access?.secrets()
      if (secrets?.tls) secured?.setSecureContext(secrets.tls)
      if (secrets?.authorities) takeAuthorities?.(secrets.authorities)
      admitted.endRefused(refusal)
    },
    stop(graceMs = 2_000) {
      stop.abort()
      return new Promise((resolve) => {
        const timer = setTimeout(() => server.closeAllConnections(), graceMs)
        server.close(() => {
          clearTimeout(timer)
          slices.stop()
          resolve()
        })
        server.closeIdleConnections()
      })
    },
  }
}

/** API25. No route can forget it, and it is as new as the answer. */
function sayingStale(stale: () => Stale | null): typeof http.ServerResponse {
  return class<Request extends IncomingMessage> extends http.ServerResponse<Request> {
    override writeHead(...values: readonly unknown[]): this {
      const why = stale()
      if (why !== null) this.setHeader(STALE_HEADER, why)
      return Reflect.apply(super.writeHead, this, values)
    }
  }
}

/**
 * API16: a question to the main thread stays open when its client has left. While the main thread hangs, they would pile up.
 * Beyond `most` open calls, each function rejects with BUSY, except for sources that have few (LM3).
 */
export function limitCalls(
  mainThread: MainThread,
  most: number = DEFAULT_LIMITS.calls,
  reached: ReportLimit = () => undefined,
): MainThread {
  const open = new Allowance(most)
  async function call(name: keyof MainThread, ...values: readonly unknown[]): Promise<unknown> {
    // A function that takes a source takes it first. Each of the others counts as a source of its own.
    const source = typeof values[0] === 'string' ? values[0] : name
    if (!open.has(source, 1)) {
      reached('api-calls')
      throw noRoom('requests: it has not answered earlier ones yet')
    }
    open.take(source, 1)
    try {
      return await Reflect.apply(mainThread[name], mainThread, values)
    } finally {
      open.giveBack(source, 1)
    }
  }
  return new Proxy(mainThread, { get: (_, name: keyof MainThread) => call.bind(null, name) })
}
