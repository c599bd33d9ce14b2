/**
 * From version 2 of the rules on, the ids of executed transactions are in the state tree, so that a node without earlier blocks refuses repeats, too (LE4).
 * An id of format 2 is removed when its transaction cannot be valid any more.
 */
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { HASH_BYTES, hashFromBytes } from '../../../base/codec/hash-bytes.ts'
import type { Hash, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { writeSlot } from '../../../base/merkle/hash-slots.ts'
import { isLacking } from '../state/first-block.ts'
import { storedField } from '../state/stored-field.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { isBundle, type Receipt, type SignedTransaction } from '../types.ts'

export const IDS_PREFIX = 'sys/ids/'
/** Stored for a transaction whose block the node lacks: it knows the id, but not the result. */
export const NO_RECEIPT = new Uint8Array(0)

/** From version 2 of the rules on. Before, a repeated transaction gets its first receipt, which a node without earlier blocks does not have. */
export function repeatedReceipt(id: Hash, height: Height, index: number): Receipt {
  return { id, height, index, ok: false, code: 'REPEATED', why: 'the transaction was executed before' }
}

/** The ids of one block, those of each format one after the other. */
interface ExecutedIds {
  readonly format1: Uint8Array
  readonly format2: Uint8Array
}

export function idsKey(height: Height): string {
  return IDS_PREFIX + height
}

export function encodeIds(executed: readonly SignedTransaction[]): Uint8Array {
  const bundles = executed.filter(({ transaction }) => isBundle(transaction))
  const others = executed.filter(({ transaction }) => !isBundle(transaction))
  return encodeCanonical([...[others, bundles].map((all) => joinIds(all.map(({ id }) => id)))])
}

function decodeIds(stored: Uint8Array | null): ExecutedIds | null {
  const most = LIMITS.blockTransactions * HASH_BYTES
  return storedField(stored, (fields) => ({ format1: fields.bytes(most), format2: fields.bytes(most) }))
}

/** The ids that an entry has. */
export function idsIn(entry: Uint8Array): readonly Hash[] {
  const { format1, format2 } = decodeIds(entry)!
  return [...splitIds(format1), ...splitIds(format2)]
}

export function splitIds(ids: Uint8Array): readonly Hash[] {
  return Array.from({ length: ids.length / HASH_BYTES }, (_, i) =>
    hashFromBytes(ids.subarray(i * HASH_BYTES, (i + 1) * HASH_BYTES)),
  )
}

/** What a block changes, as entries of the state. */
export function idChanges(
  height: Height,
  executed: readonly SignedTransaction[],
  reader: Pick<ChainReader, 'stateValue'>,
): readonly (readonly [key: string, value: Uint8Array | null])[] {
  const changes: [string, Uint8Array | null][] = []
  if (executed.length > 0) changes.push([idsKey(height), encodeIds(executed)])
  const past = expiringAt(height)
  const old = past < 1 ? null : decodeIds(reader.stateValue(idsKey(past)))
  if (old !== null && old.format2.length > 0) {
    changes.push([idsKey(past), old.format1.length === 0 ? null : encodeCanonical([old.format1, new Uint8Array(0)])])
  }
  return changes
}

/** RT3: of a block that it lacks, a node keeps the ids that the state has, and no others. Call it before the changes of the block are stored. */
export function expiredRows(height: Height, reader: Pick<ChainReader, 'stateValue'>): readonly LedgerWrite[] {
  const past = expiringAt(height)
  const gone = past >= 1 && isLacking(reader, past) ? decodeIds(reader.stateValue(idsKey(past)))?.format2 : undefined
  return gone === undefined ? [] : [{ kind: 'dropReceipts', height: past, kept: joinIds([]), gone }]
}

function expiringAt(height: Height): Height {
  return (height - LIMITS.transactionHeights - 1) as Height
}

export function joinIds(ids: readonly Hash[]): Uint8Array {
  const joined = new Uint8Array(ids.length * HASH_BYTES)
  for (const [i, id] of ids.entries()) writeSlot(joined, i, id)
  return joined
}
