/**
 * MJ1: submits orders and operations to the arbiter nodes of a cluster: to the master first, then to another one if it
 * does not answer. Repeats are idempotent, because each request has an id or names the version it is based on.
 */

import type { Clock } from '@baton/shared/base/clock'
import { askMs } from '@baton/shared/core/mastership/arbiter/pace'
import type { Outcome, RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import type { EdgeAsk, SilenceElsewhere } from '@baton/shared/core/mastership/registry/node-requests'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { ClusterPolicy, MajorityArbiter } from '@baton/shared/formats/genesis/genesis'
import type { Attachment, Sockets } from '../sessions/sockets.ts'

type Open = Extract<Attachment, { phase: 'open' }>

export interface Asked {
  readonly outcome: Outcome
  readonly events: readonly RegistryEvent[]
}

export interface AsksParts {
  readonly nodes: MajorityArbiter['members']
  readonly policy: () => ClusterPolicy
  readonly clock: Clock
  readonly sockets: Pick<Sockets, 'open' | 'send'>
  readonly registry: () => Registry
}

/** Added to the time in which an arbiter node always answers, for the network path. */
const ON_THE_WAY_MS = 1_000
/** How many arbiter nodes are tried for one request. */
const TRIED = 2

export class Asks {
  readonly #parts: AsksParts
  readonly #waiting = new Map<number, { readonly session: string; readonly answer: (asked: Asked | null) => void }>()
  #request: number

  constructor(parts: AsksParts) {
    this.#parts = parts
    // Sessions outlive this object's memory. Numbers start at the clock, so that a late answer to an old request cannot match a new one.
    this.#request = parts.clock.wallNow()
  }

  /** Null when no arbiter node has answered. The request may have been decided nevertheless. */
  async ask(ask: EdgeAsk): Promise<Asked | null> {
    for (const { id } of this.#sessions().slice(0, TRIED)) {
      const asked = await this.#askOne(id, ask)
      if (asked !== null) return asked
    }
    return null
  }

  /** Returns false when the request was not sent to this session. */
  answered({ id }: Open, request: number, asked: Asked): boolean {
    const waiting = this.#waiting.get(request)
    if (waiting?.session !== id) return false
    waiting.answer(asked)
    return true
  }

  /** Ends the requests to a closed session. */
  closed(session: string): void {
    for (const waiting of [...this.#waiting.values()]) if (waiting.session === session) waiting.answer(null)
  }

  /** RG6: sent to all arbiter nodes, because each decides by what it has received itself. */
  silence({ reporters, clusters, silentForMs }: SilenceElsewhere): void {
    for (const { id } of this.#sessions()) {
      this.#parts.sockets.send(id, { t: 'foreignSilence', reporters, clusters, silentForMs })
    }
  }

  isArbiterNode(node: string): boolean {
    return this.#parts.nodes.some((registered) => registered.node === node)
  }

  #askOne(session: string, ask: EdgeAsk): Promise<Asked | null> {
    this.#request += 1
    const request = this.#request
    return new Promise((resolve) => {
      const answer = (asked: Asked | null): void => {
        clearTimeout(timer)
        this.#waiting.delete(request)
        resolve(asked)
      }
      const timer = setTimeout(() => answer(null), askMs(this.#parts.policy()) + ON_THE_WAY_MS)
      this.#waiting.set(request, { session, answer })
      this.#parts.sockets.send(session, { t: 'ask', request, ask })
    })
  }

  /** Sessions of arbiter nodes, the master's first. */
  #sessions(): readonly Open[] {
    const registry = this.#parts.registry()
    const master = registry.status === 'founded' ? registry.master : null
    const open = this.#parts.sockets.open().filter(({ node }) => this.isArbiterNode(node))
    return [...open.filter(({ node }) => node === master), ...open.filter(({ node }) => node !== master)]
  }
}
