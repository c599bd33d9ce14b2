/**
 * RG11: answers and records messages that are refused before they reach the registry, because they are malformed or
 * cannot be verified. `attempts.ts` limits the events of each source, so that a flooding node cannot fill the log.
 */
import { type Failure, failure } from '@baton/shared/base/result'
import type { RequestAnswer, UnreadRequest } from '../../authority-api.ts'
import type { TakenNotices } from '../network/notices.ts'
import type { Attempts } from './attempts.ts'
import { unreadEvent } from './identity-events.ts'
import { type Attachment, attachmentOf, CLOSE, type Sockets } from './sockets.ts'

/** An admitted node. */
type Open = Extract<Attachment, { phase: 'open' }>

export class Refusals {
  readonly #attempts: Attempts
  readonly #sockets: Sockets

  constructor(attempts: Attempts, sockets: Sockets) {
    this.#attempts = attempts
    this.#sockets = sockets
  }

  /** An invalid frame of an admitted node has no effect. The session stays open. */
  frame({ id, node }: Open, { code, why }: Failure): void {
    this.#attempts.refused(node, { event: 'frame-refused', who: node, why, code, evidence: null })
    this.#sockets.send(id, { t: 'refused', code, why })
  }

  /** Too many unprocessed frames. The caller must close the socket. */
  flood(socket: WebSocket): { readonly close: number; readonly why: string } {
    const why = 'too many frames at once'
    const attachment = attachmentOf(socket)
    const isOpen = attachment.phase === 'open' && this.#sockets.has(socket)
    if (isOpen) this.frame(attachment, failure('TOO_MANY_ATTEMPTS', why))
    return { close: CLOSE.overloaded, why }
  }

  /** An invalid claim or reshape in a session. The caller sends the reply. */
  statement({ node }: Open, { code, why }: Failure): void {
    this.#attempts.refused(node, { event: 'request-refused', who: node, why, code, evidence: null })
  }

  /** RG8. There is no answer. */
  shown({ node }: Open, { code, why }: Failure): void {
    this.#attempts.refused(node, { event: 'shown-refused', who: node, why, code, evidence: null })
  }

  /** ID8: one event for all refused notices of a frame. There is no answer. */
  notices({ node }: Open, refused: TakenNotices['refused']): void {
    const first = refused[0]?.refusal
    if (first === undefined) return
    const { code, why } = first
    this.#attempts.refused(node, {
      event: 'notice-refused',
      who: node,
      why,
      code,
      evidence: { notices: refused.length },
    })
  }

  /** An HTTP request refused before its body was read. The answer keeps its own code, however many refusals the source has. */
  unread(request: UnreadRequest, source: string): void {
    this.#attempts.refused(source, unreadEvent(request))
  }

  /** A refused HTTP request. @param who the node of the certificate in the request; another party may have sent it */
  request(refusal: Failure, source: string, who = 'unknown'): RequestAnswer {
    const event = { event: 'request-refused', who, why: refusal.why, code: refusal.code, evidence: null } as const
    const { code, why } = this.#attempts.refused(source, event)
    return { ok: false, code, why, retryAfterMs: null, state: null }
  }
}
