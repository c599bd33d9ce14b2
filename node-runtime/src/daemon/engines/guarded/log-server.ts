/** WL1: the HTTP API of the write-ahead log, on a Unix socket. In each body, a record is its length as four bytes, big-endian, and then its bytes. */

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { BatonError, ERROR_CODES, messageOf } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { RecordLog } from './record-log.ts'

const LENGTH_BYTES = 4
const BODY_LIMITS: Readonly<Record<string, number>> = {
  '/v1/append': LIMITS.appendedBytes,
  '/v1/checkpoint': LIMITS.checkpointBytes,
}
/** The bodies of all open requests. */
const WAITING_BYTES_MAX = 2 * LIMITS.checkpointBytes
const CONNECTIONS_MAX = 512

/** @param wasRead called when a program has got the whole log */
export function logServer(log: RecordLog, wasRead: () => void): Server {
  let waitingBytes = 0

  async function read(response: ServerResponse): Promise<void> {
    const { writer, total, pieces } = await log.read()
    // With the length, every client notices an answer that is cut off.
    response.writeHead(200, {
      'content-type': 'application/octet-stream',
      'content-length': total,
      'baton-writer': writer,
    })
    await pipeline(pieces, response)
    wasRead()
  }

  async function append(request: IncomingMessage, response: ServerResponse, limit: number): Promise<void> {
    const writer = request.headers['baton-writer']
    if (typeof writer !== 'string')
      throw new BatonError('BAD_REQUEST', 'the header Baton-Writer is missing', { remedy: 'send that of /v1/read' })
    const chunks: Buffer[] = []
    let size = 0
    try {
      for await (const chunk of request.iterator({ destroyOnReturn: false })) {
        size += chunk.length
        waitingBytes += chunk.length
        if (size > limit)
          throw new BatonError('BODY_TOO_LARGE', `the body has more than ${limit} bytes, so nothing was appended`)
        if (waitingBytes > WAITING_BYTES_MAX)
          throw new BatonError('BUSY', 'too many bytes wait, so nothing was appended')
        chunks.push(chunk)
      }
      const total = await log.append(writer, wholeRecords(Buffer.concat(chunks)), request.url === '/v1/checkpoint')
      response.writeHead(204, { 'baton-log-bytes': total }).end()
    } finally {
      waitingBytes -= size
    }
  }

  async function route(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = request.method === 'POST' ? (request.url ?? '') : ''
    if (path === '/v1/read') return read(response)
    if (Object.hasOwn(BODY_LIMITS, path)) return append(request, response, BODY_LIMITS[path]!)
    throw new BatonError('NOT_FOUND', 'the log has only POST /v1/read, POST /v1/append and POST /v1/checkpoint')
  }

  // If the server closed an idle connection, a request could cross that, and its program would have to end.
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    route(request, response).catch((thrown: unknown) => {
      if (response.headersSent) return void response.destroy()
      const error = thrown instanceof BatonError ? thrown : new BatonError('INTERNAL', messageOf(thrown))
      request.resume()
      response
        .writeHead(ERROR_CODES[error.code].status, { 'content-type': 'application/json' })
        .end(JSON.stringify(error))
    })
  })
  server.maxConnections = CONNECTIONS_MAX
  return server
}

/** The log is stored as the bytes of its bodies, so one wrong length would spoil all later records. */
function wholeRecords(body: Buffer): Buffer {
  let at = 0
  while (at + LENGTH_BYTES <= body.length) at += LENGTH_BYTES + body.readUInt32BE(at)
  if (at === body.length) return body
  throw new BatonError('BAD_REQUEST', 'the body does not end with a whole record, so nothing was appended', {
    remedy: 'put its length before each record, as four bytes, big-endian',
  })
}
