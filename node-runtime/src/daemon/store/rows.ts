/**
 * The writes of a node as bytes, in memory and in the redo files. Each transaction has three, so these have a format of their own:
 *
 *     row             tag (1 byte) | length of the row (4) | body
 *     transaction     id (32) | height (6) | index (4) | receipt
 *     state, removed  length of the key (4) | key | value
 *     changes         bucket (8) | hash (32) | for each leaf: key hash (32) | whether it has a value (1) | value hash (32)
 *     other           the write in canonical CBOR
 */
import { assert } from '@baton/shared/base/assert'
import { decodeCanonical, encodeCanonical } from '@baton/shared/base/codec/cbor'
import { HASH_BYTES } from '@baton/shared/base/codec/hash-bytes'
import type { Hash, Height } from '@baton/shared/base/ids'
import { changeLeaves, EMPTY_LEAVES } from '@baton/shared/core/chain/state/bucket'
import type { LeafChange } from '@baton/shared/core/chain/store'
import type { NodeWrite } from '@baton/shared/core/node/store'

export type BucketWrite = Extract<NodeWrite, { readonly kind: 'bucket' }>
/** In a large state, the leaves of a bucket have many kilobytes. */
export type BucketChange = Required<Omit<BucketWrite, 'kind' | 'leaves'>> & { readonly kind: 'bucketChange' }
export type RedoWrite = NodeWrite | BucketChange

const TAGS = { other: 0, transaction: 1, state: 2, removed: 3, changes: 4 } as const
/** Offsets in a row. */
const BODY = 5
const HEIGHT = BODY + HASH_BYTES
const INDEX = HEIGHT + 6
const RECEIPT = INDEX + 4
const KEY = BODY + 4
const BUCKET_HASH = BODY + 8
const LEAVES = BUCKET_HASH + HASH_BYTES
const CHANGE_BYTES = 2 * HASH_BYTES + 1

const FIRST_BYTES = 2 ** 20
/** Above 32 MiB, glibc takes memory from the system page by page as it is written, and returns it when it is freed. */
const LARGE_BYTES = 40 * 2 ** 20

/** A buffer of rows that grows. A row is named by its offset. */
export class Rows {
  #memory = new ArrayBuffer(0)
  #bytes = Buffer.from(this.#memory)
  #length = 0

  get length(): number {
    return this.#length
  }

  /** Valid until the next change. */
  bytesFrom(start: number): Buffer {
    return this.#bytes.subarray(start, this.#length)
  }

  add(write: RedoWrite): number {
    if (write.kind === 'transaction') return this.#addTransaction(write)
    if (write.kind === 'state') return this.#addState(write)
    if (write.kind === 'bucketChange') return this.#addChanges(write)
    if (write.kind !== 'bucket') return this.#addOther(write)
    const { kind, bucket, hash, leaves, changes } = write
    return changes === undefined
      ? this.#addOther({ kind, bucket, hash, leaves })
      : this.#addChanges({ bucket, hash, changes })
  }

  /** Adds encoded rows. The writes point into `rows`. */
  *addAll(rows: Buffer): Iterable<readonly [write: RedoWrite, at: number]> {
    const start = this.#take(rows.length)
    this.#bytes.set(rows, start)
    for (let at = 0; at < rows.length; at = endOf(rows, at)) yield [writeAt(rows, at), start + at]
  }

  /** Nothing of the result points into this buffer. */
  read(at: number): RedoWrite {
    return writeAt(Buffer.from(this.#bytes.subarray(at, endOf(this.#bytes, at))), 0)
  }

  /** Returns the memory now. The collector would take its time. */
  free(): void {
    this.#memory = this.#memory.transfer(0)
  }

  #addTransaction({ id, height, index, receipt }: Extract<NodeWrite, { kind: 'transaction' }>): number {
    const at = this.#row(TAGS.transaction, RECEIPT + receipt.length)
    this.#writeHash(id, at + BODY)
    this.#bytes.writeUIntBE(height, at + HEIGHT, INDEX - HEIGHT)
    this.#bytes.writeInt32BE(index, at + INDEX)
    this.#bytes.set(receipt, at + RECEIPT)
    return at
  }

  #addState({ key, value }: Extract<NodeWrite, { kind: 'state' }>): number {
    const keyBytes = Buffer.byteLength(key)
    const at = this.#row(value === null ? TAGS.removed : TAGS.state, KEY + keyBytes + (value?.length ?? 0))
    this.#bytes.writeUInt32BE(keyBytes, at + BODY)
    this.#bytes.write(key, at + KEY, keyBytes)
    if (value !== null) this.#bytes.set(value, at + KEY + keyBytes)
    return at
  }

  #addChanges({ bucket, hash, changes }: Omit<BucketChange, 'kind'>): number {
    const at = this.#row(TAGS.changes, LEAVES + changes.length * CHANGE_BYTES)
    this.#bytes.writeDoubleBE(bucket, at + BODY)
    this.#bytes.set(hash, at + BUCKET_HASH)
    let leaf = at + LEAVES
    for (const { keyHash, valueHash } of changes) {
      this.#bytes.set(keyHash, leaf)
      this.#bytes[leaf + HASH_BYTES] = Number(valueHash !== null)
      if (valueHash !== null) this.#writeHash(valueHash, leaf + HASH_BYTES + 1)
      leaf += CHANGE_BYTES
    }
    return at
  }

  #addOther(write: NodeWrite): number {
    const body = encodeCanonical(write)
    const at = this.#row(TAGS.other, BODY + body.length)
    this.#bytes.set(body, at + BODY)
    return at
  }

  #writeHash(hash: Hash, at: number): void {
    assert(this.#bytes.write(hash, at, HASH_BYTES, 'hex') === HASH_BYTES, 'a hash is well-formed')
  }

  #row(tag: number, length: number): number {
    const at = this.#take(length)
    this.#bytes[at] = tag
    this.#bytes.writeUInt32BE(length, at + 1)
    return at
  }

  #take(length: number): number {
    const at = this.#length
    this.#length += length
    if (this.#length > this.#bytes.length) {
      const memory = new ArrayBuffer(this.#length <= FIRST_BYTES ? FIRST_BYTES : this.#length + LARGE_BYTES)
      const bytes = Buffer.from(memory)
      bytes.set(this.#bytes.subarray(0, at))
      this.free()
      this.#memory = memory
      this.#bytes = bytes
    }
    return at
  }
}

/** The writes point into `rows`. */
export function* writesIn(rows: Buffer): Iterable<RedoWrite> {
  for (let at = 0; at < rows.length; at = endOf(rows, at)) yield writeAt(rows, at)
}

/** @param before the leaves before the write. They may have it already: a change that is made twice has the same result. */
export function leavesAfter(write: BucketWrite | BucketChange, before: () => Uint8Array | null): Uint8Array {
  return write.kind === 'bucket' ? write.leaves : changeLeaves(before() ?? EMPTY_LEAVES, write.changes)
}

function endOf(rows: Buffer, at: number): number {
  const length = rows.readUInt32BE(at + 1)
  assert(length > BODY && at + length <= rows.length, 'a row is whole')
  return at + length
}

function writeAt(rows: Buffer, at: number): RedoWrite {
  const end = endOf(rows, at)
  switch (rows[at]) {
    case TAGS.transaction: {
      const height = rows.readUIntBE(at + HEIGHT, INDEX - HEIGHT) as Height
      const [id, index] = [hashAt(rows, at + BODY), rows.readInt32BE(at + INDEX)]
      return { kind: 'transaction', id, height, index, receipt: part(rows, at + RECEIPT, end) }
    }
    case TAGS.state:
    case TAGS.removed: {
      const keyEnd = at + KEY + rows.readUInt32BE(at + BODY)
      const value = rows[at] === TAGS.removed ? null : part(rows, keyEnd, end)
      return { kind: 'state', key: rows.toString('utf8', at + KEY, keyEnd), value }
    }
    case TAGS.changes: {
      const changes: LeafChange[] = []
      for (let leaf = at + LEAVES; leaf < end; leaf += CHANGE_BYTES) {
        const valueHash = rows[leaf + HASH_BYTES] === 0 ? null : hashAt(rows, leaf + HASH_BYTES + 1)
        changes.push({ keyHash: part(rows, leaf, leaf + HASH_BYTES), valueHash })
      }
      const hash = part(rows, at + BUCKET_HASH, at + LEAVES)
      return { kind: 'bucketChange', bucket: rows.readDoubleBE(at + BODY), hash, changes }
    }
    default: {
      const decoded = decodeCanonical(part(rows, at + BODY, end), end - at)
      assert(decoded.ok, 'a row can be read as it was written')
      return decoded.value as NodeWrite
    }
  }
}

function hashAt(rows: Buffer, at: number): Hash {
  return rows.toString('hex', at, at + HASH_BYTES) as Hash
}

function part(rows: Buffer, start: number, end: number): Uint8Array {
  return new Uint8Array(rows.buffer, rows.byteOffset + start, end - start)
}
