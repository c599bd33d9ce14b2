/** A relay that speaks the protocol, checks nothing, and misbehaves when a test says so. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { onTestFinished } from 'vitest'
import { type WebSocket, WebSocketServer } from 'ws'
import { RELAY_PATHS, STREAM_UPGRADE } from '../../../node-runtime/src/daemon/links/relay/protocol.ts'
import { certify } from '../adapters/peer-links/mesh.ts'

export interface LyingRelay {
  readonly address: string
  /** What happens to the bytes of streams. `trickles`: they pass slowly, but without a long pause. */
  fault: 'swallows' | 'trickles' | null
  /** The node that gets every call. Null: the one that was called. */
  answerer: string | null
  /** By the name of the node. */
  readonly sessions: ReadonlyMap<string, WebSocket>
}

const ACCEPTED = `HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: ${STREAM_UPGRADE}\r\n\r\n`
const TRICKLE_MS = 100

/** It says that c1-a and c2-a are there. */
export async function lyingRelay(): Promise<LyingRelay> {
  const server = createServer({ ...(await certify('relay')).tls, requestCert: true, rejectUnauthorized: false })
  const upgrader = new WebSocketServer({ noServer: true })
  const sessions = new Map<string, WebSocket>()
  const callers: Duplex[] = []
  const sockets: Duplex[] = []

  function pass(from: Duplex, to: Duplex): void {
    const held: Buffer[] = []
    const timer = setInterval(() => held.length > 0 && to.write(held.shift()!), TRICKLE_MS)
    to.write(ACCEPTED)
    from.on('data', (bytes: Buffer) => {
      if (liar.fault === null) to.write(bytes)
      else if (liar.fault === 'trickles') held.push(bytes)
    })
    from.on('close', () => clearInterval(timer))
  }

  server.on('upgrade', (request, socket, head) => {
    const path = request.url!
    sockets.push(socket.on('error', () => undefined))
    if (path === RELAY_PATHS.session) {
      upgrader.handleUpgrade(request, socket, head, (webSocket) => {
        sessions.set(String((socket as TLSSocket).getPeerCertificate().subject.CN), webSocket)
        webSocket.send(JSON.stringify({ t: 'here', names: ['c1/c1-a', 'c2/c2-a'] }))
      })
    } else if (path.startsWith(RELAY_PATHS.call)) {
      const session = sessions.get(liar.answerer ?? path.split('/').at(-1)!)
      if (session === undefined) socket.destroy()
      else session.send(JSON.stringify({ t: 'call', ticket: String(callers.push(socket) - 1) }))
    } else if (callers[Number(path.split('/').at(-1))] !== undefined) {
      const caller = callers[Number(path.split('/').at(-1))]!
      pass(caller, socket)
      pass(socket, caller)
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  const liar: LyingRelay = {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    fault: null,
    answerer: null,
    sessions,
  }
  return liar
}
