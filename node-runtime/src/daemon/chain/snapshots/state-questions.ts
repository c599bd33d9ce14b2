/** Asks peers for pages of their state, and waits for the answers (LE20). */

import type { Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { WantState } from '@baton/shared/formats/peer-messages'
import { Pending } from '../../../platform/pending.ts'
import type { Node } from '../../node.ts'
import { announcedIn, LARGE_PAGE_BYTES } from './large-pages.ts'

interface PageRequest {
  readonly from: NodeId
  /** An answer that keeps arriving prolongs the wait, but not after this time. */
  readonly prolongedUntil: number
}

const STOPS = 'this node stops'

export class StateQuestions {
  readonly #node: Node
  readonly #pending = new Pending<Uint8Array | Error, PageRequest>()
  #requests = 0

  constructor(node: Node) {
    this.#node = node
    node.onPeer('statePage', (from, { request, page }) => {
      if (this.#pending.question(request)?.from === from) this.#pending.settle(request, page)
    })
    // FL3: an answer of this peer may be on its way.
    node.on('arriving', (peer, lane) => {
      if (lane !== 'background') return
      this.#pending.prolong(({ from, prolongedUntil }) => from === peer && node.clock.now() < prolongedUntil)
    })
  }

  /** Returns an empty page when the peer has none. @throws Error when it does not answer */
  async ask(from: NodeId, page: WantState['page'], height: Height, after = ''): Promise<Uint8Array> {
    const request = ++this.#requests
    const answer = await this.#askOnce(from, { request, page, height, after })
    const length = announcedIn(answer)
    return length === null ? answer : this.#pieces(from, request, length)
  }

  /** For an answer that always fits one frame: a peer cannot drag it out with pieces. @throws as `ask` */
  askShort(from: NodeId, page: WantState['page'], height: Height): Promise<Uint8Array> {
    return this.#askOnce(from, { request: ++this.#requests, page, height, after: '' })
  }

  /** HI5: a page that does not fit one frame. */
  async #pieces(from: NodeId, announced: number, length: number): Promise<Uint8Array> {
    if (length > LARGE_PAGE_BYTES) throw new Error(`it announces a page of ${length} bytes`)
    const page = new Uint8Array(length)
    for (let at = 0; at < length; at += LIMITS.statePageBytes) {
      const question = { request: ++this.#requests, page: 'piece', height: announced, after: String(at) } as const
      const piece = await this.#askOnce(from, question)
      if (piece.length !== Math.min(LIMITS.statePageBytes, length - at)) throw new Error('its page breaks off')
      page.set(piece, at)
    }
    return page
  }

  async #askOnce(from: NodeId, question: Omit<WantState, 't'>): Promise<Uint8Array> {
    const { clock, jobs, send } = this.#node
    if (jobs.isStopped) throw new Error(STOPS)
    const deadline = { ms: LIMITS.stateAnswerMs, late: () => new Error('it does not answer') }
    const answered = this.#pending.wait(
      question.request,
      { from, prolongedUntil: clock.now() + LIMITS.fetchMs },
      deadline,
    )
    if (!send(from, { t: 'wantState', ...question })) {
      this.#pending.settle(question.request, new Error('the link with it is lost'))
    }
    const answer = await answered
    if (answer instanceof Error) throw answer
    return answer
  }

  stop(): void {
    this.#pending.settleAll(new Error(STOPS))
  }
}
