/** The events of one log that match a filter: the newest ones, and older ones on request. */

import { LIMITS } from '@baton/shared/base/limits'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import { computed, signal } from '@preact/signals'
import { checkChain } from './event-chain.ts'
import { ask, type Refusal } from './session.ts'

const PAGE_EVENTS = 100

interface Page {
  /** Newest first. */
  readonly events: readonly ChainedEvent[]
  readonly previous: number | null
}

export class LoadedLog {
  /** Null: the log of the network. */
  readonly cluster: string | null
  readonly page = signal<Page | null>(null)
  readonly refusal = signal<Refusal | null>(null)
  readonly verdict = computed(() => checkChain(this.page.value?.events ?? [], this.#filter !== ''))
  readonly #path: string
  readonly #filter: string
  #isAsking = false
  #version: unknown

  constructor(network: string, cluster: string | null, filter: string) {
    this.cluster = cluster
    this.#path = `networks/${network}${cluster === null ? '' : `/clusters/${cluster}`}/events/newest`
    this.#filter = filter
  }

  /** Asks for new events, unless it has done so for this version. */
  async update(version: unknown): Promise<void> {
    if (this.#isAsking || version === this.#version) return
    this.#isAsking = true
    const newest = this.page.peek()?.events[0]?.seq
    const found = await this.#ask(`after=${newest ?? 0}`)
    this.#isAsking = false
    if (found === undefined) return
    this.#version = version
    const known = this.page.peek()
    if (known === null) this.#keep(found)
    else if (found.events.length === 0) return
    // More are new than a page has, so the known ones do not follow these.
    else if (newest === undefined || found.previous !== null) this.#keep(found)
    else this.#keep({ events: [...found.events, ...known.events], previous: known.previous })
  }

  async older(): Promise<void> {
    const before = this.page.peek()?.previous ?? null
    const found = before === null ? undefined : await this.#ask(`before=${before}`)
    const known = this.page.peek()
    if (found !== undefined && known?.previous === before)
      this.#keep({ events: [...known.events, ...found.events], previous: found.previous })
  }

  #keep(page: Page): void {
    const events = page.events.slice(0, LIMITS.consoleRows)
    this.page.value = events.length === page.events.length ? page : { events, previous: events.at(-1)!.seq }
  }

  async #ask(bound: string): Promise<Page | undefined> {
    const { value, refusal } = await ask<Page>(`${this.#path}?limit=${PAGE_EVENTS}&${bound}&${this.#filter}`, {
      cluster: this.cluster ?? undefined,
    })
    this.refusal.value = refusal ?? null
    return value
  }
}
