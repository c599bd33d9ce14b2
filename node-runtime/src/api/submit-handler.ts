/**
 * The hot path, directly on node:http: `POST /v1/transactions` and `/v1/transactions/batch`. Hono builds a web `Request` and `Response`
 * for each request, which raises its CPU time from about 45 µs to 85 µs.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { ERROR_CODES } from '@baton/shared/base/errors'
import { type LongWork, withoutYield } from '@baton/shared/base/long-work'
import { type Answer, answerError, answerJson, masterHeaders } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'
import type { BodyRoom } from './open-requests.ts'
import { free, joined, readChunks } from './read-body.ts'
import { BATCH_BODY_BYTES, type BodyFormat, bodyFormat, SINGLE_BODY_BYTES, sized } from './submit-body.ts'
import { sourceOf } from './time-slices.ts'

const SINGLE = '/v1/transactions'
const BATCH = '/v1/transactions/batch'

/** Returns false, without any effect, when the request is for another route. */
export function handleSubmit(ports: ApiPorts, request: IncomingMessage, response: ServerResponse): boolean {
  if (request.method !== 'POST' || (request.url !== SINGLE && request.url !== BATCH)) return false
  const submit = request.url === SINGLE ? submitOne : submitBatch
  const { report, mainThread } = ports
  const room = ports.open.body(request)
  submit(ports, request, room)
    .catch(async (error: unknown) => {
      const answer = answerError(error, `POST ${request.url}`, report)
      return {
        ...answer,
        headers: { ...answer.headers, ...masterHeaders(await mainThread.master().catch(() => null)) },
      }
    })
    .then((answer) => {
      room.release()
      send(response, answer)
    })
    .catch((error: unknown) => report(error, `POST ${request.url}`))
  return true
}

async function submitOne(ports: ApiPorts, request: IncomingMessage, room: BodyRoom): Promise<Answer> {
  const { mainThread, slices, refused } = ports
  const source = sourceOf(request)
  const body = await readChunks(request, SINGLE_BODY_BYTES, refused, room)
  const format = await bodyFormat(request.headers['content-type'])
  const read = () => new Uint8Array(sized(format.single(joined(body)))).buffer
  const { submitted, master } = await mainThread.submit(source, await slices.run(source, withoutYield(read)))
  return answerJson(200, submitted, masterHeaders(master))
}

async function submitBatch(ports: ApiPorts, request: IncomingMessage, room: BodyRoom): Promise<Answer> {
  const { mainThread, slices, refused } = ports
  const source = sourceOf(request)
  const body = await readChunks(request, BATCH_BODY_BYTES, refused, room)
  const { buffer, ends } = await slices.run(source, packed(body, await bodyFormat(request.headers['content-type'])))
  const { results, master } = await mainThread.submitAll(source, buffer, ends)
  // LM7: only an error of the whole request makes a client turn to another node.
  const isFull = results.every((result) => (result as { readonly error?: string }).error === 'STORAGE_FULL')
  return answerJson(
    isFull ? ERROR_CODES.STORAGE_FULL.status : 200,
    isFull ? results[0] : { results },
    masterHeaders(master),
  )
}

/** The transactions of a batch in one buffer, which the main thread takes over without copying it. */
function* packed(
  body: readonly Buffer[],
  format: BodyFormat,
): LongWork<{ readonly buffer: ArrayBuffer; readonly ends: readonly number[] }> {
  const whole = joined(body)
  yield
  const transactions = yield* format.batch(whole)
  const bytes = new Uint8Array(transactions.reduce((sum, { length }) => sum + length, 0))
  const ends: number[] = []
  for (const transaction of transactions) {
    const start = ends.at(-1) ?? 0
    bytes.set(transaction, start)
    ends.push(start + transaction.length)
  }
  free(body)
  free([whole])
  return { buffer: bytes.buffer, ends }
}

export function send(response: ServerResponse, { status, body, headers }: Answer): void {
  response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(body) })
  response.end(body)
}
