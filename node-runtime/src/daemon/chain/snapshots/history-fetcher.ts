/**
 * Fetches the blocks before the state that this node has taken (LE20), from the first one on, and stores them with their receipts. Nothing waits for them,
 * so the node takes its time.
 */

import { messageOf } from '@baton/shared/base/errors'
import type { Height, NodeId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { credentialsChangedAt, tokenHistoryRow } from '@baton/shared/core/chain/blocks/token-history'
import type { TokenTable } from '@baton/shared/core/chain/blocks/tokens'
import { readHistoryPlace, writeHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import type { LedgerWrite } from '@baton/shared/core/chain/store'
import type { NodeStore } from '@baton/shared/core/node/store'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import type { NoteObstacle } from '../../status/background-work.ts'
import { type TokenPorts, tokensAfter } from './certified-tokens.ts'
import { fetchPastBlocks, PAST_BLOCK_PAUSES, type PastBlockPorts } from './past-blocks.ts'
import { Sources } from './sources.ts'

export interface HistoryFetcherPorts extends TokenPorts, PastBlockPorts {
  readonly store: Pick<NodeStore, 'stateValue' | 'block' | 'apply'>
  readonly links: () => readonly LinkedPeer[]
  /** Lets the API thread see what was written. */
  readonly commit: () => void
  readonly note: NoteObstacle
  readonly log: Pick<Log, 'info' | 'warn'>
}

/** After a page, and while there is no peer to ask. */
const PAUSE_MS = 20
const LOOK_MS = 250

export class HistoryFetcher {
  readonly #ports: HistoryFetcherPorts
  #timer: NodeJS.Timeout | null = null
  #stopped = false
  /** The token table after the last block that was fetched. */
  #tokens: TokenTable | null = null
  readonly #sources: Sources

  constructor(ports: HistoryFetcherPorts) {
    this.#ports = ports
    this.#sources = new Sources(ports.links, PAST_BLOCK_PAUSES)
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
    const peer = this.#sources.next()
    const hasFetched = peer !== undefined && (await this.#tryWith(peer))
    this.#ports.note(hasFetched ? null : this.#sources.obstacle)
    this.#again(peer === undefined ? LOOK_MS : PAUSE_MS)
  }

  async #tryWith(peer: NodeId): Promise<boolean> {
    try {
      await this.#fetchFrom(peer)
      this.#sources.served(peer)
      return true
    } catch (error) {
      const why = messageOf(error)
      if (this.#stopped || !this.#sources.failed(peer, why)) return false
      this.#ports.log.warn(
        { event: 'history-refused', peer, why },
        `earlier blocks cannot be fetched from ${peer}: ${why}`,
      )
      return false
    }
  }

  async #fetchFrom(peer: NodeId): Promise<void> {
    const { store, commit, log } = this.#ports
    const place = readHistoryPlace(store)!
    const past = await fetchPastBlocks(this.#ports, peer, place.next)
    const writes: LedgerWrite[] = []
    let { next, changed } = place
    let tokens = this.#tokens ?? (await this.#tokensAt(next - 1, changed))
    for (const { block, writes: own } of past.filter((one) => one.block.header.height < place.end)) {
      next = (block.header.height + 1) as Height
      // The last two blocks came with the state, but without their receipts.
      writes.push(...own.filter((write) => write.kind !== 'block' || store.block(write.height) === null))
      const { masterships } = tokens
      tokens = await tokensAfter(this.#ports, tokens, block.header.height, block.credentials)
      if (tokens.masterships === masterships) continue
      writes.push(tokenHistoryRow(tokens, block.header.height, changed))
      changed = block.header.height
    }
    writes.push(writeHistoryPlace({ ...place, next, changed }))
    if (next >= place.end) writes.push(...(await this.#linkedWith(changed, (place.end - 1) as Height)))
    if (this.#stopped) return
    store.apply(writes)
    commit()
    this.#tokens = tokens
    if (next >= place.end) log.info({ event: 'history-complete' }, 'this node has all blocks from the first one on')
  }

  /** The first row of the token history that this node had begins with the state that it took. Now there are rows before it. */
  async #linkedWith(before: Height, height: Height): Promise<readonly LedgerWrite[]> {
    return before === height ? [] : [tokenHistoryRow(await this.#tokensAt(height, height), height, before)]
  }

  /** @param row the height of the last row of the history up to `height`; 0: there is none */
  #tokensAt(height: number, row: Height): Promise<TokenTable> {
    return tokensAfter(this.#ports, null, height, row === 0 ? [] : credentialsChangedAt(this.#ports.store, row))
  }
}
