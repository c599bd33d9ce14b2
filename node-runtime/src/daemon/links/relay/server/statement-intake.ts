/** RL3: takes the statements that nodes hand in, and says what has become of them. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { messageOf } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { HandedStatements } from '../../handed-statements.ts'
import type { Admitted } from './admitted.ts'

export interface StatementIntakePorts {
  readonly admitted: Pick<Admitted, 'take'>
  readonly log: Log
  /** Called when the relay has learned something. */
  readonly onNews: () => void
}

export class StatementIntake {
  readonly #ports: StatementIntakePorts
  readonly #handed = new HandedStatements((statements) => this.#take(statements))
  /** Why the last statements could not be stored, or null. */
  problem: string | null = null

  constructor(ports: StatementIntakePorts) {
    this.#ports = ports
  }

  /** Never rejects. @param from null: a node that is not admitted */
  serve(request: IncomingMessage, response: ServerResponse, from: ClusterId | null): Promise<void> {
    return this.#handed.serve(request, response, from)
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
