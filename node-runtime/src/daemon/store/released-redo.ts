/** A record of the redo file as 0.3.0 wrote it: a list of writes in canonical CBOR, the frequent ones as lists of values. */
import { decodeCanonical } from '@baton/shared/base/codec/cbor'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { LeafChange } from '@baton/shared/core/chain/store'
import type { NodeWrite } from '@baton/shared/core/node/store'
import type { RedoWrite } from './rows.ts'

const TRANSACTION = 0
const STATE = 1
const BUCKET = 2

type Leaf = readonly [keyHash: LeafChange['keyHash'], valueHash: LeafChange['valueHash']]

type PackedWrite =
  | readonly [kind: typeof TRANSACTION, id: Hash, height: Height, index: number, receipt: Uint8Array]
  | readonly [kind: typeof STATE, key: string, value: Uint8Array | null]
  | readonly [kind: typeof BUCKET, bucket: number, hash: Uint8Array, changes: readonly Leaf[]]
  | NodeWrite

/** Null when the content is damaged. */
export function releasedWrites(content: Uint8Array): readonly RedoWrite[] | null {
  const decoded = decodeCanonical(new Uint8Array(content), content.length)
  return decoded.ok ? (decoded.value as PackedWrite[]).map(unpacked) : null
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
