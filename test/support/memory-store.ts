/**
 * A node's store in memory. `MemoryDisk` is what survives a crash: a store opened on it sees everything committed.
 * Closing the store discards what was applied after the last commit, as when a process dies.
 */

import { unreachable } from '@baton/shared/base/assert'
import { ZERO_HASH } from '@baton/shared/base/codec/hash-bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Epoch, Generation, Hash, Height, LogIndex, NodeId, Token } from '@baton/shared/base/ids'
import type { HashFunction } from '@baton/shared/base/step'
import { NO_RECEIPT, splitIds } from '@baton/shared/core/chain/execution/executed-ids'
import { FIRST_LOWER_ROW } from '@baton/shared/core/chain/state/branch'
import type { OwnToken } from '@baton/shared/core/mastership/store'
import type { NodeStore, NodeWrite, StoredNode } from '@baton/shared/core/node/store'
import { isIntactEntry } from '@baton/shared/formats/log/entry-codec'
import type { LogBase, LogEntry, RequiredSet } from '@baton/shared/formats/log/types'
import type { RecordedReshape } from '@baton/shared/formats/statements/recorded-sync-set'
import type { Mastership } from '@baton/shared/formats/statements/types'

/** The base of an empty log. */
const FIRST_BASE: LogBase = {
  index: 0 as LogIndex,
  hash: ZERO_HASH,
  token: { generation: 0 as Generation, epoch: 0 as Epoch },
}

type StoredBlock = Omit<Extract<NodeWrite, { kind: 'block' }>, 'kind' | 'height'>
type StoredTransaction = Omit<Extract<NodeWrite, { kind: 'transaction' }>, 'kind' | 'id'>
type StoredBucket = Omit<Extract<NodeWrite, { kind: 'bucket' }>, 'kind' | 'bucket'>

export class MemoryDisk {
  own: OwnToken | null = null
  challenges: readonly string[] = []
  nodes: readonly NodeId[] | null = null
  required: RequiredSet | null = null
  base: LogBase = FIRST_BASE
  /** The entries above the base, in order, without gaps. */
  entries: LogEntry[] = []
  reshape: RecordedReshape | null = null
  recovered: Token | null = null
  crossed: Token | null = null
  promised: StoredNode['promised']
  view: StoredNode['view']
  resync: { needed: boolean; why: string; isDiskIntact?: true | undefined } = { needed: false, why: '' }
  tip = 0 as Height
  readonly masterships = new Map<ClusterId, Mastership>()
  readonly blocks = new Map<Height, StoredBlock>()
  readonly transactions = new Map<Hash, StoredTransaction>()
  readonly state = new Map<string, Uint8Array>()
  readonly buckets = new Map<number, StoredBucket>()

  /** A second disk with the same content. Stored values are never modified, so the two disks may share them. */
  copy(): MemoryDisk {
    const { masterships, blocks, transactions, state, buckets, ...rest } = this
    const copy = Object.assign(new MemoryDisk(), { ...rest, entries: [...this.entries] })
    fill(copy.masterships, masterships)
    fill(copy.blocks, blocks)
    fill(copy.transactions, transactions)
    fill(copy.state, state)
    fill(copy.buckets, buckets)
    return copy
  }
}

function fill<Key, Value>(into: Map<Key, Value>, from: ReadonlyMap<Key, Value>): void {
  for (const [key, value] of from) into.set(key, value)
}

export class MemoryStore implements NodeStore {
  /** The number of commits so far. A real disk would have synced each of them. */
  commits = 0
  readonly #disk: MemoryDisk
  readonly #hash: HashFunction
  /** Undoes what was applied since the last commit, newest last. */
  #undo: (() => void)[] = []
  #open = true

  constructor(disk: MemoryDisk = new MemoryDisk(), hash: HashFunction = sha256) {
    this.#disk = disk
    this.#hash = hash
  }

  load(): StoredNode {
    const { own, challenges, required, base, entries, masterships, reshape, recovered, crossed, resync } = this.#disk
    let last: LogBase = base
    for (const entry of entries) {
      if (entry.index !== last.index + 1 || entry.previous !== last.hash || !isIntactEntry(this.#hash, entry)) {
        throw new BatonError('STORAGE_DAMAGED', `log entry ${entry.index} is damaged`)
      }
      last = { index: entry.index, hash: entry.hash, token: entry.token }
    }
    return {
      own,
      challenges,
      nodes: this.#disk.nodes,
      promised: this.#disk.promised,
      view: this.#disk.view,
      required,
      base,
      entries: [...entries],
      masterships: [...masterships.values()],
      reshape,
      recovered,
      crossed,
      resyncNeeded: resync.needed,
      resyncWhy: resync.why,
      isDiskIntact: resync.isDiskIntact,
    }
  }

  apply(writes: readonly NodeWrite[]): void {
    if (!this.#open) throw new BatonError('STORAGE_FAILED', 'the store is closed')
    for (const write of writes) this.#apply(write)
  }

  commit(): void {
    this.#undo = []
    this.commits++
  }

  masterships(): ReadonlyMap<ClusterId, Mastership> {
    return this.#disk.masterships
  }

  close(): void {
    if (this.#open) for (const undo of this.#undo.reverse()) undo()
    this.#undo = []
    this.#open = false
  }

  entries(from: LogIndex, to: LogIndex, maxBytes: number): readonly LogEntry[] {
    const { base, entries } = this.#disk
    const found: LogEntry[] = []
    let bytes = 0
    for (let at = Math.max(0, from - base.index - 1); at < entries.length; at++) {
      const entry = entries[at]!
      bytes += entry.body.length
      if (entry.index > to || (found.length > 0 && bytes > maxBytes)) break
      found.push(entry)
    }
    return found
  }

  stateValue(key: string): Uint8Array | null {
    return this.#disk.state.get(key) ?? null
  }

  statesBetween(after: string, end: string, limit: number): readonly (readonly [string, Uint8Array])[] {
    const order = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b))
    return [...this.#disk.state]
      .filter(([key]) => order(key, after) > 0 && order(key, end) < 0)
      .sort(([a], [b]) => order(a, b))
      .slice(0, limit)
  }

  bucketLeaves(bucket: number): Uint8Array | null {
    return this.#disk.buckets.get(bucket)?.leaves ?? null
  }

  *bucketHashes(): Iterable<readonly [bucket: number, hash: Uint8Array]> {
    const { buckets } = this.#disk
    const fixed = [...buckets.keys()].filter((bucket) => bucket < FIRST_LOWER_ROW)
    for (const bucket of fixed.sort((a, b) => a - b)) yield [bucket, buckets.get(bucket)!.hash]
  }

  transaction(id: Hash): StoredTransaction | null {
    return this.#disk.transactions.get(id) ?? null
  }

  block(height: Height): StoredBlock | null {
    return this.#disk.blocks.get(height) ?? null
  }

  tip(): Height {
    return this.#disk.tip
  }

  #apply(write: NodeWrite): void {
    const disk = this.#disk
    switch (write.kind) {
      case 'ownToken':
        this.#set('own', write.own)
        break
      case 'nodes':
        this.#set('nodes', write.nodes)
        return
      case 'challenges':
        this.#set('challenges', write.challenges)
        break
      case 'required':
        this.#set('required', write.required)
        break
      case 'reshape':
        this.#set('reshape', write.reshape)
        break
      case 'recovered':
        this.#set('recovered', write.token)
        break
      case 'promised':
        this.#set('promised', write.promised)
        break
      case 'view':
        this.#set('view', write.view)
        break
      case 'crossed':
        this.#set('crossed', write.token)
        break
      case 'resync':
        this.#set('resync', { needed: write.needed, why: write.why, isDiskIntact: write.isDiskIntact })
        break
      case 'entry':
        this.#append(write.entry)
        break
      case 'truncate':
        this.#keepEntries((index) => index <= write.after)
        break
      case 'resetLog':
        this.#keepEntries(() => false)
        this.#set('base', write.base)
        break
      case 'compact':
        this.#keepEntries((index) => index > write.base.index)
        this.#set('base', write.base)
        break
      case 'mastership':
        this.#put(disk.masterships, write.mastership.cluster, write.mastership)
        break
      case 'block': {
        const { hash, bytes, certificate, result, height } = write
        this.#put(disk.blocks, height, { hash, bytes, certificate, result })
        if (height > disk.tip) this.#set('tip', height)
        break
      }
      case 'transaction': {
        const { height, index, receipt } = write
        this.#put(disk.transactions, write.id, { height, index, receipt })
        break
      }
      case 'dropBlock':
        this.#put(disk.blocks, write.height, null)
        break
      case 'dropReceipts': {
        const rowsOf = (ids: Uint8Array) => splitIds(ids).filter((id) => this.transaction(id)?.height === write.height)
        for (const id of rowsOf(write.gone)) this.#put(disk.transactions, id, null)
        for (const id of rowsOf(write.kept)) {
          this.#put(disk.transactions, id, { ...this.transaction(id)!, receipt: NO_RECEIPT })
        }
        break
      }
      case 'state':
        this.#put(disk.state, write.key, write.value)
        break
      case 'bucket': {
        const { leaves, hash } = write
        this.#put(disk.buckets, write.bucket, leaves.length === 0 ? null : { leaves, hash })
        break
      }
      default:
        unreachable(write)
    }
  }

  #keepEntries(kept: (index: LogIndex) => boolean): void {
    this.#set(
      'entries',
      this.#disk.entries.filter(({ index }) => kept(index)),
    )
  }

  #append(entry: LogEntry): void {
    const { entries, base } = this.#disk
    const last = entries.at(-1)?.index ?? base.index
    if (entry.index !== last + 1) {
      throw new BatonError('STORAGE_FAILED', `log entry ${entry.index} does not follow ${last}`)
    }
    entries.push(entry)
    this.#undo.push(() => entries.pop())
  }

  #set<
    Field extends
      | 'own'
      | 'challenges'
      | 'nodes'
      | 'required'
      | 'base'
      | 'entries'
      | 'reshape'
      | 'recovered'
      | 'crossed'
      | 'promised'
      | 'view'
      | 'resync'
      | 'tip',
  >(field: Field, value: MemoryDisk[Field]): void {
    const disk = this.#disk
    const before = disk[field]
    disk[field] = value
    this.#undo.push(() => {
      disk[field] = before
    })
  }

  /** `null` deletes the key. */
  #put<Key, Value>(map: Map<Key, Value>, key: Key, value: Value | null): void {
    const before = map.get(key)
    if (value === null) map.delete(key)
    else map.set(key, value)
    this.#undo.push(() => (before === undefined ? map.delete(key) : map.set(key, before)))
  }
}
