/** A client that writes one key after the other to a CometBFT chain, and remembers what was confirmed. */
import { setTimeout as sleep } from 'node:timers/promises'
import * as z from 'zod'
import { getText } from '../../../platform/http/get-text.ts'
import type { CometbftChain } from './chain.ts'

const PAUSE_MS = 100
/** Longer than CometBFT waits for a block. */
const ANSWER_MS = 12_000

const writtenSchema = z.object({
  result: z.object({
    check_tx: z.object({ code: z.int() }),
    tx_result: z.object({ code: z.int() }),
    height: z.coerce.number(),
  }),
})
const valueSchema = z.object({ result: z.object({ response: z.object({ value: z.string().nullable() }) }) })

export class Writes {
  readonly #chain: CometbftChain
  /** Confirmed keys, with the heights of their blocks. */
  readonly confirmed = new Map<string, number>()
  readonly #stopped = new AbortController()
  readonly #open = new Set<Promise<void>>()
  submitted = 0

  constructor(chain: CometbftChain) {
    this.#chain = chain
  }

  start(): void {
    void this.#run()
  }

  /** Resolves when every request has ended. */
  async stop(): Promise<void> {
    this.#stopped.abort()
    await Promise.all(this.#open)
  }

  /** Confirmed keys that a node lacks. Each node is asked for its share. @throws Error when a node does not answer */
  async lost(): Promise<readonly string[]> {
    const { homes } = this.#chain
    const lost: string[] = []
    for (const [at, key] of [...this.confirmed.keys()].entries()) {
      const { rpc } = homes[at % homes.length]!
      const answer = await getText(new URL(rpc).host, `/abci_query?data="${key}"`, ANSWER_MS)
      const { value } = valueSchema.parse(JSON.parse(answer.body)).result.response
      if (value === null || Buffer.from(value, 'base64').toString() !== key) lost.push(key)
    }
    return lost
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped
    while (!signal.aborted) {
      const write = this.#write(`demo${this.submitted}`).catch(() => undefined)
      this.submitted += 1
      this.#open.add(write)
      void write.then(() => this.#open.delete(write))
      await sleep(PAUSE_MS, undefined, { signal }).catch(() => undefined)
    }
  }

  /** The answer comes when the block with the key is decided. */
  async #write(key: string): Promise<void> {
    const { homes } = this.#chain
    const { rpc } = homes[this.submitted % homes.length]!
    const answer = await getText(new URL(rpc).host, `/broadcast_tx_commit?tx="${key}=${key}"`, ANSWER_MS)
    const { check_tx, tx_result, height } = writtenSchema.parse(JSON.parse(answer.body)).result
    if (check_tx.code === 0 && tx_result.code === 0 && height > 0) this.confirmed.set(key, height)
  }
}
