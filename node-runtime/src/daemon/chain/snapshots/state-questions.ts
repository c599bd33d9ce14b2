/** Asks peers for pages of their state, and waits for the answers (LE20). */

import type { Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { PeerMessage, StatePage, WantState } from '@baton/shared/formats/peer-messages'
import { announcedIn, LARGE_PAGE_BYTES } from './large-pages.ts'

interface Asked {
  readonly from: NodeId
  readonly answer: (page: Uint8Array) => void
  readonly fail: (why: string) => void
  /** Starts the wait again. */
  readonly moves: () => void
}

export class StateQuestions {
  readonly #send: (to: NodeId, message: PeerMessage) => boolean
  readonly #asked = new Map<number, Asked>()
  #requests = 0
  #stopped = false

  constructor(send: (to: NodeId, message: PeerMessage) => boolean) {
    this.#send = send
  }

  /** Returns an empty page when the peer has none. @throws Error when it does not answer */
  async ask(from: NodeId, page: WantState['page'], height: Height, after = ''): Promise<Uint8Array> {
    const request = ++this.#requests
    const answer = await this.#askOnce(from, { request, page, height, after })
    const length = announcedIn(answer)
    return length === null ? answer : this.#pieces(from, request, length)
  }

  /** HI5. */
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

  #askOnce(from: NodeId, question: Omit<WantState, 't'>): Promise<Uint8Array> {
    const { request } = question
    return new Promise((resolve, reject) => {
      const fail = (why: string) => {
        clearTimeout(timer)
        this.#asked.delete(request)
        reject(new Error(why))
      }
      const answer = (bytes: Uint8Array) => {
        clearTimeout(timer)
        this.#asked.delete(request)
        resolve(bytes)
      }
      const timer = setTimeout(() => fail('it does not answer'), LIMITS.stateAnswerMs)
      const until = performance.now() + LIMITS.fetchMs
      const moves = () => void (performance.now() < until && timer.refresh())
      this.#asked.set(request, { from, answer, fail, moves })
      if (this.#stopped) fail('this node stops')
      else if (!this.#send(from, { t: 'wantState', ...question })) fail('the link with it is lost')
    })
  }

  onPeer(from: NodeId, { request, page }: StatePage): void {
    const asked = this.#asked.get(request)
    if (asked?.from === from) asked.answer(page)
  }

  /** FL3: an answer of this peer is on its way. */
  arriving(from: NodeId): void {
    for (const asked of this.#asked.values()) if (asked.from === from) asked.moves()
  }

  stop(): void {
    this.#stopped = true
    for (const { fail } of this.#asked.values()) fail('this node stops')
  }
}
