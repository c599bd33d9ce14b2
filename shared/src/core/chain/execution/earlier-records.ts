/**
 * What version 2 of the rules needs to know about the blocks before it: who created each record (LE14), and which transactions were executed (LE4). When
 * the members have agreed on the height, each new block looks at some of the earlier ones. After that height the findings join the state tree, some with
 * each block, so that no block takes much longer than the others.
 */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import type { Height, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { HashFunction } from '../../../base/step.ts'
import { openTransactions } from '../blocks/open-transactions.ts'
import type { ChainState } from '../chain.ts'
import { decodeStoredBlock } from '../codec/block.ts'
import { decodeReceipt } from '../codec/receipt.ts'
import { damaged, storedField } from '../state/stored-field.ts'
import type { ChainReader } from '../store.ts'
import { writtenBy } from '../transactions/effects.ts'
import { encodeIds, IDS_PREFIX, idsKey } from './executed-ids.ts'
import { beginOf } from './rules-votes.ts'

export const CREATOR_PREFIX = 'sys/creator/'
/** The last block that was looked at. */
export const FOUND_KEY = 'sys/found'
/** The last entry that joined the state tree; null when all have. */
export const JOINED_KEY = 'sys/joined'

/** The first key after all that begin with a prefix. @param prefix ends with `/` */
export function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}0`
}

type Entries = ReadonlyMap<string, Uint8Array>

export interface EarlierRecords {
  /** To be stored, but not in the state tree yet. */
  readonly found: Entries
  /** Stored before. They join the state tree. */
  readonly joining: Entries
}

const NONE: EarlierRecords = { found: new Map(), joining: new Map() }

export function readCreator(record: string, read: (key: string) => Uint8Array | null): PublicKey | null {
  return storedField(read(CREATOR_PREFIX + record), (fields) => fields.publicKey())
}

/** Whether the state tree has everything that a node without earlier blocks needs. */
export function isSelfContained(
  { tip, votes }: { readonly tip: { readonly height: Height }; readonly votes: Pick<ChainState['votes'], 'from'> },
  reader: Pick<ChainReader, 'stateValue'>,
): boolean {
  const start = beginOf(votes, 2)
  if (start === null || tip.height < start) return false
  return start === 1 || readJoined(reader) === null
}

/** The part of this work that the next block does. */
export function earlierRecords(chain: ChainState, hash: HashFunction, reader: ChainReader): EarlierRecords {
  const start = beginOf(chain.votes, 2)
  const next = chain.tip.height + 1
  if (start === null || start === 1) return NONE
  if (next > start) return join(reader)
  // The height itself needs all of them. A node that was upgraded long before has few left.
  const most = next === start ? Number.POSITIVE_INFINITY : LIMITS.earlierTransactions
  return { ...NONE, found: find(chain.tip.height, most, hash, reader) }
}

function join(reader: ChainReader): EarlierRecords {
  const after = readJoined(reader)
  if (after === null) return NONE
  const prefix = after.startsWith(IDS_PREFIX) ? IDS_PREFIX : CREATOR_PREFIX
  const joining = reader.statesBetween(after === '' ? prefix : after, endOf(prefix), LIMITS.earlierEntries)
  const last = joining.at(-1)?.[0]
  const next = last !== undefined && joining.length === LIMITS.earlierEntries ? last : null
  const cursor = next ?? (prefix === CREATOR_PREFIX ? IDS_PREFIX : null)
  const mark = [JOINED_KEY, encodeCanonical([cursor])] as const
  // The end is part of the state, so that a node that takes it can check that nothing is missing.
  return { found: new Map([mark]), joining: new Map(cursor === null ? [...joining, mark] : joining) }
}

/** Empty before the first. */
function readJoined(reader: Pick<ChainReader, 'stateValue'>): string | null {
  const stored = storedField(reader.stateValue(JOINED_KEY), (fields) => ({
    after: fields.nullable(() => fields.text(LIMITS.stateKeyCharacters)),
  }))
  return stored === null ? '' : stored.after
}

function find(tip: Height, most: number, hash: HashFunction, reader: ChainReader): Entries {
  const found = new Map<string, Uint8Array>()
  let height = storedField(reader.stateValue(FOUND_KEY), (fields) => fields.height()) ?? 0
  let seen = 0
  while (height < tip && seen < most) {
    height++
    seen += 1 + findIn(height as Height, found, hash, reader)
  }
  return found.set(FOUND_KEY, encodeCanonical([height]))
}

/** Returns the number of transactions. */
function findIn(height: Height, found: Map<string, Uint8Array>, hash: HashFunction, reader: ChainReader): number {
  const stored = reader.block(height)
  const block = stored === null ? null : decodeStoredBlock(hash, stored.bytes)
  const transactions = block?.ok === true ? openTransactions(hash, block.value.transactions) : null
  if (transactions?.ok !== true) throw damaged(`block ${height}`)
  const executed = transactions.value.filter((signed, index) => {
    const place = reader.transaction(signed.id)
    if (place?.height !== height || place.index !== index) return false
    const receipt = decodeReceipt(place.receipt)
    if (!receipt.ok) throw damaged(`the receipt of ${signed.id}`)
    for (const { key, version } of writtenBy(signed.transaction, receipt.value)) {
      if (version === 1) found.set(CREATOR_PREFIX + key, encodeCanonical([publicKeyBytes(signed.transaction.sender)]))
    }
    return true
  })
  if (executed.length > 0) found.set(idsKey(height), encodeIds(executed))
  return transactions.value.length
}
