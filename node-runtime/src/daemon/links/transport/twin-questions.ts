/**
 * ID9: a node waits for some peers to dial it, mostly those with a lower id. They never dial a twin of a running node, because they already have a link with that node.
 * So a node that has had no link with such a peer for a while asks it whether it knows a twin.
 */

import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { PeerAddress, RefusedLink } from '@baton/shared/wire/peer-links'
import { Jobs } from '../../../platform/jobs.ts'
import { ASK_FIRST_MS, ASK_MS } from './constants.ts'
import type { DialResult } from './outbound.ts'

/** What a peer knows of a twin of this process. */
export interface TwinAnswer {
  readonly by: { readonly node: NodeId; readonly cluster: ClusterId }
  readonly twin: boolean
  /** Where the twin runs; empty without one. */
  readonly why: string
}

export interface TwinQuestionsOptions {
  readonly peers: () => ReadonlyMap<NodeId, PeerAddress>
  /** Whether this peer should have dialed this node, but has not. */
  readonly silent: (peer: NodeId) => boolean
  readonly ask: (peer: NodeId, signal: AbortSignal) => Promise<DialResult>
  /** The peer will never dial this process: it knows a twin, or this member has left (MB43). */
  readonly onRefused: (refused: RefusedLink) => void
}

export class TwinQuestions {
  readonly #options: TwinQuestionsOptions
  readonly #stop = new AbortController()
  readonly #jobs = new Jobs()

  constructor(options: TwinQuestionsOptions) {
    this.#options = options
    this.#jobs.add({ firstMs: ASK_FIRST_MS, everyMs: ASK_MS }, () => this.#round())
  }

  start(): void {
    this.#jobs.start()
  }

  stop(): void {
    this.#stop.abort()
    this.#jobs.stop()
  }

  /** Peers that do not answer are left out. Never rejects. */
  async ask(): Promise<readonly TwinAnswer[]> {
    const { peers, ask } = this.#options
    const answers = await Promise.all(
      [...peers()].map(async ([node, { cluster }]): Promise<TwinAnswer | null> => {
        const answer = await ask(node, this.#stop.signal)
        const by = { node, cluster }
        if (answer.result === 'no-twin') return { by, twin: false, why: '' }
        if (answer.result !== 'refused' || answer.refused.reason !== 'identity-in-use') return null
        return { by, twin: true, why: answer.refused.why }
      }),
    )
    return answers.filter((answer) => answer !== null)
  }

  async #round(): Promise<void> {
    const { peers, silent, ask, onRefused } = this.#options
    const asked = [...peers().keys()].filter(silent).map(async (peer) => {
      const answer = await ask(peer, this.#stop.signal)
      if (answer.result !== 'refused') return
      if (['identity-in-use', 'former-member'].includes(answer.refused.reason)) onRefused(answer.refused)
    })
    await Promise.all(asked)
  }
}
