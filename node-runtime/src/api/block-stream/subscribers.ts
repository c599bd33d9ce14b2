/** API19: sends the blocks from a height on as server-sent events. Each subscriber reads from the database at its own pace, so nothing is queued for it. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { DEFAULT_LIMITS } from '../../platform/memory-budget.ts'
import { stringify, toBatonError } from '../answer.ts'
import type { ApiPorts } from '../api-ports.ts'
import type { Search } from '../node-service.ts'
import { sourceOf } from '../time-slices.ts'
import { BlockEvents, type EventBounds } from './block-events.ts'
import { Subscriber } from './subscriber.ts'

export interface StreamBounds extends EventBounds {
  readonly subscribers: number
  /** Between two comments of a stream that is at the tip. */
  readonly aliveMs: number
}

const BOUNDS: StreamBounds = {
  subscribers: LIMITS.subscribers,
  bytes: DEFAULT_LIMITS.subscriberBytes,
  holdMs: LIMITS.subscriberHoldMs,
  aliveMs: LIMITS.subscriberAliveMs,
}
/** In blocks. Several may be decided between two looks at the tip, or while a client connects again. */
const NEAR_TIP = 8
/** Sends the headers at once, and tells an `EventSource` how soon to connect again. */
const OPENING = Buffer.from('retry: 1000\n\n')

export class Subscribers {
  readonly #ports: ApiPorts
  readonly #bounds: StreamBounds
  readonly #events: BlockEvents
  readonly #tips: TipWatch
  /** Oldest first. */
  readonly #all = new Set<Subscriber>()

  constructor(ports: ApiPorts) {
    this.#ports = ports
    this.#bounds = { ...BOUNDS, ...ports.streamBounds }
    this.#events = new BlockEvents(ports, this.#bounds)
    this.#tips = new TipWatch(() => ports.mainThread.readableTip())
  }

  /**
   * Resolves when the stream has ended.
   * @throws BatonError before anything is sent: BUSY; NOT_HERE if this node has begun after `from`
   */
  async serve(request: IncomingMessage, response: ServerResponse, from: Height, filter: Search | null): Promise<void> {
    const { stopping, open, report } = this.#ports
    const subscriber = new Subscriber(sourceOf(request), request.socket, response, filter)
    if (stopping.aborted) throw busy('this node is stopping')
    if (!this.#takePlace(subscriber.source)) throw busy(`this node has ${this.#bounds.subscribers} subscribers already`)
    const cut = () => subscriber.cut()
    this.#all.add(subscriber)
    stopping.addEventListener('abort', cut)
    open.exempt(response)
    try {
      await this.#send(subscriber, request, from)
    } catch (error) {
      if (!response.headersSent) throw error
      const why = stringify(toBatonError(error, 'GET /v1/blocks/stream', report).toJSON())
      response.end(`event: end\ndata: ${why}\n\n`)
    } finally {
      stopping.removeEventListener('abort', cut)
      this.#all.delete(subscriber)
      this.#events.release(subscriber)
      if (this.#all.size === 0) this.#events.clear()
    }
  }

  async #send(subscriber: Subscriber, request: IncomingMessage, from: Height): Promise<void> {
    const { aliveMs } = this.#bounds
    let tip = await this.#tips.next()
    let tipAt = performance.now()
    let aliveAt = Number.NEGATIVE_INFINITY
    let hasBegun = false
    const write = async (bytes: Buffer) => {
      // A token may have been withdrawn since the request.
      const refusal = this.#ports.refusal(request)
      if (refusal !== null) throw refusal
      if (!hasBegun) await subscriber.write(OPENING)
      hasBegun = true
      await subscriber.write(bytes)
    }
    // A variable of the loop would keep the event in memory while the loop waits for the next one.
    const sendBlock = async (height: Height) => {
      const event = await this.#events.take(height, subscriber)
      if (event !== null) await write(event)
      this.#events.release(subscriber)
    }
    for (let next = from; !subscriber.hasEnded;) {
      if (next <= tip) {
        subscriber.isNearTip = tip - next < NEAR_TIP
        await sendBlock(next++ as Height)
        continue
      }
      // After a long way to the tip, that tip is old.
      if (performance.now() - aliveAt >= aliveMs && performance.now() - tipAt < aliveMs) {
        await write(Buffer.from(`: tip ${tip}\n\n`))
        aliveAt = performance.now()
      }
      tip = await this.#tips.next()
      tipAt = performance.now()
    }
  }

  /** When all places are taken, the address with the most of them gives up its newest, so that one client cannot keep the others out. */
  #takePlace(source: string): boolean {
    const most = this.#bounds.subscribers
    // Those that have ended leave in a moment, unless the main thread hangs.
    if (this.#all.size >= 2 * most) return false
    const open = [...this.#all].filter(({ hasEnded }) => !hasEnded)
    if (open.length < most) return true
    this.#ports.reached('subscribers')
    const bySource = Map.groupBy(open, (subscriber) => subscriber.source)
    const largest = [...bySource.values()].reduce((one, other) => (other.length > one.length ? other : one))
    if (largest.length <= (bySource.get(source)?.length ?? 0) + 1) return false
    largest.at(-1)!.cut()
    return true
  }
}

function busy(why: string): BatonError {
  return new BatonError('BUSY', why, { remedy: 'subscribe at another node, or read pages of /v1/blocks' })
}

/** Tells subscribers the tip. They share one question to the main thread, which is asked only while one of them waits. */
class TipWatch {
  readonly #readableTip: () => Promise<Height>
  #next: Promise<Height> | null = null

  constructor(readableTip: () => Promise<Height>) {
    this.#readableTip = readableTip
  }

  /** The tip after a short pause. No answer comes while the main thread hangs, so the node then looks silent. */
  next(): Promise<Height> {
    this.#next ??= sleep(LIMITS.subscriberLookMs, undefined, { ref: false })
      .then(this.#readableTip)
      .finally(() => {
        this.#next = null
      })
    return this.#next
  }
}
