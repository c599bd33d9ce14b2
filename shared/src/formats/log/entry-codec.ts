/** The hash that chains the log of a cluster (GU3). */

import { encodeCanonical } from '../../base/codec/cbor.ts'
import { hashToBytes } from '../../base/codec/hash-bytes.ts'
import type { Hash } from '../../base/ids.ts'
import type { HashFunction } from '../../base/step.ts'
import type { EntryKind, LogEntry } from './types.ts'

/** The order defines the numbers in messages and hashes: only append. */
export const ENTRY_KINDS: readonly EntryKind[] = [
  'barrier',
  'body',
  'proposal',
  'vote',
  'decided',
  'token',
  'legacy',
  'polka',
  'signature',
  'records',
]

/**
 * Hashes `["baton-log/1", index, generation, epoch, kind, previous, length of body]` followed by the body. The body may
 * be a whole block and is not copied. CBOR arrays are self-delimiting, so the boundary is unambiguous.
 */
export function logEntryHash(hash: HashFunction, entry: Omit<LogEntry, 'hash'>): Hash {
  const { index, token, kind, previous, body } = entry
  const { generation, epoch } = token
  const fields = ['baton-log/1', index, generation, epoch, kind, hashToBytes(previous), body.length]
  return hash(encodeCanonical(fields), body)
}

/** Whether the entry's hash matches its content. */
export function isIntactEntry(hash: HashFunction, entry: LogEntry): boolean {
  return logEntryHash(hash, entry) === entry.hash
}
