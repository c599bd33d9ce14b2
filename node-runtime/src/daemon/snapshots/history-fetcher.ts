/**
 * Fetches the blocks before the state that this node has taken (LE20), from the first one on, and stores them with their receipts. Nothing waits for them,
 * so the node takes its time.
 */

import { credentialsChangedAt, tokenHistoryRow } from '@baton/shared/core/ledger/blocks/token-history'
import type { TokenTable } from '@baton/shared/core/ledger/blocks/tokens'
import {
  checkHistory,
  decodeHistoryPage,
  readHistoryPlace,
  writeHistoryPlace,
} from '@baton/shared/core/ledger/state/history-pages'
import type { Height, NodeId } from '@baton/shared/ids'
import type { Log } from '@baton/shared/ports/log'
import type { LedgerWrite, NodeStore } from '@baton/shared/ports/node-store'
import type { LinkedPeer } from '@baton/shared/ports/peer-links'
import { openHeader } from '../../client/open-header.ts'
import { accepted } from './accepted.ts'
import { type TokenPorts, tokensAfter } from './certified-tokens.ts'
import { peerToAsk, type StateQuestions } from './state-questions.ts'

export interface HistoryFetcherPorts extends TokenPorts {
  readonly store: Pick<NodeStore, 'stateValue' | 'block' | 'apply'>
  readonly links: () => readonly LinkedPeer[]
  readonly questions: Pick<StateQuestions, 'ask'>
  readonly log: Pick<Log, 'info' | 'warn'>
}

/** After a page, and after all peers were asked in vain. */
const PAUSE_MS = 20
const RETRY_MS = 10_000

export class HistoryFetcher {
  readonly #ports: HistoryFetcherPorts
  #timer: NodeJS.Timeout | null = null
  #stopped = false
  /** The token table after the last block that was fetched. */
  #tokens: TokenTable | null = null
  readonly #without = new Set<NodeId>()

  constructor(ports: HistoryFetcherPorts) {
    this.#ports = ports
  }

  start(): void {
    this.#again(PAUSE_MS)
  }

  stop(): void {
    this.#stopped = true
    if (this.#timer !== null) clearTimeout(this.#timer)
  }

  #again(ms: number): void {
    if (this.#stopped || readHistoryPlace(this.#ports.store) === null) return
    this.#timer = setTimeout(() => void this.#advance(), ms)
    this.#timer.unref()
  }

  async #advance(): Promise<void> {
    const { links, log } = this.#ports
    const peer = peerToAsk(links(), this.#without)
    if (peer === undefined) {
      this.#without.clear()
      this.#again(RETRY_MS)
      return
    }
    try {
      await this.#fetchFrom(peer)
    } catch (error) {
      if (this.#stopped) return
      const why = error instanceof Error ? error.message : String(error)
      log.warn({ event: 'history-refused', peer, why }, `earlier blocks cannot be fetched from ${peer}: ${why}`)
      this.#without.add(peer)
    }
    this.#again(PAUSE_MS)
  }

  async #fetchFrom(peer: NodeId): Promise<void> {
    const { genesis, hash, store, questions, log } = this.#ports
    const place = readHistoryPlace(store)!
    const page = await questions.ask(peer, 'history', place.next)
    if (page.length === 0) throw new Error('it does not have them')
    const decoded = accepted(decodeHistoryPage(page))
    const proof = await openHeader(genesis, decoded.proof)
    const past = accepted(checkHistory(hash, decoded, proof, place.next))
    const writes: LedgerWrite[] = []
    let { next, changed } = place
    let tokens = this.#tokens ?? (await this.#tokensAt(changed))
    for (const { block, writes: own } of past.filter((one) => one.block.header.height < place.end)) {
      next = (block.header.height + 1) as Height
      // The last two blocks came with the state, but without their receipts.
      writes.push(...own.filter((write) => write.kind !== 'block' || store.block(write.height) === null))
      if (block.credentials.length === 0) continue
      tokens = await tokensAfter(this.#ports, tokens, block.credentials)
      writes.push(tokenHistoryRow(tokens, block.header.height, changed))
      changed = block.header.height
    }
    if (this.#stopped) return
    writes.push(writeHistoryPlace({ ...place, next, changed }))
    if (next >= place.end) writes.push(...(await this.#linkedWith(changed, (place.end - 1) as Height)))
    store.apply(writes)
    this.#tokens = tokens
    if (next >= place.end) log.info({ event: 'history-complete' }, 'this node has all blocks from the first one on')
  }

  /** The first row of the token history that this node had begins with the state that it took. Now there are rows before it. */
  async #linkedWith(before: Height, height: Height): Promise<readonly LedgerWrite[]> {
    return before === height ? [] : [tokenHistoryRow(await this.#tokensAt(height), height, before)]
  }

  #tokensAt(height: Height): Promise<TokenTable> {
    return tokensAfter(this.#ports, null, height === 0 ? [] : credentialsChangedAt(this.#ports.store, height))
  }
}
