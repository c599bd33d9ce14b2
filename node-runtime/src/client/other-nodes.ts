/** API25: asks several nodes at once, where the word of one is not enough. */
import { rankOf, type Stale } from '../api/stale.ts'
import type { Choice } from './choice.ts'
import type { Endpoint } from './endpoint.ts'

const NODES_ASKED = 8
/** How long a call waits for a node whose answer it can do without. */
const WAIT_MS = 1_000

export class OtherNodes {
  readonly #choice: Choice
  /** Those whose last answer came late, or not at all. They are asked, but not waited for. */
  readonly #late = new Set<Endpoint>()
  /** One question to a node at a time, however many calls need it. */
  readonly #staleness = new Map<Endpoint, Promise<Stale | null | undefined>>()

  constructor(choice: Choice) {
    this.#choice = choice
  }

  /** The given nodes come first, so that a lying node cannot crowd them out with addresses of its own. */
  get asked(): readonly Endpoint[] {
    return this.#choice.givenFirst.slice(0, NODES_ASKED)
  }

  /** The node that knows best, if it knows better than one that has said `stale`. @param passed those that cannot help the call */
  async betterThan(stale: Stale, passed: ReadonlySet<Endpoint>): Promise<Endpoint | null> {
    let best: { readonly node: Endpoint | null; readonly rank: number } = { node: null, rank: rankOf(stale) }
    const others = this.asked.filter((node) => !passed.has(node))
    await this.each(others, async (node) => {
      const said = await this.#stalenessOf(node)
      if (said !== undefined && rankOf(said) < best.rank) best = { node, rank: rankOf(said) }
      return best.rank === 0
    })
    return best.node
  }

  /** The greatest height that one of them names; 0 if none answers. */
  async highest(): Promise<number> {
    let highest = 0
    await this.each(this.asked, async (node) => {
      const { height } = (await node.request({ method: 'GET', path: '/v1/status' })) as { readonly height?: unknown }
      if (typeof height === 'number') highest = Math.max(highest, height)
      return false
    })
    return highest
  }

  /** Resolves when all have answered or failed, when `ask` returns true for one, or when the wait is over. Never rejects. */
  async each(nodes: readonly Endpoint[], ask: (node: Endpoint) => Promise<boolean>): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const began = performance.now()
    const open = new Set(nodes.filter((node) => !this.#late.has(node)))
    const timer = setTimeout(() => {
      for (const node of open) this.#late.add(node)
      resolve()
    }, WAIT_MS)
    const ended = (node: Endpoint, isEnough: boolean) => {
      open.delete(node)
      if (performance.now() - began < WAIT_MS) this.#late.delete(node)
      if (isEnough || open.size === 0) resolve()
    }
    for (const node of nodes) {
      void ask(node).then(
        (isEnough) => ended(node, isEnough),
        () => ended(node, false),
      )
    }
    if (open.size > 0) await promise
    clearTimeout(timer)
  }

  /** Undefined without an answer. */
  #stalenessOf(node: Endpoint): Promise<Stale | null | undefined> {
    const running = this.#staleness.get(node)
    if (running !== undefined) return running
    const said: { stale: Stale | null } = { stale: null }
    const asking = node
      .request({ method: 'GET', path: '/master', alsoGood: [503], onSaid: (told) => Object.assign(said, told) })
      .then(() => said.stale)
      .catch(() => undefined)
      .finally(() => this.#staleness.delete(node))
    this.#staleness.set(node, asking)
    return asking
  }
}
