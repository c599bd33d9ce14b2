import type { IncomingMessage } from 'node:http'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { ReportRefusal } from './answer.ts'
import { type BodyRoom, noRoom } from './open-requests.ts'

/**
 * Reads the body of a request, at most `limit` bytes. The server's `requestTimeout` bounds the time.
 * @param refused is called when the body is too large (RG11)
 * @throws BatonError BODY_TOO_LARGE at once. The rest of the body is discarded as it arrives: closing the connection while the client still
 * sends would reset it before the client has read the answer.
 */
export async function readBody(request: IncomingMessage, limit: number, refused: ReportRefusal): Promise<Uint8Array> {
  return joined(await readChunks(request, limit, refused))
}

/** Joins the pieces of a body. For a long body this takes a millisecond, so the caller decides when to do it. */
export function joined(chunks: readonly Buffer[]): Uint8Array {
  return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks)
}

/** Returns the memory of these pieces now. The collector lets up to 64 MiB of dead buffers gather. */
export function free(pieces: readonly Uint8Array[]): void {
  for (const { buffer, length } of pieces) {
    if (buffer instanceof ArrayBuffer && length > 0 && buffer.byteLength === length) buffer.transfer(0)
  }
}

/** Like `readBody`, but returns the pieces as they arrived. @throws BatonError also BUSY when `room` has no memory left */
export function readChunks(
  request: IncomingMessage,
  limit: number,
  refused: ReportRefusal,
  room?: BodyRoom,
): Promise<readonly Buffer[]> {
  const tooLarge = (size: number) => {
    const error = oversized(limit, size)
    const source = request.socket.remoteAddress ?? 'unknown'
    refused({ event: 'request-refused', kind: 'oversized', source, code: error.code, why: error.message })
    return error
  }
  // A caller that checks a token first may call this after the connection has ended: then no more events follow.
  if (request.destroyed) return Promise.reject(cutShort())
  const announced = Number(request.headers['content-length'] ?? 0)
  if (announced > limit) return Promise.reject(tooLarge(announced))
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let size = 0
    let isRefused = false
    const refuse = (error: BatonError) => {
      isRefused = true
      free(chunks.splice(0))
      room?.release()
      reject(error)
    }
    if (room?.fits(announced) === false) refuse(noRoom('more request bodies'))
    request.on('data', (chunk: Buffer) => {
      if (isRefused) return free([chunk])
      size += chunk.length
      if (chunks.length >= LIMITS.apiPieces && size < chunks.length * LIMITS.apiPieceBytes) {
        // A tiny piece costs as much as a kilobyte, and the rest would probably arrive in tiny pieces too.
        refuse(inPieces())
        request.destroy()
      } else if (size > limit) refuse(tooLarge(size))
      else if (room?.take(chunk.length) === false) refuse(noRoom('more request bodies'))
      else chunks.push(chunk)
    })
    request.on('end', () => resolve(chunks))
    request.on('error', () => reject(cutShort()))
    request.on('close', () => request.readableEnded || reject(cutShort()))
  })
}

function cutShort(): BatonError {
  return new BatonError('BAD_REQUEST', 'the connection ended before the body was complete')
}

function inPieces(): BatonError {
  return new BatonError('BAD_REQUEST', `the body arrives in pieces of less than ${LIMITS.apiPieceBytes} bytes`, {
    remedy: 'send the body at once, with a content-length',
  })
}

function oversized(limit: number, size: number): BatonError {
  return new BatonError('BODY_TOO_LARGE', `the body has ${size} bytes or more, ${limit} are allowed`, {
    remedy: 'send smaller transactions, or fewer transactions in a batch',
    details: { limitBytes: limit },
  })
}
