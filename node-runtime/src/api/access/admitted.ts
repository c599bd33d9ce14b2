/** API13: the connections on which a request was let in, so that they can be ended when its token or certificate no longer counts. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { LIMITS } from '@baton/shared/base/limits'

/** A stream checks its access before each write, and tells its client why it ends. */
const LAST_WORD_MS = 2 * LIMITS.subscriberAliveMs

export class AdmittedConnections {
  /** For each connection, the answers that are not complete, and the latest one. */
  readonly #answers = new Map<Socket, readonly ServerResponse[]>()

  add({ socket }: IncomingMessage, response: ServerResponse): void {
    const earlier = this.#answers.get(socket)
    if (earlier === undefined) socket.once('close', () => this.#answers.delete(socket))
    this.#answers.set(socket, [...(earlier ?? []).filter(({ writableFinished }) => !writableFinished), response])
  }

  /** @param refusal null when the request would still be let in */
  endRefused(refusal: (request: IncomingMessage) => unknown): void {
    for (const [socket, answers] of this.#answers) {
      const refused = answers.find(({ req }) => refusal(req) !== null)
      if (refused === undefined) continue
      if (refused.headersSent && !refused.writableEnded) setTimeout(() => socket.destroy(), LAST_WORD_MS).unref()
      else socket.destroy()
    }
  }
}
