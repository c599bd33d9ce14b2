/**
 * API26: learns the notices of owners and the changes of the members from several nodes, so that one node cannot hide any. What the nodes say is verified
 * together: a change of the members from one node would make the earlier notices of another node late (MB44).
 */
import { isChainNotice, isContinuationNotice } from '@baton/shared/trust/continuation-notice'
import type { Route } from './choice.ts'
import type { KnownNetwork } from './known-network.ts'
import type { OtherNodes } from './other-nodes.ts'
import { askNode, type Said } from './said-masters.ts'

export class NoticeSurvey {
  readonly #known: KnownNetwork
  readonly #others: OtherNodes
  readonly #refreshMs: number
  readonly #learnsMasters: boolean
  #running: Promise<void> | null = null
  #endedAt = Number.NEGATIVE_INFINITY

  /** @param route only `masters` may use other nodes than the given ones */
  constructor(known: KnownNetwork, others: OtherNodes, refreshMs: number, route: Route) {
    this.#learnsMasters = route === 'masters'
    this.#known = known
    this.#others = others
    this.#refreshMs = refreshMs
  }

  /** Asks the nodes if that is due, or waits for the survey that runs. Never rejects. */
  refresh(): Promise<void> {
    const isDue = performance.now() - this.#endedAt >= this.#refreshMs
    return this.#running ?? (isDue ? this.#survey(null) : Promise.resolve())
  }

  /** Learns what one source has said, together with what the other nodes say. Never rejects. */
  async learn(said: Said): Promise<void> {
    await this.#running
    await this.#survey(said)
  }

  #survey(said: Said | null): Promise<void> {
    const running = this.#ask(said === null ? [] : [said]).finally(() => {
      if (this.#running === running) this.#running = null
    })
    this.#running = running
    return running
  }

  async #ask(heard: Said[]): Promise<void> {
    const { asked } = this.#others
    if (this.#known.trust !== null && asked.length > 1) {
      let isOver = false
      await this.#others.each(asked, async (node) => {
        const said = await askNode((path) => node.request({ method: 'GET', path }), this.#known)
        if (isOver) await this.#take([said])
        else heard.push(said)
        return false
      })
      isOver = true
      this.#endedAt = performance.now()
    }
    await this.#take(heard)
  }

  async #take(heard: readonly Said[]): Promise<void> {
    await this.#known.learnNotices(heard.flatMap(({ notices }) => notices.filter((line) => !isChainNotice(line))))
    // One by one: a false proof ends the series that it is in.
    for (const { notices } of heard) await this.#known.learnNotices(notices.filter((one) => !isContinuationNotice(one)))
    // RC5: last, so that the newest voters of any node judge a continuation.
    for (const { notices } of heard) if (notices.some(isContinuationNotice)) await this.#known.learnNotices(notices)
    if (this.#learnsMasters) for (const { masters } of heard) await this.#known.learn(masters)
  }
}
