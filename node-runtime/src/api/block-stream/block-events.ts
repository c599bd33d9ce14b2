/** Makes the event of each block once for all subscribers that read it with the same filter, and bounds the memory of these events (API19). */
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'
import { stringify } from '../answer.ts'
import type { ApiPorts } from '../api-ports.ts'
import type { ChainService, DecidedBlock, Search } from '../node-service.ts'
import { renderBlock } from '../render.ts'
import { filteredBlock } from './filtered-block.ts'

/** Subscribers at the tip ask for the same few blocks, one shortly after the other. */
const UNREAD_EVENTS = 8
/** All subscribers together get the time slices of one client. */
const SOURCE = 'subscribers'

export interface Reader {
  readonly hasEnded: boolean
  /** Null: it reads whole blocks. */
  readonly filter: Search | null
  /** Such a reader is served first, and the others leave half of the memory to it: no number of readers of old blocks holds up the new ones. */
  readonly isNearTip: boolean
  /** Closes its connection. */
  cut(): void
}

export interface EventBounds {
  /** No further event is made while the events have more bytes. */
  readonly bytes: number
  /** When memory is short, a reader that has had one event for this long is cut. */
  readonly holdMs: number
}

interface Wish {
  /** Of the event: its height and filter. */
  readonly name: string
  readonly height: Height
  readonly reader: Reader
  readonly taken: PromiseWithResolvers<Buffer | null>
}

export class BlockEvents {
  readonly #ports: Pick<ApiPorts, 'chain' | 'slices'>
  readonly #bounds: EventBounds
  /** Oldest first. */
  readonly #events = new Map<string, Buffer>()
  /** The event that each reader has, oldest first. */
  readonly #held = new Map<Reader, { readonly name: string; readonly since: number }>()
  /** Oldest first. */
  readonly #wishes = new Set<Wish>()
  /** Subscribers with different filters ask for the same block, one after the other. */
  #filtered: DecidedBlock | null = null
  #isMaking = false

  constructor(ports: Pick<ApiPorts, 'chain' | 'slices'>, bounds: EventBounds) {
    this.#ports = ports
    this.#bounds = bounds
  }

  /**
   * The event, which counts as held by `reader` until `release`. Null if the reader has ended meanwhile.
   * @throws BatonError NOT_HERE, BUSY, STORAGE_DAMAGED
   */
  take(height: Height, reader: Reader): Promise<Buffer | null> {
    const taken = Promise.withResolvers<Buffer | null>()
    this.#wishes.add({ name: JSON.stringify([height, reader.filter]), height, reader, taken })
    this.#grant()
    if (!this.#isMaking) void this.#makeAll()
    return taken.promise
  }

  release(reader: Reader): void {
    this.#held.delete(reader)
  }

  /** Forgets the events that nobody holds. */
  clear(): void {
    for (const name of this.#unread()) this.#events.delete(name)
  }

  /** Answers the wishes that need no new event. */
  #grant(): void {
    for (const wish of this.#wishes) {
      const { name, reader, taken } = wish
      const event = reader.hasEnded ? null : this.#events.get(name)
      if (event === undefined) continue
      if (event !== null) this.#held.set(reader, { name, since: performance.now() })
      this.#wishes.delete(wish)
      taken.resolve(event)
    }
  }

  /** One event after the other, so that the bound is exceeded by one event at most. */
  async #makeAll(): Promise<void> {
    this.#isMaking = true
    while (this.#wishes.size > 0) {
      const wishes = [...this.#wishes]
      const wish = wishes.find(({ reader }) => reader.isNearTip) ?? wishes[0]!
      if (this.#makeRoom(this.#bounds.bytes / (wish.reader.isNearTip ? 1 : 2))) await this.#make(wish)
      else await sleep(LIMITS.subscriberLookMs, undefined, { ref: false })
      this.#grant()
    }
    this.#filtered = null
    this.#isMaking = false
  }

  async #make(wish: Wish): Promise<void> {
    const { chain, slices } = this.#ports
    try {
      this.#events.set(wish.name, await slices.run(SOURCE, this.#eventOf(await chain(), wish)))
    } catch (error) {
      this.#wishes.delete(wish)
      wish.taken.reject(error)
    }
  }

  /** False: there is no room yet. */
  #makeRoom(bytes: number): boolean {
    const isFull = () => [...this.#events.values()].reduce((sum, { length }) => sum + length, 0) > bytes
    const unread = this.#unread()
    while (unread.length > 0 && (unread.length >= UNREAD_EVENTS || isFull())) this.#events.delete(unread.shift()!)
    if (!isFull()) return true
    for (const [reader, { since }] of this.#held) if (performance.now() - since >= this.#bounds.holdMs) reader.cut()
    return false
  }

  #unread(): string[] {
    const held = new Set([...this.#held.values()].map(({ name }) => name))
    return [...this.#events.keys()].filter((name) => !held.has(name))
  }

  /** JSON has no line break, so a block is one line of data. */
  *#eventOf(chain: ChainService, { height, reader: { filter } }: Wish): LongWork<Buffer> {
    const bare = filter && chain.withoutMatch(filter, height)
    const found = bare ?? (this.#filtered?.block.header.height === height ? this.#filtered : yield* chain.block(height))
    if (found === null) throw new BatonError('NOT_FOUND', `this node has no block at height ${height}`)
    if (filter !== null && bare === null) this.#filtered = found
    yield
    const data = stringify(filter === null ? renderBlock(found) : yield* filteredBlock(chain, found, filter))
    yield
    return Buffer.from(`id: ${height}\nevent: block\ndata: ${data}\n\n`)
  }
}
