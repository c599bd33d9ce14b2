import type { ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { BatonError } from '@baton/shared/base/errors'
import { http } from '../platform/http/node-http.ts'
import type { RefusedRequest, ReportRefusal } from './answer.ts'

/** Errors of Node's parser for malformed or timed-out requests: the HTTP status, the kind for the log, and a message. */
const REASONS: { readonly [code: string]: readonly [number, RefusedRequest['kind'], string] } = {
  ERR_HTTP_REQUEST_TIMEOUT: [408, 'slow', 'the request did not arrive in time'],
  HPE_HEADER_OVERFLOW: [431, 'oversized', 'the headers are too large'],
  HPE_CHUNK_EXTENSIONS_OVERFLOW: [413, 'oversized', 'the chunk extensions are too large'],
}

/**
 * API2: a malformed or incomplete request is answered with a code, and its connection ends.
 * @param error of `clientError`
 * @param answer the latest on this connection: once it has started, no second answer can be sent for its request
 */
export function refuseBroken(
  error: NodeJS.ErrnoException,
  socket: Duplex & { readonly remoteAddress?: string },
  answer: ServerResponse | undefined,
  refused: ReportRefusal,
): void {
  const isAnswered = answer?.headersSent === true && !(answer.writableFinished && answer.req.complete)
  if (error.code === 'ECONNRESET' || !socket.writable || isAnswered) {
    socket.destroy()
    return
  }
  const noRequest = [400, 'malformed', `this is not an HTTP request: ${error.message}`] as const
  const [status, kind, why] = REASONS[error.code ?? ''] ?? noRequest
  refused({ event: 'request-refused', kind, source: socket.remoteAddress ?? 'unknown', code: 'BAD_REQUEST', why })
  const remedy = 'send a complete HTTP/1.1 request without pauses'
  socket.end(rawAnswer(status, new BatonError('BAD_REQUEST', why, { remedy })), () => socket.destroy())
}

/** The last answer on a connection, written by hand because no request was parsed. */
export function rawAnswer(status: number, error: BatonError): string {
  const body = JSON.stringify(error)
  const headers = `content-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\nconnection: close\r\n`
  return `HTTP/1.1 ${status} ${http.STATUS_CODES[status]}\r\n${headers}\r\n${body}`
}
