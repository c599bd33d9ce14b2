/** HI4: which blocks a node lacks, because it has taken a later state from a peer (LE20), or has dropped them (RT2). */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { BatonError } from '../../../base/errors.ts'
import type { Hash, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { type Failure, failure } from '../../../base/result.ts'
import { type Reason, reasonOf } from '../../../formats/messages.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { storedField } from './stored-field.ts'

export const HISTORY_KEY = 'sys/history'

/** How far a node has come. `changed` is the height of the last change of the token table among the blocks that it has fetched. */
export interface HistoryPlace {
  readonly next: Height
  readonly changed: Height
  /** From this block on, the node has all. Of the two before, it has only the blocks themselves. */
  readonly end: Height
}

/** Null: no block is missing. */
export function readHistoryPlace(reader: Pick<ChainReader, 'stateValue'>): HistoryPlace | null {
  const place = storedField(reader.stateValue(HISTORY_KEY), (fields) => ({
    next: fields.height(),
    changed: fields.height(),
    end: fields.height(),
  }))
  return place === null || place.next >= place.end ? null : place
}

export function writeHistoryPlace({ next, changed, end }: HistoryPlace): LedgerWrite {
  return { kind: 'state', key: HISTORY_KEY, value: encodeCanonical([next, changed, end]) }
}

/** The store has every block from this one to its tip. Earlier blocks count only when all of them have arrived. */
export function firstBlock(reader: Pick<ChainReader, 'stateValue'>): Height {
  return readHistoryPlace(reader)?.end ?? (1 as Height)
}

/** Whether the store need not have the receipts of this height. */
export function isLacking(reader: Pick<ChainReader, 'stateValue'>, height: Height): boolean {
  const place = readHistoryPlace(reader)
  return place !== null && height >= place.next && height < place.end
}

/** @param what what the node cannot do, such as `show block 7` */
export function notHere(first: Height, what: string, details: Record<string, unknown> = {}): BatonError {
  return new BatonError('NOT_HERE', `this node lacks the blocks before ${first}, so it cannot ${what}`, {
    remedy:
      'ask a node that has the earlier blocks, or read an archive: `baton query transaction`, `baton block` and `baton export` take `--archive ARCHIVE --genesis genesis.json`',
    details: { ...details, first },
  })
}

/** Whether a transaction can have been executed although the store does not know its id: the state keeps ids only for a while (LE4). */
export function lacksIds(first: Height, tip: Height): boolean {
  return first > 1 && Math.max(tip, first - 1) >= LIMITS.transactionHeights + 2
}

/** The error for a transaction that is, or may be, in a block that the store lacks. Null when the store can tell. */
export function transactionNotHere(
  reader: Pick<ChainReader, 'stateValue' | 'transaction' | 'tip'>,
  id: Hash,
): BatonError | null {
  const first = firstBlock(reader)
  if (first === 1) return null
  const height = reader.transaction(id)?.height
  if (height === undefined) {
    if (!lacksIds(first, reader.tip())) return null
    return notHere(first, `tell whether transaction ${id} was executed`, { state: 'unknown' })
  }
  const what = `show transaction ${id}, which was executed at height ${height}`
  return height < first ? notHere(first, what, { state: 'decided', height }) : null
}

/** For a repeated transaction whose receipt has gone with its block. */
export function withoutResult(id: Hash, height: Height): Failure & { readonly reason: Reason } {
  const why = `${id} was executed at height ${height}, and this node does not have the result`
  return { ...failure('NOT_HELD', why), reason: { lacksResult: true } }
}

/** Whether `withoutResult` has caused this error. Only a node that is still fetching blocks will know more later. */
export function lacksResult(error: unknown): boolean {
  return error instanceof BatonError && error.code === 'NOT_HELD' && reasonOf(error).lacksResult === true
}
