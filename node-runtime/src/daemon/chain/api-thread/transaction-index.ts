/**
 * Finds transactions by sender, account and key, on the API thread. It follows the executed blocks in short slices, also those from before it existed, and nothing waits
 * for it. When it fails, the node goes on without it, and it tries again later.
 *
 * It begins with the first block that the node has. When the earlier blocks have arrived, a second index is made from block 1, and takes its place.
 * When the node drops blocks, their parts of the index go, too.
 */

import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import type { LongWork } from '@baton/shared/base/long-work'
import type { HashFunction } from '@baton/shared/base/step'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { readExecuted } from '@baton/shared/core/chain/proofs/queries'
import { firstBlock, notHere } from '@baton/shared/core/chain/state/first-block'
import { type BlockReader, type CheckedBlock, checkStoredBlock } from '@baton/shared/core/chain/state/stored-block'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { type Effect, effectsOf } from '@baton/shared/core/chain/transactions/effects'
import type { AnyTransaction } from '@baton/shared/core/chain/types'
import type { FoundPlaces, Place, Search } from '../../../api/node-service.ts'
import { storageError } from '../../../platform/files/storage-error.ts'
import type { Job, Jobs, Pause } from '../../../platform/jobs.ts'
import { floorOf } from '../../host/disk-level.ts'
import type { DiskRoom } from '../../host/disk-room.ts'
import type { NoteObstacle } from '../../status/background-work.ts'
import {
  adoptNextIndex,
  deleteIndexFiles,
  hasIndexFile,
  type Indexed,
  type IndexFile,
  type IndexName,
  openIndexFile,
  UnusableIndex,
} from '../../store/index-file.ts'
import { numberOf, placeOf, rangesOf, termsOf } from './index-terms.ts'

/** What decides how much time and space the index may take. */
export interface NodeLoad {
  /** The main thread has little time left. */
  readonly isBusy: boolean
  /** Of the folder's disk; null while it is not known. */
  readonly room: DiskRoom | null
  /** The node is master, or a standby, which must serve the master's searches right after a failover. */
  readonly isInSyncSet: boolean
}

export interface TransactionIndexPorts {
  readonly folder: string
  readonly reader: BlockReader & Pick<ChainReader, 'tip'> & { catchUp?(): void }
  readonly hash: HashFunction
  readonly log: Pick<Log, 'warn'>
  readonly load: () => Promise<NodeLoad>
  readonly note: NoteObstacle
  /** Gets every error of a read of the chain. */
  readonly failed: (error: unknown) => void
  /** A node that has no index begins one only when it is in the sync set, or is asked to search. It answers no search from a half-built one. */
  readonly onDemand: boolean
  /** As for `openIndexFile`. */
  readonly pagesMax?: number
}

/** The block that is being added. */
interface OpenBlock {
  readonly checked: CheckedBlock
  done: number
  part: number
  size: number
}

/** An index that can be used. `indexed` is what its next commit stores. */
interface Open {
  readonly file: IndexFile
  indexed: Indexed
  /** The check of the next block, while it runs. */
  reading: LongWork<CheckedBlock> | null
  block: OpenBlock | null
  /** Whether this node's chain has the last block of the index. After a crash, the chain may get that block a moment later. */
  isOfThisChain: boolean
  /** `performance.now()` of the first change that is not committed; null when there is none. */
  changedAt: number | null
}

const EMPTY = { height: 0 as Height, hash: null, part: 0, size: 0, hasReachedTip: false }

/** Of the room that the index leaves to the node. */
const JOURNAL_PART = 1 / 4
/** An index is made anew for its space only if that frees this part of it, so that it does not happen after each dropped block. */
const SPARE_PART = 1 / 4

export class TransactionIndex {
  readonly #ports: TransactionIndexPorts
  #open: Open | null = null
  /** The index that is made from the first block on, while `#open` begins later. */
  #next: Open | null = null
  /** Why it cannot be used. */
  #why = 'it is being opened'
  #job: Job | undefined
  #isStopped = false
  /** False after a failure or on a full disk, until the next try. */
  #mayGrow = false
  /** LM7: the index of earlier blocks may wait, so it leaves what their fetch leaves. */
  #mayFill = false
  #isWanted: boolean

  constructor(ports: TransactionIndexPorts) {
    this.#ports = ports
    this.#isWanted = !ports.onDemand || hasIndexFile(ports.folder)
  }

  /** @param jobs those of its thread, which share one timer */
  start(jobs: Pick<Jobs, 'add'>): void {
    this.#job = jobs.add({ firstMs: 0, everyMs: LIMITS.indexLookMs }, () =>
      this.#isStopped ? 'rest' : this.#advance(),
    )
  }

  stop(): void {
    this.#isStopped = true
    this.#mayGrow = false
    for (const open of [this.#open, this.#next]) if (open !== null) closeQuietly(open)
    this.#open = this.#next = null
  }

  /**
   * Adds the newest blocks, then searches one part of the index in each step. A search never ends where the index begins later than the chain (HI4).
   * @throws BatonError BUSY while the index cannot be used; NOT_HERE when only earlier blocks are left to search
   */
  *find(search: Search, before: Place | null, limit: number, effects = false): LongWork<FoundPlaces> {
    if (!this.#isWanted) this.#begin()
    for (let slices = 0; slices < LIMITS.indexSearchSlices && this.#mayGrow && this.#grow(); slices++) yield
    const indexed = this.#read((open) => (open.isOfThisChain ? open.indexed.height : (0 as Height)))
    // The index can be older than the state that the node has taken.
    const first = this.#read((open) => Math.max(open.indexed.first, firstBlock(this.#ports.reader)) as Height)
    const start = numberOf({ height: first, index: 0 })
    const end = numberOf({ height: (indexed + 1) as Height, index: 0 })
    const ranges = rangesOf(search, effects)
    const found: number[] = []
    const page = (next: number | null) => ({
      places: found.map(placeOf),
      next: next === null ? null : placeOf(next),
      first,
      indexed,
    })
    let from = before === null ? end : Math.min(end, numberOf(before))
    for (let searched = 0; from > start; searched++) {
      if (searched === LIMITS.searchedParts) return page(from)
      const part = this.#read(({ file }) => file.partBefore(from))
      if (part === null) break
      const left = limit - found.length
      const places = this.#read(({ file }) =>
        ranges.flatMap((range) => file.find(part, { ...range, before: from }, left)),
      )
      found.push(
        ...[...new Set(places)]
          .filter((at) => at >= start)
          .sort((a, b) => b - a)
          .slice(0, left),
      )
      if (found.length === limit) return page(found.at(-1)!)
      from = part
      yield
    }
    if (first === 1) return page(null)
    if (found.length === 0) throw notHere(first, 'search them')
    return page(start)
  }

  /** Whether the index shows that nothing in this block matches. It neither starts nor grows the index. */
  excludes(search: Search, height: Height): boolean {
    if (this.#open === null || !this.#open.isOfThisChain) return false
    const { file, indexed } = this.#open
    // An index that begins later lacks the effects of approvals whose proposals came before.
    if (Math.max(indexed.first, firstBlock(this.#ports.reader)) > 1 || height > indexed.height) return false
    const start = numberOf({ height, index: 0 })
    try {
      for (let before = numberOf({ height: (height + 1) as Height, index: 0 }); before > start;) {
        const part = file.partBefore(before)
        if (part === null) break
        const matches = (range: ReturnType<typeof rangesOf>[number]) =>
          file.find(part, { ...range, before }, 1).some((at) => at >= start)
        if (rangesOf(search, true).some(matches)) return false
        before = part
      }
      return true
    } catch (error) {
      this.#failed(error)
      return false
    }
  }

  #read<T>(query: (open: Open) => T): T {
    try {
      if (this.#open !== null && (this.#open.indexed.hasReachedTip || !this.#ports.onDemand)) return query(this.#open)
    } catch (error) {
      this.#failed(error)
    }
    const why = this.#open === null ? this.#why : `its index has reached height ${this.#open.indexed.height} so far`
    throw new BatonError('BUSY', `this node cannot search for transactions now: ${why}`, {
      remedy: 'ask another node, or this one again later: it builds its index by itself',
    })
  }

  #begin(): void {
    this.#isWanted = true
    this.#job?.wake(0)
  }

  async #advance(): Promise<Pause | undefined> {
    const { isBusy, room, isInSyncSet } = await this.#ports.load()
    if (this.#isStopped) return 'rest'
    this.#mayGrow = room === null || leavesRoom(room)
    this.#mayFill = room === null || room.free + (room.reusable ?? 0) >= 2 * floorOf(room)
    this.#isWanted ||= isInSyncSet
    if (!this.#isWanted) return LIMITS.indexRetryMs
    if (!this.#mayGrow) this.#ports.note('its disk has too little free space')
    // Blocks come first. One slice is made all the same, so that the index never stalls.
    const hasMore = this.#grow(!isBusy, room)
    if (!this.#mayGrow) return LIMITS.indexRetryMs
    // Only what is on disk counts as going on: a full disk shows at the commit.
    if (!hasMore && this.#open?.changedAt === null) this.#noteStored()
    return hasMore ? (isBusy ? LIMITS.indexBusyMs : LIMITS.indexPauseMs) : undefined
  }

  /** One slice. False when there is nothing more to do for now. @param isEager does not wait until the tables have a block */
  #grow(isEager = false, room: DiskRoom | null = null): boolean {
    try {
      this.#open ??= this.#opened('current')
      if (!this.#mayGrow && room !== null && this.#wastesRoom(this.#open, room))
        throw new UnusableIndex('its rows of dropped blocks take the space that it needs')
      if (!this.#mayGrow) return false
      if (isEager) this.#ports.reader.catchUp?.()
      const hasDropped = this.#dropPart(this.#open)
      return this.#slice(this.#open) || this.#fill(this.#open) || hasDropped
    } catch (error) {
      this.#mayGrow = false
      this.#failed(error)
      return false
    }
  }

  /** Whether a new index would have room to grow. Removing rows needs a journal, and gives nothing back to the file system. */
  #wastesRoom({ file, indexed: { first, height } }: Open, room: DiskRoom): boolean {
    if (height < first) return false
    const { bytes, unused } = file.space()
    const dropped = Math.min(1, (firstBlock(this.#ports.reader) - first) / (height + 1 - first))
    const spare = unused + (bytes - unused) * dropped
    return spare >= bytes * SPARE_PART && leavesRoom({ ...room, free: room.free + spare })
  }

  /** RT2: the oldest part, if the node has dropped all its blocks. */
  #dropPart(open: Open): boolean {
    const first = firstBlock(this.#ports.reader)
    if (first === 1) return false
    if (!open.file.dropPartBefore(numberOf({ height: first, index: 0 }))) return false
    open.indexed = { ...open.indexed, first: Math.max(first, open.indexed.first) as Height }
    open.changedAt ??= performance.now()
    return true
  }

  #noteStored(): void {
    const waits = !this.#mayFill && this.#open !== null && this.#lacksEarlier(this.#open)
    this.#ports.note(waits ? 'its disk has too little free space for the earlier blocks' : null)
  }

  #lacksEarlier({ indexed }: Open): boolean {
    return indexed.first > firstBlock(this.#ports.reader)
  }

  /** Fills the new index, which will replace the index that lacks the earlier blocks. */
  #fill(open: Open): boolean {
    if (!this.#mayFill || !this.#lacksEarlier(open)) return false
    this.#next ??= this.#opened('next')
    const next = this.#next
    if (this.#slice(next)) return true
    if (next.indexed.height < open.indexed.height) return false
    next.file.commit(next.indexed)
    this.#open = this.#next = null
    for (const { file } of [open, next]) file.close()
    adoptNextIndex(this.#ports.folder)
    this.#open = this.#opened('current')
    return true
  }

  #opened(name: IndexName): Open {
    const { folder, reader, pagesMax } = this.#ports
    const file = openIndexFile(folder, name, pagesMax)
    try {
      const indexed = file.indexed ?? { ...EMPTY, first: firstBlock(reader) }
      return { file, indexed, reading: null, block: null, isOfThisChain: this.#isOfThisChain(indexed), changedAt: null }
    } catch (error) {
      file.close()
      throw error
    }
  }

  #slice(open: Open): boolean {
    const until = performance.now() + LIMITS.indexSliceMs
    while (performance.now() < until) if (!this.#step(open)) return false
    return true
  }

  #step(open: Open): boolean {
    const { changedAt, block } = open
    if (block !== null) {
      this.#addNext(open, block)
      return true
    }
    if (changedAt !== null && performance.now() - changedAt >= LIMITS.indexCommitMs) {
      open.file.commit(open.indexed)
      open.changedAt = null
      this.#noteStored()
    }
    open.isOfThisChain ||= this.#isOfThisChain(open.indexed)
    if (!open.isOfThisChain) return false
    return this.#readNext(open)
  }

  /** The last block of the index tells. False while the chain does not have it. Throws `UnusableIndex`. */
  #isOfThisChain({ height, hash }: Indexed): boolean {
    const { reader } = this.#ports
    if (height === 0) return true
    if (height < firstBlock(reader)) throw new UnusableIndex('it ends before the state that this node has taken')
    const stored = reader.block(height)
    if (stored !== null && stored.hash !== hash) throw new UnusableIndex('it was made from another chain')
    return stored !== null
  }

  /** One step of the check of the next block. False when there is none. */
  #readNext(open: Open): boolean {
    const { reader, hash } = this.#ports
    const stored = firstBlock(reader)
    if (stored > Math.max(open.indexed.first, open.indexed.height + 1)) {
      // The node has dropped the next block.
      Object.assign(open, { reading: null, indexed: { ...open.indexed, first: stored } })
    }
    const { first, height, part, size } = open.indexed
    if (open.reading === null) {
      const next = Math.max(first, height + 1) as Height
      if (next > reader.tip()) {
        reachTip(open)
        return false
      }
      open.reading = checkStoredBlock(hash, reader, next)
    }
    const step = open.reading.next()
    if (step.done) Object.assign(open, { reading: null, block: { checked: step.value, done: 0, part, size } })
    return true
  }

  #addNext(open: Open, block: OpenBlock): void {
    const { hash, header, transactions } = block.checked.block
    const { height } = header
    const bytes = transactions[block.done]
    open.changedAt ??= performance.now()
    if (bytes === undefined) {
      open.indexed = { ...open.indexed, height, hash, part: block.part, size: block.size }
      open.block = null
      return
    }
    const at = numberOf({ height, index: block.done })
    if (block.size >= LIMITS.indexPart) Object.assign(block, { part: at, size: 0 })
    open.file.add(
      block.part,
      termsOf(bytes, (transaction) => this.#effectsOf(transaction, block.checked.receipts[block.done]!)).map(
        (term) => ({ term, at }),
      ),
    )
    block.size++
    block.done++
  }

  /** A node that took the state of a peer lacks the proposals from before. */
  #effectsOf(transaction: AnyTransaction, receiptBytes: Uint8Array): readonly Effect[] {
    const { reader, hash } = this.#ports
    const receipt = decodeReceipt(receiptBytes)
    if (!receipt.ok) return []
    return effectsOf(transaction, receipt.value, (id) => readExecuted(hash, reader, id)?.transaction ?? null)
  }

  /** After a full disk or a failure of the node's own database, the index continues from its last commit. Otherwise a new one is made. */
  #failed(error: unknown): void {
    const { folder, log, note, failed } = this.#ports
    failed(error)
    const coded = storageError(error, folder, 'write the index')
    const isFull = coded instanceof BatonError && coded.code === 'STORAGE_FULL'
    const isSpoilt = error instanceof UnusableIndex || (coded !== error && !isFull)
    const why = messageOf(coded)
    const next = isSpoilt ? 'is made anew' : 'continues later'
    if (why !== this.#why) log.warn({ event: 'index-failed', why }, `the index of transactions ${next}: ${why}`)
    this.#why = why
    note(why)
    try {
      const files = [this.#open?.file, this.#next?.file]
      this.#open = this.#next = null
      for (const file of files) file?.close()
      if (isSpoilt) deleteIndexFiles(folder)
      this.#open = this.#opened('current')
    } catch {
      // It is tried again later.
    }
  }
}

/** Dropped blocks free no space of the file system, but the node writes into their pages first. Only its journal needs the file system then. */
function leavesRoom({ free, size, reusable = 0 }: DiskRoom): boolean {
  const left = Math.min(size * LIMITS.indexFreePart, LIMITS.indexFreeBytes)
  return free + reusable >= left && free >= left * JOURNAL_PART
}

function reachTip(open: Open): void {
  if (open.indexed.hasReachedTip) return
  open.indexed = { ...open.indexed, hasReachedTip: true }
  // An index without a block stores nothing: its first block is not settled before the node has one.
  if (open.indexed.height > 0) open.changedAt ??= performance.now()
}

function closeQuietly({ file, indexed, block, changedAt }: Open): void {
  try {
    // Within a block, the file continues from its last commit.
    if (changedAt !== null && block === null) file.commit(indexed)
    file.close()
  } catch {
    // The same: nothing is lost but time.
  }
}
