/**
 * Fetches the blocks before the state that this node has taken (LE20), from the first one on, and stores them with their receipts. Nothing waits for them,
 * so the node takes its time. They come from the archive that is configured (AR4), and else from peers.
 */

import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { credentialsChangedAt, tokenHistoryRow } from '@baton/shared/core/chain/blocks/token-history'
import type { TokenTable } from '@baton/shared/core/chain/blocks/tokens'
import { droppedBlocks } from '@baton/shared/core/chain/retention/dropping'
import { readHistoryPlace, writeHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import type { CheckedPast } from '@baton/shared/core/chain/state/history-pages'
import type { LedgerWrite } from '@baton/shared/core/chain/store'
import { reasonOf } from '../../../platform/files/file-error.ts'
import type { Pause } from '../../../platform/jobs.ts'
import type { DiskRoomWatch } from '../../host/disk-room.ts'
import type { Node } from '../../node.ts'
import { ArchiveFolder } from '../archive/archive-folder.ts'
import { inTurn } from '../archive/in-turn.ts'
import { tokensAfter } from './certified-tokens.ts'
import { fetchPastBlocks, NO_ROOM, PAST_BLOCK_PAUSES } from './past-blocks.ts'
import { Sources } from './sources.ts'
import type { StateQuestions } from './state-questions.ts'

/** After a page, and while there is no peer to ask. */
const PAUSE_MS = 20
const LOOK_MS = 250
const ARCHIVE_PAUSE_MS = 5_000
const ROOM_PAUSE_MS = 1_000

export class HistoryFetcher {
  readonly #node: Node
  readonly #questions: StateQuestions
  readonly #disk: Pick<DiskRoomWatch, 'fits'>
  /** The page that did not fit on the disk. Nothing is fetched until it would. */
  #refused: readonly LedgerWrite[] | null = null
  /** The token table after the last block that was fetched. */
  #tokens: TokenTable | null = null
  readonly #sources: Sources
  #archive: ArchiveFolder | null = null
  /** Why the archive has not given the next block, and when it is asked again. */
  #refusal: { readonly why: string; readonly dueAt: number } | null = null

  constructor(node: Node, questions: StateQuestions, disk: Pick<DiskRoomWatch, 'fits'>) {
    this.#node = node
    this.#disk = disk
    this.#questions = questions
    this.#sources = new Sources(node, PAST_BLOCK_PAUSES)
    if (this.isWanted) node.job({ everyMs: PAUSE_MS }, () => this.#advance())
  }

  /** RT5: a node with a retention fetches until it drops its first block, which may be one that it has fetched. */
  get isWanted(): boolean {
    const { store, config } = this.#node
    return readHistoryPlace(store) !== null && !(config.retention && droppedBlocks(store) > 0)
  }

  async #advance(): Promise<Pause> {
    const { work, jobs, config } = this.#node
    if (this.#refused !== null && this.isWanted && !this.#disk.fits(this.#refused)) {
      work.note('history', NO_ROOM)
      return ROOM_PAUSE_MS
    }
    this.#refused = null
    const isFromArchive = await this.#tryArchive()
    const peer = isFromArchive ? undefined : this.#sources.next()
    const hasFetched = isFromArchive || (peer !== undefined && (await this.#tryWith(peer)))
    if (jobs.isStopped) return 'rest'
    const isQuiet = hasFetched || !this.isWanted || (config.retention && this.#refusal === null)
    work.note('history', isQuiet ? null : [this.#refusal?.why ?? [], this.#sources.obstacle].flat().join('; '))
    if (!this.isWanted) return 'rest'
    return isFromArchive ? 0 : peer === undefined ? LOOK_MS : PAUSE_MS
  }

  async #tryArchive(): Promise<boolean> {
    const { config, store, notices, clock, log, jobs } = this.#node
    const folder = config.history.from
    if (folder === undefined || clock.now() < (this.#refusal?.dueAt ?? 0)) return false
    try {
      this.#archive ??= await inTurn(folder, () => ArchiveFolder.list(folder, notices.trust.members.genesis))
      const archive = this.#archive
      await this.#store(await inTurn(folder, () => archive.blocksFrom(readHistoryPlace(store)!.next, notices.trust)))
      this.#refusal = null
      return true
    } catch (error) {
      const why =
        error instanceof BatonError ? error.message : `the archive in ${folder} cannot be read: ${reasonOf(error)}`
      // After the end of the archive, the peers have the rest.
      const isEnd = error instanceof BatonError && error.code === 'NOT_HERE'
      if (!isEnd && !jobs.isStopped && why !== this.#refusal?.why)
        log.warn({ event: 'history-refused', folder, why }, why)
      this.#refusal = { why, dueAt: clock.now() + ARCHIVE_PAUSE_MS }
      this.#archive = null
      return false
    }
  }

  async #tryWith(peer: NodeId): Promise<boolean> {
    try {
      const { next } = readHistoryPlace(this.#node.store)!
      await this.#store(await fetchPastBlocks(this.#node, this.#questions, peer, next))
      this.#sources.served(peer)
      return true
    } catch (error) {
      const why = messageOf(error)
      if (this.#node.jobs.isStopped || !this.#sources.failed(peer, why)) return false
      this.#node.log.warn(
        { event: 'history-refused', peer, why },
        `earlier blocks cannot be fetched from ${peer}: ${why}`,
      )
      return false
    }
  }

  async #store(past: readonly CheckedPast[]): Promise<void> {
    const { store, driver, log } = this.#node
    const place = readHistoryPlace(store)!
    if (past[0]?.block.header.height !== place.next) throw new Error(`it does not give block ${place.next}`)
    for (const { block } of past.filter(({ block }) => block.header.height < place.end)) {
      // RC5: an archive may be of a chain that was given up.
      const { height, previous } = block.header
      const [before, own] = [store.block((height - 1) as Height)?.hash, store.block(height)?.hash]
      if ((before ?? previous) !== previous || (own ?? block.hash) !== block.hash) {
        throw new Error(`its block ${height} is not of this node's chain`)
      }
    }
    const writes: LedgerWrite[] = []
    let { next, changed } = place
    let tokens = this.#tokens ?? (await this.#tokensAt(next - 1, changed))
    for (const { block, writes: own } of past.filter((one) => one.block.header.height < place.end)) {
      next = (block.header.height + 1) as Height
      // The last two blocks came with the state, but without their receipts.
      writes.push(...own.filter((write) => write.kind !== 'block' || store.block(write.height) === null))
      const { masterships } = tokens
      tokens = await tokensAfter(this.#node, tokens, block.header.height, block.credentials)
      if (tokens.masterships === masterships) continue
      writes.push(tokenHistoryRow(tokens, block.header.height, changed))
      changed = block.header.height
    }
    writes.push(writeHistoryPlace({ ...place, next, changed }))
    if (next >= place.end) writes.push(...(await this.#linkedWith(changed, (place.end - 1) as Height)))
    // RT9 may have moved the end meanwhile.
    if (this.#node.jobs.isStopped || !this.isWanted || readHistoryPlace(store)?.end !== place.end) return
    if (!this.#disk.fits(writes)) {
      this.#refused = writes
      return
    }
    store.apply(writes)
    driver.commitExecuted()
    this.#tokens = tokens
    if (next >= place.end) log.info({ event: 'history-complete' }, 'this node has all blocks from the first one on')
  }

  /** The first row of the token history that this node had begins with the state that it took. Now there are rows before it. */
  async #linkedWith(before: Height, height: Height): Promise<readonly LedgerWrite[]> {
    return before === height ? [] : [tokenHistoryRow(await this.#tokensAt(height, height), height, before)]
  }

  /** @param row the height of the last row of the history up to `height`; 0: there is none */
  #tokensAt(height: number, row: Height): Promise<TokenTable> {
    return tokensAfter(this.#node, null, height, row === 0 ? [] : credentialsChangedAt(this.#node.store, row))
  }
}
