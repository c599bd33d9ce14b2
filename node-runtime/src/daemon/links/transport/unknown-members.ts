/**
 * MB42: a node that was away cannot verify the certificate of a newcomer, and may reach nobody else. So a connection with a certificate of an unknown
 * member can do one thing: hand over the proofs of the changes.
 */
import type { TLSSocket } from 'node:tls'
import { http } from '../../../platform/http/node-http.ts'
import { HandedStatements } from '../handed-statements.ts'
import { STATEMENTS_PATH } from './constants.ts'
import { sendRefusalAnswer } from './refusals.ts'

/** Returns what takes such a connection. The caller ends it after the time of a handshake. */
export function unknownMembers(take: (statements: readonly string[]) => Promise<boolean>): (socket: TLSSocket) => void {
  const handed = new HandedStatements(take)
  const server = http.createServer((request, response) => {
    if (request.method === 'POST' && request.url === STATEMENTS_PATH) void handed.serve(request, response, null)
    else sendRefusalAnswer(request.socket as TLSSocket, 'unknown-member')
  })
  server.on('upgrade', (_request, socket) => sendRefusalAnswer(socket as TLSSocket, 'unknown-member'))
  server.on('clientError', (_error, socket) => socket.destroy())
  return (socket) => void server.emit('connection', socket)
}
