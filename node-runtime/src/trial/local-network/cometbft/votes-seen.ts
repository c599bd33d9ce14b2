/** Notes when each block of a CometBFT chain appears, and which validators have voted for it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { nowMs } from '../now.ts'
import type { CometbftChain } from './chain.ts'

export interface SeenBlock {
  readonly height: number
  readonly atMs: number
  readonly signed: readonly string[]
}

const LOOK_MS = 50
/** Then another node is asked, and gets more time: on a busy machine none may be that quick. */
const SILENT_MS = 300

export class VotesSeen {
  readonly #chain: CometbftChain
  readonly #blocks: SeenBlock[] = []
  readonly #stopped = new AbortController()
  #ended: Promise<void> = Promise.resolve()

  constructor(chain: CometbftChain) {
    this.#chain = chain
  }

  get blocks(): readonly SeenBlock[] {
    return this.#blocks
  }

  start(): void {
    this.#ended = this.#watch()
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#ended
  }

  /** Asks one node, and the next one when that does not answer or has stalled. */
  async #watch(): Promise<void> {
    const { signal } = this.#stopped
    const { homes } = this.#chain
    const appeared = new Map<number, number>()
    for (let asked = 0, silent = 0; !signal.aborted;) {
      const { name } = homes[asked % homes.length]!
      const height = await this.#chain.height(name, SILENT_MS * (1 + silent)).catch(() => null)
      silent = height === null ? silent + 1 : 0
      if (height === null || !(await this.#note(name, height, appeared))) asked += 1
      await sleep(LOOK_MS, undefined, { signal }).catch(() => undefined)
    }
  }

  /** The votes for a block are complete in the next one. Returns whether there was something new. */
  async #note(name: string, height: number, appeared: Map<number, number>): Promise<boolean> {
    const isNew = height > Math.max(0, ...appeared.keys())
    if (isNew) appeared.set(height, nowMs())
    for (const [seen, atMs] of [...appeared].filter(([at]) => at < height)) {
      const from = (this.#blocks.at(-1)?.height ?? seen - 1) + 1
      const votes = await this.#chain.votes(name, from, seen).catch(() => null)
      if (votes === null) return false
      this.#blocks.push(...votes.map((vote) => ({ ...vote, atMs })))
      appeared.delete(seen)
    }
    return isNew
  }
}
