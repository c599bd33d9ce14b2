/**
 * RL3: takes the statements that nodes hand in. Each verifies by itself, so it does not matter who sends it: a node may need them before its own
 * certificate verifies here. Each member has one request at a time, and all others have one together.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@baton/shared/errors'
import type { ClusterId } from '@baton/shared/ids'
import type { Log } from '@baton/shared/ports/log'
import { STATEMENTS_BYTES, STATEMENTS_MAX } from '../protocol.ts'
import type { Admitted } from './admitted.ts'

export interface StatementIntakePorts {
  readonly admitted: Pick<Admitted, 'take'>
  readonly log: Log
  /** Called when the relay has learned something. */
  readonly onNews: () => void
}

/** After a request, its sender pauses for so many times the time that the request took. So false signatures get a small share of the processor. */
const PAUSE_FACTOR = 20

export class StatementIntake {
  readonly #ports: StatementIntakePorts
  readonly #busy = new Set<ClusterId | null>()
  /** Why the last statements could not be stored, or null. */
  problem: string | null = null

  constructor(ports: StatementIntakePorts) {
    this.#ports = ports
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

  /** False if they could not be stored. */
  async #take(statements: readonly string[]): Promise<boolean> {
    const { admitted, log, onNews } = this.#ports
    try {
      const fresh = await admitted.take(statements)
      if (fresh === 0) return true
      this.problem = null
      log.info({ event: 'statements-taken', fresh }, `${fresh} new statements about keys and members count from now on`)
      onNews()
      return true
    } catch (error) {
      const problem = `this relay cannot learn of revocations and new members: ${messageOf(error)}`
      if (problem !== this.problem) log.error({ event: 'statements-lost' }, problem)
      this.problem = problem
      return false
    }
  }
}
