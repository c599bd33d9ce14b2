/**
 * Finds transactions by sender, account and key, on the API thread. It follows the executed blocks in short slices, also those from before it existed, and nothing waits
 * for it. When it fails, the node goes on without it, and it tries again later.
 */
import { decodeStoredBlock } from '@baton/shared/codec/block'
import { decodeReceipt } from '@baton/shared/codec/receipt'
import { transactionId } from '@baton/shared/codec/transaction'
import { type Effect, effectsOf } from '@baton/shared/core/ledger/built-in/effects'
import { readExecuted } from '@baton/shared/core/ledger/proofs/queries'
import { damaged } from '@baton/shared/core/ledger/state/stored-field'
import type { AnyTransaction } from '@baton/shared/core/ledger/types'
import type { LongWork } from '@baton/shared/core/long-work'
import type { HashFunction } from '@baton/shared/core/step'
import { BatonError } from '@baton/shared/errors'
import type { Hash, Height } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { Log } from '@baton/shared/ports/log'
import type { ChainReader } from '@baton/shared/ports/node-store'
import { deleteIndexFile, type Indexed, type IndexFile, openIndexFile } from '../../adapters/sqlite/index-file.ts'
import { storageError } from '../../adapters/sqlite/storage-error.ts'
import type { FoundPlaces, Place, Search } from '../../api/node-service.ts'
import type { DiskRoom } from '../host/disk-room.ts'
import { numberOf, placeOf, rangesOf, termsOf } from './index-terms.ts'

/** What decides how much time and space the index may take. */
export interface NodeLoad {
  /** The main thread has little time left. */
  readonly isBusy: boolean
  /** Of the folder's disk; null while it is not known. */
  readonly room: DiskRoom | null
}

export interface TransactionIndexPorts {
  readonly folder: string
  readonly reader: Pick<ChainReader, 'block' | 'tip' | 'transaction'>
  readonly hash: HashFunction
  readonly log: Pick<Log, 'warn'>
  readonly load: () => Promise<NodeLoad>
  /** The first block that this node has or will have. Default: 1. */
  readonly first?: () => Height
  /** As for `openIndexFile`. */
  readonly pagesMax?: number
}

/** The block that is being added. */
interface OpenBlock {
  readonly height: Height
  readonly hash: Hash
  readonly transactions: readonly Uint8Array[]
  done: number
  part: number
  size: number
}

/** An index that can be used. `indexed` is what its next commit stores. */
interface Open {
  readonly file: IndexFile
  indexed: Indexed
  block: OpenBlock | null
  /** Whether this node's chain has the last block of the index. After a crash, the chain may get that block a moment later. */
  isOfThisChain: boolean
  /** `performance.now()` of the first change that is not committed; null when there is none. */
  changedAt: number | null
}

class ForeignIndex extends Error {}

export class TransactionIndex {
  readonly #ports: TransactionIndexPorts
  #open: Open | null = null
  /** Why it cannot be used. */
  #why = 'it is being opened'
  #timer: NodeJS.Timeout | null = null
  /** False after a failure or on a full disk, until the next try. */
  #mayGrow = false

  constructor(ports: TransactionIndexPorts) {
    this.#ports = ports
  }

  start(): void {
    this.#again(0)
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
    this.#mayGrow = false
    this.#close()
  }

  /** Adds the newest blocks, then searches one part of the index in each step. @throws BatonError BUSY while the index cannot be used */
  *find(search: Search, before: Place | null, limit: number, effects = false): LongWork<FoundPlaces> {
    for (let slices = 0; slices < LIMITS.indexSearchSlices && this.#mayGrow && this.#grow(); slices++) yield
    const indexed = this.#read((open) => (open.isOfThisChain ? open.indexed.height : (0 as Height)))
    const end = numberOf({ height: (indexed + 1) as Height, index: 0 })
    const last = before === null ? end : Math.min(end, numberOf(before))
    const ranges = rangesOf(search, effects).map((range) => ({ ...range, before: last }))
    const found: number[] = []
    let from = last
    for (let searched = 0; searched < LIMITS.searchedParts; searched++) {
      const part = this.#read(({ file }) => file.partBefore(from))
      if (part === null) return { places: found.map(placeOf), next: null, indexed }
      const left = limit - found.length
      const places = this.#read(({ file }) => ranges.flatMap((range) => file.find(part, range, left)))
      found.push(...[...new Set(places)].sort((a, b) => b - a).slice(0, left))
      if (found.length === limit) return { places: found.map(placeOf), next: placeOf(found.at(-1)!), indexed }
      from = part
      yield
    }
    return { places: found.map(placeOf), next: placeOf(from), indexed }
  }

  #read<T>(query: (open: Open) => T): T {
    try {
      if (this.#open !== null) return query(this.#open)
    } catch (error) {
      this.#failed(error)
    }
    throw new BatonError('BUSY', `this node cannot search for transactions now: ${this.#why}`, {
      remedy: 'ask another node, or this one again later: it repairs its index by itself',
    })
  }

  #again(ms: number): void {
    this.#timer = setTimeout(() => void this.#advance(), ms)
    this.#timer.unref()
  }

  async #advance(): Promise<void> {
    const timer = this.#timer
    const { isBusy, room } = await this.#ports.load()
    if (this.#timer !== timer) return
    this.#mayGrow = room === null || room.free >= Math.min(room.size * LIMITS.indexFreePart, LIMITS.indexFreeBytes)
    // Blocks come first. One slice is made all the same, so that the index never stalls.
    const hasMore = this.#grow()
    if (!this.#mayGrow) this.#again(LIMITS.indexRetryMs)
    else this.#again(hasMore ? (isBusy ? LIMITS.indexBusyMs : LIMITS.indexPauseMs) : LIMITS.indexLookMs)
  }

  /** One slice. False when there is nothing more to do for now. */
  #grow(): boolean {
    try {
      this.#open ??= this.#opened()
      return this.#mayGrow && this.#slice(this.#open)
    } catch (error) {
      this.#mayGrow = false
      this.#failed(error)
      return false
    }
  }

  #opened(): Open {
    const file = openIndexFile(this.#ports.folder, this.#ports.pagesMax)
    try {
      const { indexed } = file
      return { file, indexed, block: null, isOfThisChain: this.#isOfThisChain(indexed), changedAt: null }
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
    }
    open.isOfThisChain ||= this.#isOfThisChain(open.indexed)
    if (!open.isOfThisChain) return false
    open.block = this.#nextBlock(open.indexed)
    return open.block !== null
  }

  /** The last block of the index tells. False while the chain does not have it. Throws `ForeignIndex`. */
  #isOfThisChain({ height, hash }: Indexed): boolean {
    if (height === 0) return true
    const stored = this.#ports.reader.block(height)
    if (stored !== null && stored.hash !== hash) throw new ForeignIndex('it was made from another chain')
    return stored !== null
  }

  #nextBlock({ height, part, size }: Indexed): OpenBlock | null {
    const { reader, hash } = this.#ports
    const next = height === 0 ? (this.#ports.first?.() ?? (1 as Height)) : ((height + 1) as Height)
    const stored = reader.block(next)
    if (stored === null) return null
    const decoded = decodeStoredBlock(hash, stored.bytes)
    if (!decoded.ok) throw damaged(`block ${next}`)
    return { height: next, hash: stored.hash, transactions: decoded.value.transactions, done: 0, part, size }
  }

  #addNext(open: Open, block: OpenBlock): void {
    const { height, hash, transactions } = block
    const bytes = transactions[block.done]
    open.changedAt ??= performance.now()
    if (bytes === undefined) {
      open.indexed = { height, hash, part: block.part, size: block.size }
      open.block = null
      return
    }
    const at = numberOf({ height, index: block.done })
    if (block.size >= LIMITS.indexPart) Object.assign(block, { part: at, size: 0 })
    open.file.add(
      block.part,
      termsOf(bytes, (transaction) => this.#effectsOf(bytes, transaction)).map((term) => ({ term, at })),
    )
    block.size++
    block.done++
  }

  /** A node that took the state of a peer lacks the receipts and the proposals from before. */
  #effectsOf(bytes: Uint8Array, transaction: AnyTransaction): readonly Effect[] {
    const { reader, hash } = this.#ports
    const stored = reader.transaction(transactionId(hash, bytes))
    const receipt = stored === null ? null : decodeReceipt(stored.receipt)
    if (receipt?.ok !== true) return []
    return effectsOf(transaction, receipt.value, (id) => readExecuted(hash, reader, id)?.transaction ?? null)
  }

  /** After a full disk or a failure of the node's own database, the index continues from its last commit. Otherwise a new one is made. */
  #failed(error: unknown): void {
    const { folder, log } = this.#ports
    const coded = storageError(error, folder, 'write the index')
    const isFull = coded instanceof BatonError && coded.code === 'STORAGE_FULL'
    const isSpoilt = error instanceof ForeignIndex || (coded !== error && !isFull)
    const why = coded instanceof Error ? coded.message : String(coded)
    const next = isSpoilt ? 'is made anew' : 'continues later'
    if (why !== this.#why) log.warn({ event: 'index-failed', why }, `the index of transactions ${next}: ${why}`)
    this.#why = why
    try {
      this.#open?.file.close()
      this.#open = null
      if (isSpoilt) deleteIndexFile(folder)
      this.#open = this.#opened()
    } catch {
      // It is tried again later.
    }
  }

  #close(): void {
    try {
      // Within a block, the file continues from its last commit.
      if (this.#open?.changedAt != null && this.#open.block === null) this.#open.file.commit(this.#open.indexed)
      this.#open?.file.close()
    } catch {
      // The same: nothing is lost but time.
    }
    this.#open = null
  }
}
