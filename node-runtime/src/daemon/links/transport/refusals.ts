/** Sends the reason of a refusal in one HTTP header, so that both logs name the same reason. */
import type { IncomingHttpHeaders } from 'node:http'
import type { TLSSocket } from 'node:tls'
import { PEER_REFUSALS, type PeerRefusal } from '@baton/shared/wire/peer-links'
import { FAREWELL_MS, LINK_PATH, REFUSAL_HEADER } from './constants.ts'

/** Server side: instead of accepting an upgrade. */
export function sendRefusalAnswer(
  socket: TLSSocket,
  reason: PeerRefusal,
  more: Readonly<Record<string, string>> = {},
): void {
  sendForbidden(socket, { [REFUSAL_HEADER]: reason, ...more })
}

export function sendForbidden(socket: TLSSocket, said: Readonly<Record<string, string>>): void {
  const headers = Object.entries({ ...said, 'content-length': '0', connection: 'close' })
  const lines = headers.map(([name, value]) => `${name}: ${value}\r\n`)
  sendLast(socket, `HTTP/1.1 403 Forbidden\r\n${lines.join('')}\r\n`)
}

/** Client side: instead of requesting an upgrade. */
export function sendRefusalRequest(socket: TLSSocket, reason: PeerRefusal): void {
  sendLast(
    socket,
    `GET ${LINK_PATH} HTTP/1.1\r\nhost: peer\r\n${REFUSAL_HEADER}: ${reason}\r\nconnection: close\r\n\r\n`,
  )
}

/** The reason that the other side sent; null if it sent none or an unknown one. */
export function refusalIn(headers: IncomingHttpHeaders): PeerRefusal | null {
  const value = headers[REFUSAL_HEADER]
  return PEER_REFUSALS.find((reason) => reason === value) ?? null
}

/** What it means when the other side refuses the certificate of this node. */
export function whyTheyRefuse(reason: PeerRefusal): string {
  if (reason === 'former-member') return 'it says that the member of this node has left the network'
  if (reason === 'unknown-member') return 'it has not learned of the admission of this member yet'
  return 'it does not accept the certificate of this node'
}

/** Unread data would make the kernel reset the connection and discard the text, so it is read and thrown away. */
export function sendLast(socket: TLSSocket, text = ''): void {
  if (socket.destroyed) return
  socket.resume()
  if (socket.writable) socket.end(text)
  const impatience = setTimeout(() => socket.destroy(), FAREWELL_MS)
  socket.once('close', () => clearTimeout(impatience))
}
