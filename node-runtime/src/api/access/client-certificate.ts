/** API13: TLS checks a client's certificate once, in the handshake. Later it may expire, and its authority may leave the list. */
import type { X509Certificate } from 'node:crypto'
import type { Server, Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { endsOf } from '../../platform/sockets/connection-places.ts'
import { whyOutOfDate } from '../../setup/config/pem.ts'

type Authorities = readonly X509Certificate[]

/** The certificate itself must be there too, whatever Node says of a resumed session. */
export function hasValidCertificate(socket: Socket): boolean {
  const certificate = socket instanceof TLSSocket && socket.authorized ? socket.getPeerX509Certificate() : undefined
  return certificate !== undefined && whyOutOfDate(certificate, Date.now()) === null
}

/** Returns what to call with each new list. When an authority has left it, that closes every connection which may rest on this authority. */
export function followAuthorities(server: Server, first: Authorities): (next: Authorities) => void {
  /** A plain socket during the handshake. */
  const open = new Map<string, Socket>()
  server.on('connection', (socket) => {
    const ends = endsOf(socket)
    open.set(ends, socket)
    socket.once('close', () => open.delete(ends))
  })
  server.on('secureConnection', (socket: TLSSocket) => {
    if (open.has(endsOf(socket))) open.set(endsOf(socket), socket)
  })
  let present = first
  return (next) => {
    const hasLeft = present.some((old) => !next.some(({ raw }) => raw.equals(old.raw)))
    present = next
    if (!hasLeft) return
    const roots = next.filter((authority) => authority.checkIssued(authority))
    for (const socket of open.values()) if (!needsOnly(roots, socket)) socket.destroy()
  }
}

/** Node does not show a server the chain above a client's certificate. So the client of an intermediate authority must connect again. */
function needsOnly(roots: Authorities, socket: Socket): boolean {
  if (!(socket instanceof TLSSocket)) return false
  if (!socket.authorized) return true
  const certificate = socket.getPeerX509Certificate()
  if (certificate === undefined) return true
  return roots.some((root) => certificate.checkIssued(root) && certificate.verify(root.publicKey))
}
