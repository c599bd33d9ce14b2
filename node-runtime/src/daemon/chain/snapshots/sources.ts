/** HI2: chooses the peer to ask for pages. One that has failed is asked again after a pause, which doubles with each failure. */

import type { Pauses } from '@baton/shared/base/backoff'
import { pauseAfter } from '@baton/shared/base/backoff'
import type { NodeId } from '@baton/shared/base/ids'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import type { Node } from '../../node.ts'

interface Failure {
  readonly why: string
  /** In a row. */
  readonly count: number
  readonly dueAt: number
}

/** Failures that a sentence names. */
const NAMED = 3

export class Sources {
  readonly #node: Node
  readonly #pauses: Pauses
  readonly #failures = new Map<NodeId, Failure>()

  constructor(node: Node, pauses: Pauses) {
    this.#node = node
    this.#pauses = pauses
  }

  /** A peer that has not failed, or else the one whose pause has been over for longest. So slow failures of some peers keep no other from its turn. */
  next(may: (node: NodeId) => boolean = () => true): NodeId | undefined {
    const dueAt = (node: NodeId) => this.#failures.get(node)?.dueAt ?? 0
    const due = this.#able().filter((node) => may(node) && dueAt(node) <= this.#node.clock.now())
    return due.sort((a, b) => dueAt(a) - dueAt(b))[0]
  }

  /** Returns whether the reason is new, and so worth a line in the log. */
  failed(peer: NodeId, why: string, pauses = this.#pauses): boolean {
    const last = this.#failures.get(peer)
    const count = (last?.count ?? 0) + 1
    this.#failures.set(peer, { why, count, dueAt: this.#node.clock.now() + pauseAfter(count, pauses) })
    return why !== last?.why
  }

  served(peer: NodeId): void {
    this.#failures.delete(peer)
  }

  /** Why no peer has served. */
  get obstacle(): string {
    const failed = this.#able().filter((node) => this.#failures.has(node))
    if (failed.length === 0) return 'no peer is linked'
    const named = failed.slice(0, NAMED).map((node) => `${node}: ${this.#failures.get(node)!.why}`)
    return [...named, ...(failed.length > NAMED ? [`${failed.length - NAMED} more peers have failed`] : [])].join('; ')
  }

  /** GU5: peers at the site of this node come first. */
  #able(): NodeId[] {
    const { links, config } = this.#node
    const isFar = ({ certificate }: LinkedPeer) => Number(certificate.site !== config.site)
    return links()
      .open()
      .toSorted((a, b) => isFar(a) - isFar(b))
      .map(({ node }) => node)
  }
}
