/** Asks peers for pages of their state, and waits for the answers (LE20). */
import type { Height, NodeId } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { LinkedPeer } from '@baton/shared/ports/peer-links'
import { type PeerMessage, STATE_SINCE, type StatePage, type WantState } from '@baton/shared/protocol/peer'

interface Asked {
  readonly from: NodeId
  readonly answer: (page: Uint8Array) => void
  readonly fail: (why: string) => void
  /** Starts the wait again. */
  readonly moves: () => void
}

/** The first of these peers whose program knows these questions. */
export function peerToAsk(links: readonly LinkedPeer[], without: ReadonlySet<NodeId>): NodeId | undefined {
  return links.find(({ node, protocol }) => protocol >= STATE_SINCE && !without.has(node))?.node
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
  ask(from: NodeId, page: WantState['page'], height: Height, after = ''): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const request = ++this.#requests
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
      else if (!this.#send(from, { t: 'wantState', request, page, height, after })) fail('the link with it is lost')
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
