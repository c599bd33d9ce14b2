/**
 * Submits the input to the network and records the acknowledgements. The scenario sets the pace: until the last fault, part of the input is
 * held back, so that every fault happens under load.
 */
import { createWriteStream, type WriteStream } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Action, Receipt } from '@baton/shared/core/chain/types'
import { OrderedDispatch } from '../../../ledger-tools/input/ordered-dispatch.ts'
import { nowMs } from '../now.ts'
import { type Input, orderingKey } from './input.ts'
import { Waves } from './waves.ts'

/** Signs an action once, and submits the same bytes until they are acknowledged or the time is over. */
export type Submit = (action: Action) => Promise<Receipt>

export interface Acknowledged {
  readonly id: string
  readonly height: number
  readonly index: number
  /** Arrival of the answer. */
  readonly atMs: number
  /** From the first attempt to the answer. */
  readonly latencyMs: number
}

export interface LoadFailure {
  readonly action: Action
  readonly why: string
  /** From the first attempt to the failure. */
  readonly fromMs: number
  readonly toMs: number
  /** The chain has executed the action, and has refused it. */
  readonly isRefused?: true
}

export interface Pace {
  /** Transactions started per second; with Infinity only `inFlightMax` limits them. */
  readonly perSecond: number
  /** Number of transactions that stay unsubmitted until the pace changes. */
  readonly reserve: number
  /** Number of transactions before the reserve that are started slowly, one for each block. Default: 0. */
  readonly trickle?: number
  /** The pace follows the network, up to `perSecond`. Default: it is even. */
  readonly inWaves?: boolean
  /** The longest rest between two waves. */
  readonly restMsMax?: number
}

/** Less than the second after which an empty block follows a write (LE33). */
const TRICKLE_MS = 800

export class Load {
  readonly acknowledged: Acknowledged[] = []
  readonly failures: LoadFailure[] = []
  readonly waves = new Waves()
  readonly #input: Input
  readonly #submit: Submit
  readonly #dispatch: OrderedDispatch
  readonly #journal: WriteStream
  readonly #open = new Set<Promise<void>>()
  #pace: Pace = { perSecond: Number.POSITIVE_INFINITY, reserve: 0 }
  #paceChanged: () => void = () => undefined
  #submitted = 0
  #stopped = false
  #done = false

  /** @param journalFile gets one JSON line per acknowledgement, for the checker */
  constructor(input: Input, submit: Submit, options: { inFlightMax: number; journalFile: string }) {
    this.#input = input
    this.#submit = submit
    this.#dispatch = new OrderedDispatch(options.inFlightMax)
    this.#journal = createWriteStream(options.journalFile, { flags: 'a' })
  }

  get submitted(): number {
    return this.#submitted
  }

  get unsubmitted(): number {
    return this.#input.count - this.#submitted
  }

  /** Only the reserve and the trickle are left: hardly any transaction is started until the pace changes. */
  get held(): boolean {
    return this.unsubmitted <= this.#pace.reserve + (this.#pace.trickle ?? 0)
  }

  get inFlight(): number {
    return this.#dispatch.inFlight
  }

  /** Every transaction is answered or has failed. */
  get done(): boolean {
    return this.#done
  }

  get count(): number {
    return this.#input.count
  }

  setPace(pace: Pace): void {
    this.#pace = pace
    this.waves.burst(1)
    this.#paceChanged()
  }

  stop(): void {
    this.#stopped = true
    this.waves.burst(1)
    this.#paceChanged()
  }

  /** Resolves when every transaction is answered or has failed. */
  async run(): Promise<void> {
    for await (const action of this.#input.actions()) {
      await this.#untilDue()
      if (this.#stopped) break
      this.#submitted += 1
      this.waves.started()
      await this.#dispatch.add(orderingKey(action), () => this.#start(action))
    }
    await this.#dispatch.drained()
    await new Promise<void>((resolve) => this.#journal.end(resolve))
    this.#done = true
  }

  /** Resolves when the transactions that have been sent so far are answered or have failed. */
  async openEnded(): Promise<void> {
    await Promise.all(this.#open)
  }

  async #start(action: Action): Promise<void> {
    const ended = this.#one(action)
    this.#open.add(ended)
    await ended
    this.#open.delete(ended)
    this.waves.answered()
  }

  async #untilDue(): Promise<void> {
    while (!this.#stopped && this.unsubmitted <= this.#pace.reserve) await this.#untilPaceChanges()
    if (this.held && !this.#stopped) await Promise.race([this.#untilPaceChanges(), sleep(TRICKLE_MS)])
    if (this.#pace.inWaves) await this.waves.next(this.#pace.perSecond, this.#pace.restMsMax)
    else if (Number.isFinite(this.#pace.perSecond)) await sleep(this.#dueInMs())
  }

  #untilPaceChanges(): Promise<void> {
    return new Promise((resolve) => {
      this.#paceChanged = resolve
    })
  }

  #nextAt = 0
  /** Spaces the starts evenly, and does not catch up after the network has stalled. */
  #dueInMs(): number {
    const now = performance.now()
    this.#nextAt = Math.max(this.#nextAt, now - 20) + 1000 / this.#pace.perSecond
    return Math.max(0, this.#nextAt - now)
  }

  async #one(action: Action): Promise<void> {
    const start = nowMs()
    try {
      const receipt = await this.#submit(action)
      if (!receipt.ok) {
        this.failures.push({
          action,
          fromMs: start,
          toMs: nowMs(),
          why: `${receipt.code}: ${receipt.why}`,
          isRefused: true,
        })
        return
      }
      const atMs = nowMs()
      const entry = { id: receipt.id, height: receipt.height, index: receipt.index, atMs, latencyMs: atMs - start }
      this.acknowledged.push(entry)
      this.#journal.write(`${JSON.stringify(entry)}\n`)
    } catch (error) {
      this.failures.push({ action, fromMs: start, toMs: nowMs(), why: (error as Error).message })
    }
  }
}
