/**
 * Connects through the company's proxy with CONNECT, also without TLS: a WebSocket needs it. `node:http` alone cannot do that in every version that
 * Baton runs on, and an HTTP client would cost a master tens of milliseconds to load.
 */

import type { Agent as HttpAgent, IncomingMessage } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import type { Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { lookup } from '../../program/name-lookups.ts'
import { USER_AGENT } from '../../program/version.ts'
import { bareHost, formatAddress } from '../../sockets/address.ts'
import { tlsOver } from '../../sockets/tls-over.ts'
import { http } from '../node-http.ts'
import { type ForwardProxy, proxyFor } from './proxy-for.ts'

const CONNECT_MS = 5_000

/** The agent for one request or WebSocket; undefined for a direct connection. @throws BatonError CONFIG_INVALID */
export function tunnelAgent(address: string, environment: NodeJS.ProcessEnv = process.env): HttpAgent | undefined {
  const url = new URL(address)
  const proxy = proxyFor(url, environment)
  if (proxy === null) return undefined
  const secure = url.protocol === 'https:' || url.protocol === 'wss:'
  const target = formatAddress({
    host: bareHost(url.hostname),
    port: Number(url.port || (secure ? 443 : 80)),
  })
  const agent = secure ? new HttpsAgent() : new http.Agent()
  agent.createConnection = (options, done) => {
    openTunnel(proxy, target).then(
      (socket) => done!(null, secure ? tlsOver({ ...(options as ConnectionOptions), socket }) : socket),
      (error: Error) => done!(error, undefined as never),
    )
    return undefined
  }
  return agent
}

/** @param target `host:port` @throws Error with a sentence for operators */
export function openTunnel(
  { secure, host, port, authorization }: ForwardProxy,
  target: string,
  signal?: AbortSignal,
): Promise<Socket> {
  const name = `the proxy ${formatAddress({ host, port })}`
  return new Promise((resolve, reject) => {
    const request = (secure ? httpsRequest : http.request)({
      host,
      port,
      lookup,
      method: 'CONNECT',
      path: target,
      agent: false,
      signal,
      headers: {
        ...USER_AGENT,
        host: target,
        ...(authorization === null ? {} : { 'proxy-authorization': authorization }),
      },
    })
    const timer = setTimeout(() => request.destroy(new Error(`no answer within ${CONNECT_MS} ms`)), CONNECT_MS)
    request.once('close', () => clearTimeout(timer))
    request.once('error', (error) => reject(new Error(`${name} cannot be used: ${error.message}`, { cause: error })))
    request.once('connect', ({ statusCode = 0, headersDistinct }: IncomingMessage, socket: Socket, head: Buffer) => {
      clearTimeout(timer)
      if (statusCode >= 200 && statusCode < 300) {
        if (head.length > 0) socket.unshift(head)
        resolve(socket)
        return
      }
      socket.destroy()
      const offers = headersDistinct['proxy-authenticate'] ?? []
      const why = statusCode === 407 ? wantedLogin(offers, target) : `answered HTTP ${statusCode} for ${target}`
      reject(new Error(`${name} ${why}`))
    })
    // A proxy that does not know CONNECT answers like a server.
    request.once('response', (response) => {
      response.destroy()
      reject(new Error(`${name} answered HTTP ${response.statusCode} for ${target}`))
    })
    request.end()
  })
}

/** @param offers the headers `Proxy-Authenticate`. Each lists schemes with their parameters (RFC 9110, section 11.7.1) */
function wantedLogin(offers: readonly string[], target: string): string {
  const items = offers.flatMap((offer) => offer.replace(/"(?:[^"\\]|\\.)*"/g, '""').split(','))
  const schemes = [...new Set(items.flatMap((item) => /^\s*([\w-]{1,32})(?:\s*$|\s+[^\s=])/.exec(item)?.[1] ?? []))]
  if (schemes.length === 0 || schemes.some((scheme) => /^basic$/i.test(scheme)))
    return `wants another user name and password for ${target}`
  return `wants a login by ${schemes.slice(0, 4).join(' or ')} for ${target}, and Baton has only Basic: have this host exempted from the login, or use a local proxy that logs in`
}
