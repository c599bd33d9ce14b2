/** API25: one read of the client. It takes no answer of a node that cannot know the present state, unless the caller allows that. */

import { BatonError } from '@baton/shared/base/errors'
import type { Stale } from '../api/stale.ts'
import type { Endpoint, EndpointRequest, SaidOfItself } from './endpoint.ts'
import type { OtherNodes } from './other-nodes.ts'
import { staleError } from './stale-reads.ts'

type Ask = (request: EndpointRequest) => Promise<unknown>
/** Makes the requests of one attempt. `stale` tells what their node has said of itself. */
export type Work<Read> = (ask: Ask, stale: () => Stale | null, node: Endpoint) => Promise<Read>

interface Reader {
  /** The hash that a node must not contradict. */
  readonly genesis?: string | undefined
  readonly allowStale: boolean
  readonly onStale?: ((node: { readonly url: string; readonly stale: Stale }) => void) | undefined
}

/** Ends an attempt. It is no `BatonError`, so that nothing takes it for the node's answer. */
export class KnownBetter extends Error {}

/** ID10: the node says that it has another genesis. */
export class OtherNetwork extends BatonError {
  constructor(url: string) {
    super('PROOF_INVALID', `${url} has another genesis document than this client: it belongs to another network`, {
      remedy: 'give genesis.json of its network, or ask a node of the network that you mean',
      details: { url },
    })
  }
}

export class KnowingRead {
  readonly #others: OtherNodes
  readonly #reader: Reader
  /** No node is recommended twice, so a read ends although a node that knows cannot serve it. */
  readonly #tried = new Set<Endpoint>()
  #better: Endpoint | null = null

  constructor(others: OtherNodes, reader: Reader) {
    this.#others = others
    this.#reader = reader
  }

  /** The node for the attempt after a `KnownBetter`. */
  takeBetter(): Endpoint | null {
    const better = this.#better
    this.#better = null
    return better
  }

  /** A refusal such as NOT_FOUND is an answer too, and can be as old. @throws KnownBetter, OtherNetwork, BatonError STALE; what `work` throws */
  attempt<Read>(node: Endpoint, ask: Ask, work: Work<Read>): Promise<Read> {
    let taken: Stale | null = null
    const judge = async ({ stale, genesis }: SaidOfItself) => {
      if (genesis !== null && genesis !== (this.#reader.genesis ?? genesis)) throw new OtherNetwork(node.url)
      if (stale === null || stale === taken) return
      const better = await this.#others.betterThan(stale, this.#tried)
      if (better !== null) {
        this.#better = better
        node.silence.failed()
        throw new KnownBetter(`${better.url} knows better than ${node.url}`)
      }
      if (!this.#reader.allowStale) throw staleError(node.url, stale)
      taken = stale
      this.#reader.onStale?.({ url: node.url, stale })
    }
    this.#tried.add(node)
    return work(
      (request) => {
        const said: SaidOfItself = { stale: null, genesis: null }
        return ask({ ...request, onSaid: (told) => Object.assign(said, told) }).finally(() => judge(said))
      },
      () => taken,
      node,
    )
  }
}
