/**
 * One HTTP request and its complete answer, on its own connection, through the company's proxy if there is one. It uses `node:http`, which `ws` has
 * loaded anyway: a node sends such requests when something fails, and loading an HTTP client then would cost a master 60 to 130 ms of its event loop
 * and 7 to 28 MB (measured).
 */

import { once } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { type DetailedPeerCertificate, getCACertificates, TLSSocket } from 'node:tls'
import { stopInAnswer } from '@baton/shared/base/platform-limit'
import { lookup } from '../program/name-lookups.ts'
import { USER_AGENT } from '../program/version.ts'
import { notAuthorized } from '../sockets/not-authorized.ts'
import { jsonIn } from '../text/json-in.ts'
import { tunnelAgent } from './forward-proxy/tunnel-agent.ts'
import { http } from './node-http.ts'
import { wholeAnswer } from './whole-answer.ts'

/** Whom to trust besides the certificate authorities that Node knows. */
export interface ServerTrust {
  /** PEM. */
  readonly ca?: string | undefined
  /** Asked about a server that no certificate authority vouches for, before anything is sent to it. */
  readonly isKnown?: ((socket: TLSSocket) => Promise<boolean>) | undefined
  /** The server is a node, and nodes are asked without the company's proxy. */
  readonly isNode?: boolean | undefined
}

export interface HttpQuestion extends ServerTrust {
  /** A POST with this JSON text; without it the request is a GET. */
  readonly body?: string
  readonly headers?: Readonly<Record<string, string>>
  /** A longer answer is not read completely. 0: only status and headers count, and the exchange ends with them. */
  readonly answerBytesMax: number
  /** Aborts the exchange at any point. */
  readonly signal: AbortSignal
  /** Called with the certificate of a server that speaks TLS, and its chain. */
  readonly onCertificate?: (certificate: DetailedPeerCertificate) => void
}

export interface HttpAnswer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  /** Undefined when the answer is too long, cut short or not JSON. */
  readonly json: unknown
}

/** @throws Error without an answer, or when `signal` ends the exchange */
export async function exchange(url: string, question: HttpQuestion): Promise<HttpAnswer> {
  const { body, headers = {}, ca, answerBytesMax, signal } = question
  const isKnown = url.startsWith('https:') ? question.isKnown : undefined
  const send = url.startsWith('https:') ? httpsRequest : http.request
  const bytes = body === undefined ? undefined : Buffer.from(body)
  const own = bytes === undefined ? {} : { 'content-type': 'application/json', 'content-length': bytes.length }
  const method = bytes === undefined ? 'GET' : 'POST'
  const trust = { ...(ca && { ca: [...getCACertificates(), ca] }), ...(isKnown && { rejectUnauthorized: false }) }
  const agent = question.isNode ? false : (tunnelAgent(url) ?? false)
  const request = send(url, { method, agent, lookup, headers: { ...USER_AGENT, ...headers, ...own }, signal, ...trust })
  // An error after the answer has begun shows when its body is read.
  request.on('error', () => undefined)
  try {
    if (isKnown !== undefined) {
      const [socket] = (await once(request, 'socket', { signal })) as [TLSSocket]
      await once(socket, 'secureConnect', { signal })
      if (!socket.authorized && !(await isKnown(socket))) throw notAuthorized(socket)
      if (socket.destroyed) throw new Error('the connection closed')
    }
    request.end(bytes)
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    if (response.socket instanceof TLSSocket) question.onCertificate?.(response.socket.getPeerCertificate(true))
    const json = answerBytesMax === 0 ? undefined : await jsonOf(response, answerBytesMax)
    signal.throwIfAborted()
    return { status: response.statusCode ?? 0, headers: response.headers, json }
  } finally {
    request.destroy()
  }
}

/** Undefined when it is too long, cut short or not JSON. CP5, CP7: a page with which Cloudflare has stopped the request becomes a coded error. */
export async function jsonOf(response: IncomingMessage, bytesMax: number): Promise<unknown> {
  const text = await wholeAnswer(response, bytesMax).catch(() => '')
  return (
    jsonIn(text) ?? ((response.statusCode ?? 0) >= 400 ? stopInAnswer(response.headers, text)?.toJSON() : undefined)
  )
}

/** Some errors of Node have a code but no message. */
export function failureOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.message || String((error as NodeJS.ErrnoException).code)
}
