/**
 * Notices that a node hands to a relay or to a peer, one per line in a POST (RL3, MB42). Each verifies by itself, so it does not matter who sends it: a
 * node may need them before its own certificate verifies there. Each member has one request at a time, and all others have one together.
 */
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { http } from '../../platform/http/node-http.ts'
import { USER_AGENT } from '../../platform/program/version.ts'

const STATEMENTS_MAX = LIMITS.notices + LIMITS.changesPerPage
const STATEMENTS_BYTES = LIMITS.controlAnswerBytes
/** After a request, its sender pauses for so many times the time that the request took. So false signatures get a small share of the processor. */
const PAUSE_FACTOR = 20

export class HandedStatements {
  readonly #take: (statements: readonly string[]) => Promise<boolean>
  readonly #busy = new Set<ClusterId | null>()

  /** @param take resolves with false if they could not be stored, and never rejects */
  constructor(take: (statements: readonly string[]) => Promise<boolean>) {
    this.#take = take
  }

  /** Never rejects. @param from null: a node that is not admitted */
  async serve(request: IncomingMessage, response: ServerResponse, from: ClusterId | null): Promise<void> {
    const answer = (status: number) => void response.writeHead(status, { connection: 'close' }).end()
    if (!(Number(request.headers['content-length']) <= STATEMENTS_BYTES)) return answer(413)
    if (this.#busy.has(from)) return answer(429)
    this.#busy.add(from)
    const lines = (await text(request).catch(() => '')).split('\n', STATEMENTS_MAX)
    const began = performance.now()
    answer((await this.#take(lines)) ? 204 : 500)
    await sleep(PAUSE_FACTOR * (performance.now() - began), undefined, { ref: false })
    this.#busy.delete(from)
  }
}

/** Whether the other side has looked at them. Closes the socket. */
export async function postStatements(
  socket: Socket,
  path: string,
  statements: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const request = http.request({ method: 'POST', path, headers: USER_AGENT, createConnection: () => socket })
  request.on('error', () => socket.destroy()).end(statements.join('\n'))
  const [response] = await once(request, 'response', { signal }).finally(() => socket.destroy())
  return (response as IncomingMessage).on('error', () => undefined).statusCode === 204
}
