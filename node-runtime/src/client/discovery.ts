/** Finds the masters: asks nodes, and the control plane if they do not answer quickly. Only one search runs at a time. */

import type { Endpoint, SaidOfItself } from './endpoint.ts'
import { type Hedging, hedged } from './hedge.ts'
import type { KnownNetwork } from './known-network.ts'
import type { NoticeSurvey } from './notice-survey.ts'
import { askNode, noticesOf, type Said, saidByEdge } from './said-masters.ts'

export interface DiscoveryOptions {
  readonly known: KnownNetwork
  readonly survey: NoticeSurvey
  /** Nodes in the order in which to ask them. */
  readonly nodes: () => readonly Endpoint[]
  /** The control plane and the path of the network there; null without an address. */
  readonly edge: { readonly endpoint: Endpoint; readonly path: string } | null
  /** Maximum age of the result of a search. */
  readonly refreshMs: number
}

/** Maximum number of nodes asked in one search. */
const NODES_ASKED = 8
/** Pause after a search without an answer. */
const PAUSE_MS = 200

export class Discovery {
  readonly #options: DiscoveryOptions
  #running: Promise<void> | null = null
  #endedAt = Number.NEGATIVE_INFINITY
  /** Null when the last search got no answer. */
  #answeredAt: number | null = null
  #doubted = false
  #stopped = false

  constructor(options: DiscoveryOptions) {
    this.#options = options
  }

  /** Starts a search if one is due, or waits for the running one. Never rejects. */
  refresh(): Promise<void> {
    if (this.#running === null && this.#isDue()) {
      this.#running = this.#search().finally(() => {
        this.#running = null
      })
    }
    return this.#running ?? Promise.resolve()
  }

  /** A master did not answer or has been replaced, so the known masters may be outdated. */
  doubt(): void {
    this.#doubted = true
  }

  /** Resolves when the running search has ended. */
  async stop(): Promise<void> {
    this.#stopped = true
    await this.#running
  }

  #isDue(): boolean {
    if (this.#stopped) return false
    const known = this.#answeredAt !== null && !this.#doubted
    return performance.now() >= this.#endedAt + (known ? this.#options.refreshMs : PAUSE_MS)
  }

  async #search(): Promise<void> {
    const { known, survey } = this.#options
    this.#doubted = false
    const said = await this.#firstAnswer()
    if (said !== null) {
      await known.learn([], said.addresses)
      if (known.lacksAny(said.notices)) await survey.learn(said)
      await known.learn(said.masters)
      // No call waits for it: the masters of this answer serve meanwhile.
      if (!this.#stopped) void survey.refresh()
    }
    this.#endedAt = performance.now()
    this.#answeredAt = said === null ? null : this.#endedAt
  }

  /** API25: a node that has left the chain knows no later master, so the next search asks another one. */
  #leaveIfGone(node: Endpoint, { stale }: SaidOfItself): void {
    const isGone = stale === 'former-member' || stale === 'other-chain'
    if (!isGone || node.silence.isAvoided) return
    node.silence.failed()
    this.doubt()
  }

  /** Null when no source answers. */
  async #firstAnswer(): Promise<Said | null> {
    const { known, nodes, edge } = this.#options
    const sources = nodes().slice(0, NODES_ASKED)
    // Second in order: nodes are closer and cost nothing, but a client that knows only dead nodes must not wait long.
    if (edge !== null) sources.splice(1, 0, edge.endpoint)
    const hedging: Hedging<Said> = {
      ask: async (source, watch) =>
        source === edge?.endpoint
          ? askEdge((path) => source.request({ method: 'GET', path: `${edge.path}${path}`, ...watch }), known)
          : askNode(
              (path) =>
                source.request({ method: 'GET', path, ...watch, onSaid: (said) => this.#leaveIfGone(source, said) }),
              known,
            ),
      another: () => sources.shift() ?? null,
      failed: () => true,
      isCheap: true,
    }
    for (let source = sources.shift(); source !== undefined; source = sources.shift()) {
      const said = await hedged(source, hedging).catch(() => null)
      if (said !== null) return said
    }
    return null
  }
}

/** If the master table does not verify, the authority key may be newer than genesis: then the notices of owners are requested first (ID1). */
async function askEdge(get: (path: string) => Promise<unknown>, known: KnownNetwork): Promise<Said> {
  const answer = await get('/masters')
  try {
    return await saidByEdge(answer, known.trust)
  } catch (error) {
    const notices = noticesOf(await get('/notices'))
    if (!(await known.learnNotices(notices))) throw error
    return saidByEdge(answer, known.trust)
  }
}
