/**
 * ID9: when a second process of a node connects, the earlier one keeps its session if it still answers. It is asked over
 * the session, because a socket can look open long after its process has died.
 */

import type { NodeId } from '@baton/shared/base/ids'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import { placeOf, twinRefusal } from '@baton/shared/wire/twins'
import type { Sockets } from './sockets.ts'

export interface Newcomer {
  readonly node: NodeId
  readonly instance: ProcessInstance
  readonly source: string
}

export class Twins {
  readonly #sockets: Sockets
  readonly #answerMs: () => number
  /** By question: the session that was asked, and the callback for its answer. */
  readonly #asked = new Map<string, { readonly session: string; readonly settle: (answered: boolean) => void }>()

  constructor(sockets: Sockets, answerMs: () => number) {
    this.#sockets = sockets
    this.#answerMs = answerMs
    sockets.onGone((session) => {
      for (const asked of this.#asked.values()) if (asked.session === session) asked.settle(false)
    })
  }

  /** Why the new process gets no session; null when no earlier process answers. */
  async objection({ node, instance, source }: Newcomer): Promise<string | null> {
    const earlier = this.#sockets.open().findLast((session) => session.node === node)
    if (earlier === undefined) return null
    const place = placeOf(instance, source)
    if (!(await this.#answers(earlier.id, place))) return null
    return twinRefusal(node, placeOf(earlier.instance, earlier.source), place)
  }

  /** A session has answered the question. */
  here(question: string): void {
    this.#asked.get(question)?.settle(true)
  }

  #answers(session: string, place: string): Promise<boolean> {
    const question = crypto.randomUUID()
    return new Promise((resolve) => {
      const settle = (answered: boolean) => {
        clearTimeout(deadline)
        this.#asked.delete(question)
        resolve(answered)
      }
      const deadline = setTimeout(settle, this.#answerMs(), false)
      this.#asked.set(question, { session, settle })
      this.#sockets.send(session, { t: 'twin', question, place })
    })
  }
}
