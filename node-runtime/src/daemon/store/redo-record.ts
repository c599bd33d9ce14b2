/**
 * The content of a record of the redo file: a list of writes, as canonical CBOR. Each transaction has several writes, so those are lists of values,
 * which are shorter and faster to encode than objects.
 */
import { decodeCanonical, encodeCanonical } from '@baton/shared/base/codec/cbor'
import type { Hash, Height } from '@baton/shared/base/ids'
import { changeLeaves, EMPTY_LEAVES } from '@baton/shared/core/chain/state/bucket'
import type { ChainReader, LeafChange } from '@baton/shared/core/chain/store'
import type { NodeWrite } from '@baton/shared/core/node/store'

type BucketWrite = Extract<NodeWrite, { readonly kind: 'bucket' }>
/** In a large state, the leaves of a bucket have many kilobytes. */
type BucketChange = Required<Omit<BucketWrite, 'kind' | 'leaves'>> & { readonly kind: 'bucketChange' }
export type RedoWrite = NodeWrite | BucketChange

const TRANSACTION = 0
const STATE = 1
const BUCKET = 2

type Leaf = readonly [keyHash: LeafChange['keyHash'], valueHash: LeafChange['valueHash']]

export type PackedWrite =
  | readonly [kind: typeof TRANSACTION, id: Hash, height: Height, index: number, receipt: Uint8Array]
  | readonly [kind: typeof STATE, key: string, value: Uint8Array | null]
  | readonly [kind: typeof BUCKET, bucket: number, hash: Uint8Array, changes: readonly Leaf[]]
  | NodeWrite

export function packed(write: NodeWrite): PackedWrite {
  if (write.kind === 'transaction') return [TRANSACTION, write.id, write.height, write.index, write.receipt]
  if (write.kind === 'state') return [STATE, write.key, write.value]
  if (write.kind !== 'bucket' || write.changes === undefined) return write
  return [BUCKET, write.bucket, write.hash, write.changes.map(({ keyHash, valueHash }) => [keyHash, valueHash])]
}

function unpacked(write: PackedWrite): RedoWrite {
  if ('kind' in write) return write
  switch (write[0]) {
    case TRANSACTION: {
      const [, id, height, index, receipt] = write
      return { kind: 'transaction', id, height, index, receipt }
    }
    case STATE: {
      const [, key, value] = write
      return { kind: 'state', key, value }
    }
    case BUCKET: {
      const [, bucket, hash, leaves] = write
      const changes = leaves.map(([keyHash, valueHash]) => ({ keyHash, valueHash }))
      return { kind: 'bucketChange', bucket, hash, changes }
    }
  }
}

export function encodeRecord(writes: readonly PackedWrite[]): Uint8Array {
  return encodeCanonical(writes)
}

/** Null when the content is damaged. */
export function decodeRecord(content: Uint8Array): readonly RedoWrite[] | null {
  const decoded = decodeCanonical(content, content.length)
  return decoded.ok ? (decoded.value as PackedWrite[]).map(unpacked) : null
}

/** @param tables must have all writes before this one */
export function completed(write: RedoWrite, tables: Pick<ChainReader, 'bucketLeaves'>): NodeWrite {
  if (write.kind !== 'bucketChange') return write
  const { bucket, hash, changes } = write
  return { kind: 'bucket', bucket, hash, leaves: changeLeaves(tables.bucketLeaves(bucket) ?? EMPTY_LEAVES, changes) }
}
