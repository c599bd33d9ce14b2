/**
 * The public server of an own control plane. workerd listens on loopback only: it cannot tell the address of a client, and miniflare adds
 * routes and headers of its own, which outsiders must not reach.
 */
import { createServer as createHttpServer, type IncomingMessage, type Server, ServerResponse } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { SecureContextOptions } from 'node:tls'
import { BatonError, ERROR_CODES } from '@baton/shared/errors'
import { createProxyServer } from 'httpxy'
import { watchSilence } from '../adapters/silent-socket.ts'
import { listen } from '../api/listen.ts'
import { rawAnswer } from '../api/refuse-broken.ts'
import type { Address } from '../config/types.ts'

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
}

/** Headers that miniflare obeys, and those in which the Worker expects what the platform has checked. */
const RESERVED = /^(mf|cf)-/
const ANSWER_MS_MAX = 60_000
/** A node reports or pings every few seconds. */
const SESSION_SILENT_MS = 60_000

/** Resolves when it listens. @throws BatonError PORT_TAKEN, CONFIG_INVALID */
export async function openEntrance(options: EntranceOptions): Promise<Server> {
  const { port, tls } = options
  const proxy = createProxyServer({ target: { host: '127.0.0.1', port }, proxyTimeout: ANSWER_MS_MAX })
  proxy.on('error', (_, __, answer) => answer !== undefined && refuse(answer as ServerResponse | Socket, UNAVAILABLE))
  const server = tls === null ? createHttpServer() : createHttpsServer({ ...tls })
  server.on('request', (request, response) => {
    const refusal = prepare(request, options)
    if (refusal === null) void proxy.web(request, response)
    else refuse(response, refusal)
  })
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    socket.on('error', () => socket.destroy())
    const refusal = prepare(request, options)
    // The proxy closes its connection to workerd only after an error or an orderly end.
    const onSilent = () => socket.destroy(new Error('the node is silent'))
    watchSilence(socket as Socket, { silentMs: options.silentMs ?? SESSION_SILENT_MS, onSilent })
    if (refusal === null) void proxy.ws(request, socket as Socket, {}, head)
    else refuse(socket as Socket, refusal)
  })
  await listen(server, options.listen, '--listen')
  return server
}

const UNAVAILABLE = new BatonError('UNREACHABLE', 'the control plane does not answer', {
  remedy: 'retry in a few seconds; if this lasts, see the log of baton control-plane run',
})

/** Removes what only the platform may say, and adds the client's address. Returns why the request is refused, or null. */
function prepare(request: IncomingMessage, { clientAddressHeader }: EntranceOptions): BatonError | null {
  const path = URL.parse(request.url ?? '', 'http://localhost')?.pathname
  if (path === undefined) return new BatonError('BAD_REQUEST', 'the request has no valid path')
  if (path.startsWith('/cdn-cgi/')) return new BatonError('NOT_FOUND', `no route ${request.method} ${path}`)
  for (const name of Object.keys(request.headers)) if (RESERVED.test(name)) delete request.headers[name]
  request.headers['cf-connecting-ip'] = clientAddress(request, clientAddressHeader)
  return null
}

/** A proxy appends the address of its client to the header, so only the last one is not the client's own word. */
function clientAddress({ headers, socket }: IncomingMessage, header: string | null): string {
  const given = header === null ? undefined : headers[header.toLowerCase()]
  const last = [given ?? []].flat().join(',').split(',').at(-1)!.trim()
  return last === '' ? (socket.remoteAddress ?? 'unknown').replace(/^::ffff:/, '') : last
}

function refuse(answer: ServerResponse | Socket, error: BatonError): void {
  const { status } = ERROR_CODES[error.code]
  if (!(answer instanceof ServerResponse)) answer.end(rawAnswer(status, error))
  else if (answer.headersSent) answer.destroy()
  else answer.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(error))
}
