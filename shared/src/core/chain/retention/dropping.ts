/**
 * RT1, RT2: decides which blocks a node drops next, and returns the writes for that. After each step the store is like that of a node which has taken
 * the state of a peer (LE20), so every reader knows it.
 */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { Hash, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { LongWork } from '../../../base/long-work.ts'
import type { HashFunction } from '../../../base/step.ts'
import { beginTokenHistory, historyKey, rowsFrom } from '../blocks/token-history.ts'
import type { ChainState } from '../chain.ts'
import { decodeStoredBlock } from '../codec/block.ts'
import { transactionId } from '../codec/transaction.ts'
import { isSelfContained } from '../execution/earlier-records.ts'
import { idsIn, idsKey, joinIds } from '../execution/executed-ids.ts'
import { VOTES_KEY, votesIn } from '../execution/rules-votes.ts'
import { type HistoryPlace, isLacking, readHistoryPlace, writeHistoryPlace } from '../state/first-block.ts'
import { rootsKey } from '../state/stored-chain.ts'
import { storedField } from '../state/stored-field.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'
import { type Age, ageOfFirst, ageOfNext, countOn, dateOf, writeAge } from './block-age.ts'

export const DROPPED_KEY = `${SYSTEM_PREFIX}dropped`
/** What a transaction takes in the tables beside its bytes and its receipt. */
const ROW_BYTES = 100

export interface DropTerms {
  /** Blocks of a higher age go. Null: no age is too high. */
  readonly keepMs: number | null
  /** The oldest blocks go until they have had this many bytes. */
  readonly excessBytes: number
  /** This block and all later ones stay, whatever the other terms say. */
  readonly needed: number
  /** A step ends after the block with which it has this many. */
  readonly transactions: number
  readonly chain: Pick<ChainState, 'tip' | 'votes'>
  readonly heartbeatBlockMs: number
}

export interface Dropped {
  /** To be stored together, before anything else is. */
  readonly writes: readonly LedgerWrite[]
  readonly blocks: number
  readonly transactions: number
  readonly bytes: number
  /** False: a further step would do nothing now. */
  readonly hasMore: boolean
}

interface OldBlock {
  readonly height: Height
  readonly ids: readonly Hash[]
  readonly bytes: number
}

const NOTHING: Dropped = { writes: [], blocks: 0, transactions: 0, bytes: 0, hasMore: false }

/** How many blocks this store has dropped. */
export function droppedBlocks(reader: Pick<ChainReader, 'stateValue'>): number {
  return storedField(reader.stateValue(DROPPED_KEY), (fields) => fields.count()) ?? 0
}

export function isDropped(reader: Pick<ChainReader, 'stateValue'>, height: Height): boolean {
  return isLacking(reader, height) && droppedBlocks(reader) > 0
}

/** One small step. Blocks may be executed or fetched while it pauses. @throws what the store throws */
export function* dropStep(hash: HashFunction, reader: ChainReader, terms: DropTerms): LongWork<Dropped> {
  // Before that, execution reads earlier blocks.
  if (!isSelfContained(terms.chain, reader)) return NOTHING
  const place = placeOf(reader)
  const counted = ageOfFirst(reader, terms.heartbeatBlockMs)
  let age = terms.keepMs === null ? counted : yield* countOn(hash, reader, counted)
  const isCounting = age.upTo - counted.upTo === LIMITS.agedBlocks
  const stays = Math.min(terms.needed, reader.tip() - LIMITS.blocksKept + 1)
  // A fetch that has not ended has the oldest blocks. They go from its end on, so that the others still begin with block 1.
  const isFetched = place.next > 1
  const isGivenUp = isFetched && (droppedBlocks(reader) > 0 || beginsTooEarly(hash, reader, terms))
  const old: OldBlock[] = []
  let [transactions, bytes] = [0, 0]
  const nextHeight = () => (isFetched ? place.next - 1 - old.length : place.end + old.length) as Height
  const isDue = () =>
    (isFetched ? nextHeight() >= 1 : nextHeight() < stays) &&
    (isGivenUp || bytes < terms.excessBytes || isTooOld(age, terms))
  const isFull = () =>
    old.length >= LIMITS.droppedBlocks || transactions >= terms.transactions || bytes >= LIMITS.blockBytes
  while (isDue() && !isFull()) {
    const height = nextHeight()
    const block = yield* readOld(hash, reader, height)
    old.push(block)
    transactions += block.ids.length
    bytes += block.bytes
    if (!isFetched && terms.keepMs !== null) {
      age = ageOfNext(age, dateOf(hash, reader, height), dateOf(hash, reader, (height + 1) as Height))
    }
    yield
  }
  const now = placeOf(reader)
  if (now.next !== place.next || now.end !== place.end) return { ...NOTHING, hasMore: true }
  const writes = age === counted ? [] : [writeAge(age)]
  if (old.length > 0) {
    writes.push(
      ...old.map((block) => withoutReceipts(reader, block)),
      ...(isFetched ? withoutFetched(reader, place, old) : withoutFirst(reader, old)),
      { kind: 'state', key: DROPPED_KEY, value: encodeCanonical([droppedBlocks(reader) + old.length]) },
    )
  }
  return {
    writes,
    blocks: old.length,
    transactions,
    bytes,
    hasMore: isCounting || isDue() || (isFetched && old.length > 0),
  }
}

function placeOf(reader: ChainReader): HistoryPlace {
  return readHistoryPlace(reader) ?? { next: 1 as Height, changed: 0 as Height, end: 1 as Height }
}

function isTooOld(age: Age, { keepMs }: DropTerms): boolean {
  return keepMs !== null && age.ms > keepMs
}

/** Plain dates are enough here: blocks of a fetch count only once all have arrived. */
function beginsTooEarly(hash: HashFunction, reader: ChainReader, { keepMs, chain }: DropTerms): boolean {
  return keepMs !== null && chain.tip.time - (dateOf(hash, reader, 1 as Height) ?? 0) > keepMs
}

/** A block whose content is damaged goes, too. Every row is read first: a write to a page that the store cannot read would end the node. */
function* readOld(hash: HashFunction, reader: ChainReader, height: Height): LongWork<OldBlock> {
  const stored = reader.block(height)
  const block = stored === null ? null : decodeStoredBlock(hash, stored.bytes)
  const ids: Hash[] = []
  let bytes = (stored?.bytes.length ?? 0) + (stored?.certificate.length ?? 0) + ROW_BYTES
  for (const transaction of block?.ok ? block.value.transactions : []) {
    const id = transactionId(hash, transaction)
    ids.push(id)
    bytes += (reader.transaction(id)?.receipt.length ?? 0) + ROW_BYTES
    yield
  }
  return { height, ids, bytes }
}

/** RT3: the ids that the state has stay, because their transactions could still be valid. */
function withoutReceipts(reader: ChainReader, { height, ids }: OldBlock): LedgerWrite {
  const entry = reader.stateValue(idsKey(height))
  const kept = new Set(entry === null ? [] : idsIn(entry))
  return { kind: 'dropReceipts', height, kept: joinIds([...kept]), gone: joinIds(ids.filter((id) => !kept.has(id))) }
}

/** The two blocks before the first one stay, and the roots of the last of them. */
function withoutFirst(reader: ChainReader, old: readonly OldBlock[]): readonly LedgerWrite[] {
  const last = old.at(-1)!.height
  return [
    ...old.flatMap(({ height }) => [...withoutBlock(height - 2), ...withoutRoots(height - 1)]),
    ...beginTokenHistory(reader, last),
    // A node that starts counts the votes in the blocks since this entry.
    votesIn(reader.stateValue(VOTES_KEY)!, reader.tip()).write,
    writeHistoryPlace({ next: 1 as Height, changed: 0 as Height, end: (last + 1) as Height }),
  ]
}

function withoutFetched(reader: ChainReader, place: HistoryPlace, old: readonly OldBlock[]): readonly LedgerWrite[] {
  const next = old.at(-1)!.height
  const rows = [...rowsFrom(reader, place.changed)].map(({ height }) => height)
  return [
    ...old.flatMap(({ height }) => [...(height < place.end - 2 ? withoutBlock(height) : []), ...withoutRoots(height)]),
    ...rows.filter((height) => height >= next).map((height) => removal(historyKey(height))),
    writeHistoryPlace({ ...place, next, changed: rows.find((height) => height < next) ?? (0 as Height) }),
  ]
}

function withoutBlock(height: number): readonly LedgerWrite[] {
  return height < 1 ? [] : [{ kind: 'dropBlock', height: height as Height }]
}

function withoutRoots(height: number): readonly LedgerWrite[] {
  return height < 1 ? [] : [removal(rootsKey(height as Height))]
}

function removal(key: string): LedgerWrite {
  return { kind: 'state', key, value: null }
}
