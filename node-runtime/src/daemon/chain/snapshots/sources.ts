/** HI2: chooses the peer to ask for pages. One that has failed is asked again after a pause, which doubles with each failure. */
import type { NodeId } from '@baton/shared/base/ids'
import { STATE_SINCE } from '@baton/shared/formats/peer-messages'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'

export interface Pauses {
  readonly firstMs: number
  readonly mostMs: number
}

interface Failure {
  readonly why: string
  readonly pauseMs: number
  /** `performance.now()` */
  readonly at: number
}

/** Failures that a sentence names. */
const NAMED = 3

export class Sources {
  readonly #links: () => readonly LinkedPeer[]
  readonly #pauses: Pauses
  readonly #failures = new Map<NodeId, Failure>()

  /** @param links the best first */
  constructor(links: () => readonly LinkedPeer[], pauses: Pauses) {
    this.#links = links
    this.#pauses = pauses
  }

  /** A peer that has not failed, or else the one whose pause has been over for longest. So slow failures of some peers keep no other from its turn. */
  next(): NodeId | undefined {
    const dueAt = (node: NodeId) => {
      const failure = this.#failures.get(node)
      return failure === undefined ? 0 : failure.at + failure.pauseMs
    }
    const due = this.#able().filter((node) => dueAt(node) <= performance.now())
    return due.sort((a, b) => dueAt(a) - dueAt(b))[0]
  }

  /** Returns whether the reason is new, and so worth a line in the log. */
  failed(peer: NodeId, why: string): boolean {
    const { firstMs, mostMs } = this.#pauses
    const last = this.#failures.get(peer)
    const pauseMs = last === undefined ? firstMs : Math.min(2 * last.pauseMs, mostMs)
    this.#failures.set(peer, { why, pauseMs, at: performance.now() })
    return why !== last?.why
  }

  served(peer: NodeId): void {
    this.#failures.delete(peer)
  }

  /** Why no peer has served. */
  get obstacle(): string {
    const failed = this.#able().filter((node) => this.#failures.has(node))
    if (failed.length === 0) return 'no peer of version 0.2.0 or later is linked'
    const named = failed.slice(0, NAMED).map((node) => `${node}: ${this.#failures.get(node)!.why}`)
    return [...named, ...(failed.length > NAMED ? [`${failed.length - NAMED} more peers have failed`] : [])].join('; ')
  }

  #able(): NodeId[] {
    return this.#links().flatMap(({ node, protocol }) => (protocol >= STATE_SINCE ? [node] : []))
  }
}
