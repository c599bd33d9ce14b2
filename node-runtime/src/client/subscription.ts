/** API24: reads the blocks from a height on, from one node after the other. */

import { Backoff, jitter } from '@baton/shared/base/backoff'
import { BatonError } from '@baton/shared/base/errors'
import { isJsonTooHeavy } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import {
  type ClusterToken,
  type Continuation,
  describeContinuation,
  givenUpBy,
} from '@baton/shared/formats/members/continuation'
import { createParser, type EventSourceMessage } from 'eventsource-parser'
import type { Search } from '../api/node-service.ts'
import { codedErrorIn } from '../platform/http/coded-answer.ts'
import type { ShownBlock } from './block-range.ts'
import { CallTime } from './call-time.ts'
import type { Choice } from './choice.ts'
import type { Discovery } from './discovery.ts'
import { type Endpoint, fellSilent } from './endpoint.ts'
import { worthRetrying } from './retry.ts'
import { parametersOf } from './search.ts'
import { transport } from './transport.ts'
import { isTurnedAway } from './turned-away.ts'
import { sleep } from './waiting.ts'

/** A block reaches all nodes that are well within this time. It is also the time that a node has for its answer. */
const BEHIND_MS = 1_000

/** A node may miss two of its comments before it counts as silent. */
const SILENT_MIN_MS = 3 * LIMITS.subscriberAliveMs
/** A stream that has reached the tip leaves a node sooner, up to `tries` times in a row. After that, all nodes may be slow. */
const HASTE = { silentMs: 1.5 * LIMITS.subscriberAliveMs, tries: 3 }
const POLL_MS = 500
/** The most that one poll keeps in memory. */
const POLLED = { blocks: 64, transactions: 2_000 }
const PAUSES = { firstMs: 50, mostMs: 1_000 }
/** As JSON, a block of texts that need escapes has eight times its bytes. Its receipts come on top. */
const EVENT_CHARACTERS = 64 * LIMITS.blockBytes

export interface SubscribedNodes {
  readonly choice: Choice
  readonly discovery: Discovery | null
  /** Those that the client has verified by now. */
  readonly continuations: () => readonly Continuation[]
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal
}

export interface SubscriptionOptions {
  readonly retryForMs: number
  readonly attemptMs: number
  readonly signal: AbortSignal | undefined
  readonly filter: Search | undefined
}

interface Trouble {
  readonly time: CallTime
  /** Since the last pause. */
  readonly tried: Set<Endpoint>
  readonly backoff: Backoff
}

export class Subscription {
  readonly #nodes: SubscribedNodes
  readonly #options: SubscriptionOptions
  readonly #ended: AbortSignal
  #next: number
  /** Of the last block that was yielded. */
  #hash: string | null = null
  /** Of its votes. No vote that counts has a lower token than the block names. */
  #tokens: readonly ClusterToken[] = []
  /** The nodes that cannot serve the next block, however often they are asked. */
  readonly #refusals = new Map<Endpoint, BatonError>()
  /** Null while a node serves the subscription. */
  #trouble: Trouble | null
  #hastyTries: number
  /** The nodes that were left in haste since the stream was last at the tip. */
  readonly #quiet = new Set<Endpoint>()

  constructor(nodes: SubscribedNodes, from: number, options: SubscriptionOptions) {
    this.#nodes = nodes
    this.#options = options
    this.#next = from
    this.#ended = AbortSignal.any([nodes.closed, ...(options.signal === undefined ? [] : [options.signal])])
    this.#trouble = this.#newTrouble()
    this.#hastyTries = nodes.choice.count > 1 ? 1 : 0
  }

  async *blocks(): AsyncGenerator<ShownBlock, void> {
    try {
      await this.#nodes.discovery?.refresh()
      for (let endpoint = this.#nodes.choice.next(); ;) {
        this.#ended.throwIfAborted()
        try {
          if (endpoint === null)
            throw new BatonError('UNREACHABLE', 'no node is known, and the control plane did not answer')
          endpoint = yield* this.#served(endpoint)
        } catch (error) {
          this.#ended.throwIfAborted()
          if (!(error instanceof BatonError)) throw error
          this.#throwIfGivenUp()
          endpoint = await this.#after(endpoint, error)
        }
      }
    } catch (error) {
      this.#options.signal?.throwIfAborted()
      if (!this.#nodes.closed.aborted) throw error
    }
  }

  /** API37: a stream that may not stay open is read up to the tip, and opened again after a pause. Returns a node that is ahead of this one. */
  async *#served(endpoint: Endpoint): AsyncGenerator<ShownBlock, Endpoint> {
    const lag = new LagWatch(() => this.#able().filter((other) => other !== endpoint), this.#ended)
    for (;;) {
      const release = await transport.keepStream?.(endpoint.url)
      try {
        const ahead = yield* release === null ? this.#polled(endpoint, lag) : this.#from(endpoint, lag, true)
        if (ahead !== null) return ahead
      } finally {
        release?.()
      }
      await sleep(POLL_MS, this.#ended)
      this.#ended.throwIfAborted()
    }
  }

  /** As `#from`, but the stream is closed before the caller gets its blocks, because the caller may be slow or may write. */
  async *#polled(endpoint: Endpoint, lag: LagWatch): AsyncGenerator<ShownBlock, Endpoint | null> {
    const stream = this.#from(endpoint, lag, false)
    const blocks: ShownBlock[] = []
    try {
      for (let transactions = 0; blocks.length < POLLED.blocks && transactions < POLLED.transactions;) {
        const read = await stream.next()
        if (read.done) return read.value
        blocks.push(read.value)
        transactions += read.value.executed?.length ?? 0
      }
      await stream.return(null)
      return endpoint
    } finally {
      // Also before an error: these blocks are not asked for again.
      for (const block of blocks) if (!this.#ended.aborted) yield block
    }
  }

  /** Returns a node that is ahead of this one; null at the tip, unless the stream stays open. @throws BatonError */
  async *#from(endpoint: Endpoint, lag: LagWatch, staysOpen: boolean): AsyncGenerator<ShownBlock, Endpoint | null> {
    const silentMs = Math.max(SILENT_MIN_MS, this.#options.attemptMs)
    const parameters = parametersOf({ from: this.#next, ...this.#options.filter })
    const patienceMs = () => (this.#hastyTries > 0 ? HASTE.silentMs : silentMs)
    const texts = endpoint.stream(`/v1/blocks/stream?${parameters}`, patienceMs, this.#ended)
    for await (const event of eventsIn(texts, endpoint, silentMs)) {
      if (event === 'at-tip') {
        this.#throwIfGivenUp()
        this.#trouble = null
        this.#hastyTries = HASTE.tries
        this.#quiet.clear()
        void this.#nodes.discovery?.refresh()
        const ahead = lag.aheadOf(this.#next)
        if (ahead !== null || !staysOpen) return ahead
      } else if (event.event === 'block') {
        yield this.#accepted(event, endpoint)
        this.#ended.throwIfAborted()
      } else if (event.event === 'end') {
        throw codedErrorIn(jsonIn(event, endpoint)) ?? wrong(endpoint, 'has ended the stream')
      }
    }
    throw wrong(endpoint, 'has ended the stream')
  }

  /** RC5: otherwise the caller would wait unaware until the chain is as long as before. */
  #throwIfGivenUp(): void {
    const by = givenUpBy(this.#nodes.continuations(), { height: this.#next - 1, tokens: this.#tokens })
    if (by === null) return
    throw new BatonError(
      'PROOF_INVALID',
      `block ${this.#next - 1} of this subscription is rolled back: ${describeContinuation(by)}`,
      {
        remedy: `undo what followed from the blocks above ${by.height}, and subscribe from ${by.height + 1}`,
      },
    )
  }

  #accepted(event: EventSourceMessage, endpoint: Endpoint): ShownBlock {
    const block = jsonIn(event, endpoint) as Partial<ShownBlock> | null
    if (block?.height !== this.#next) throw wrong(endpoint, `has sent another block than ${this.#next}`)
    if (this.#hash !== null && block.header?.previous !== this.#hash) {
      throw wrong(endpoint, `has a block ${this.#next} that does not follow the block before`)
    }
    this.#next += 1
    this.#hash = block.hash ?? ''
    this.#tokens = Array.isArray(block.votes) ? block.votes.filter((vote) => vote?.signed) : []
    this.#trouble = null
    this.#refusals.clear()
    return block as ShownBlock
  }

  /** The node to ask after a failure. Each node is asked at least once. @throws BatonError when no node is left, or no time */
  async #after(failed: Endpoint | null, error: BatonError): Promise<Endpoint | null> {
    if (failed !== null && this.#hastyTries > 0 && fellSilent(error)) {
      this.#hastyTries -= 1
      this.#quiet.add(failed)
      return this.#able().find((endpoint) => !this.#quiet.has(endpoint)) ?? failed
    }
    const { discovery } = this.#nodes
    const trouble = this.#trouble ?? this.#newTrouble()
    if (failed !== null) {
      // A node that was serving gets a second connection: it may have cut a caller that read too slowly.
      if (this.#trouble !== null) trouble.tried.add(failed)
      if (!worthRetrying(error) || isTurnedAway(error)) this.#refusals.set(failed, error)
      else if (error.code === 'UNREACHABLE') failed.silence.failed()
    }
    this.#trouble = trouble
    if (worthRetrying(error)) trouble.time.failed(error)
    const able = this.#able()
    if (able.length === 0 && this.#refusals.size > 0) throw this.#clearestRefusal()
    const untried = able.find((endpoint) => !trouble.tried.has(endpoint))
    if (untried !== undefined) return untried
    if (!(await trouble.time.pause(jitter(trouble.backoff.next(), Math.random())))) throw trouble.time.failure ?? error
    trouble.tried.clear()
    // A node may have got its earlier blocks, or a newer program.
    this.#refusals.clear()
    discovery?.doubt()
    await discovery?.refresh()
    return this.#able()[0] ?? null
  }

  #newTrouble(): Trouble {
    const { retryForMs, attemptMs } = this.#options
    return { time: new CallTime(retryForMs, attemptMs, this.#ended), tried: new Set(), backoff: new Backoff(PAUSES) }
  }

  #able(): readonly Endpoint[] {
    return this.#nodes.choice.all.filter((endpoint) => !this.#refusals.has(endpoint))
  }

  /** Other members' nodes may not accept this client, which says nothing about its own. */
  #clearestRefusal(): BatonError {
    const all = [...this.#refusals.values()]
    return all.find(({ code }) => code !== 'UNAUTHENTICATED') ?? all[0]!
  }
}

/** A comment is `at-tip`: the node has sent all that it has. @param eventMs for each whole event. The time of the caller is not counted */
async function* eventsIn(texts: AsyncIterable<string>, endpoint: Endpoint, eventMs: number) {
  const events: (EventSourceMessage | 'at-tip')[] = []
  const parser = createParser({
    maxBufferSize: EVENT_CHARACTERS,
    onEvent: (event) => void ((event.event === 'block' || event.event === 'end') && events.push(event)),
    onComment: (comment) => void (comment.startsWith('tip ') && events.push('at-tip')),
    onError: (error) => {
      if (error.type === 'max-buffer-size-exceeded') throw wrong(endpoint, 'has sent an event that is too long')
    },
  })
  let dueAt: number | null = null
  for await (const text of texts) {
    parser.feed(text)
    if (events.length > 0) {
      yield* events.splice(0)
      dueAt = null
      continue
    }
    dueAt ??= performance.now() + eventMs
    if (performance.now() > dueAt) throw wrong(endpoint, 'has taken too long for one event')
  }
}

function jsonIn({ data }: EventSourceMessage, endpoint: Endpoint): unknown {
  if (isJsonTooHeavy(data, READ_LIMITS.jsonLevels)) throw wrong(endpoint, 'has sent an event with too many values')
  try {
    return JSON.parse(data)
  } catch {
    throw wrong(endpoint, 'has sent something that is not JSON')
  }
}

function wrong({ url }: Endpoint, what: string): BatonError {
  return new BatonError('PROOF_INVALID', `${url} ${what}`, { details: { url } })
}

/** Finds a node that is ahead of the node of a subscription. A node that is cut off or slow cannot tell that by itself. */
class LagWatch {
  readonly #others: () => readonly Endpoint[]
  readonly #signal: AbortSignal
  readonly #asked = new Set<Endpoint>()
  #ahead: { readonly endpoint: Endpoint; readonly height: number; readonly at: number } | null = null

  constructor(others: () => readonly Endpoint[], signal: AbortSignal) {
    this.#others = others
    this.#signal = signal
  }

  /**
   * Called each time the node of the subscription says that it has no block `next` yet. Asks one other node for its height, each in its turn.
   * @returns a node that has had that block for some time
   */
  aheadOf(next: number): Endpoint | null {
    if (this.#ahead !== null && this.#ahead.height >= next) {
      return performance.now() - this.#ahead.at >= BEHIND_MS ? this.#ahead.endpoint : null
    }
    const others = this.#others()
    if (others.every((endpoint) => this.#asked.has(endpoint))) this.#asked.clear()
    const endpoint = others.find((other) => !this.#asked.has(other))
    if (endpoint !== undefined) void this.#ask(endpoint)
    return null
  }

  async #ask(endpoint: Endpoint): Promise<void> {
    this.#asked.add(endpoint)
    const request = { method: 'GET', path: '/v1/status', withinMs: BEHIND_MS, signal: this.#signal } as const
    const status = (await endpoint.request(request).catch(() => null)) as { readonly height?: unknown } | null
    if (typeof status?.height === 'number') this.#ahead = { endpoint, height: status.height, at: performance.now() }
  }
}
