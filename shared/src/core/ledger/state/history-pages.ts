/** The blocks before a state that a node has taken from a peer (LE20): pages of them, and how they are checked and stored. */
import { decodeBlock, decodeStoredBlock } from '../../../codec/block.ts'
import { encodeCanonical } from '../../../codec/cbor.ts'
import { encodeCertificate } from '../../../codec/certificate.ts'
import { decodeFields } from '../../../codec/decode-fields.ts'
import { hashToBytes } from '../../../codec/hash-bytes.ts'
import { transactionId } from '../../../codec/transaction.ts'
import type { Hash, Height } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { ChainReader, LedgerWrite } from '../../../ports/node-store.ts'
import { failure, type Result, success } from '../../../result.ts'
import { merkleRoot } from '../../merkle/merkle.ts'
import type { HashFunction } from '../../step.ts'
import { type ResultParts, resultHash } from '../chain.ts'
import { type DecidedHeader, decidedHeader, type OpenedHeader } from '../proofs/decided-header.ts'
import type { Block } from '../types.ts'
import { readDecidedHeader, writeDecidedHeader } from './state-pages.ts'
import { readResultParts, writeRoots } from './stored-chain.ts'
import { storedField } from './stored-field.ts'

const HISTORY_KEY = 'sys/history'

/** How far a node has come. `changed` is the height of the last change of the token table among the blocks that it has fetched. */
export interface HistoryPlace {
  readonly next: Height
  readonly changed: Height
  /** The first block that the node has executed itself. */
  readonly end: Height
}

/** Null: no block is missing, or none is wanted. */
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

interface PastBlock {
  readonly bytes: Uint8Array
  readonly state: Hash
  readonly receipts: readonly Uint8Array[]
}

/** The last block only proves those before it. */
export interface HistoryPage {
  readonly blocks: readonly PastBlock[]
  /** Of the last block. */
  readonly proof: DecidedHeader
}

/** Blocks from `from` on, as many as fit. Null when the store does not have two of them with everything that belongs to them. */
export function historyPage(
  hash: HashFunction,
  reader: ChainReader,
  genesisResult: Hash,
  from: Height,
): Uint8Array | null {
  const blocks: PastBlock[] = []
  let bytes = 0
  while (bytes < LIMITS.statePageBytes && blocks.length <= LIMITS.blockRange) {
    const height = (from + blocks.length) as Height
    const stored = reader.block(height)
    const receipts = stored === null ? null : receiptsOf(hash, reader, stored.bytes)
    if (stored === null || receipts === null) break
    const { state } = readResultParts(reader, genesisResult, height)
    blocks.push({ bytes: stored.bytes, state, receipts })
    bytes += stored.bytes.length + receipts.reduce((sum, { length }) => sum + length, 0)
  }
  const proof = decidedHeader(hash, reader, (from + blocks.length - 1) as Height)
  if (blocks.length < 2 || proof === null) return null
  const rows = blocks.map((block) => [block.bytes, hashToBytes(block.state), block.receipts])
  return encodeCanonical([rows, writeDecidedHeader(proof)])
}

function receiptsOf(hash: HashFunction, reader: ChainReader, bytes: Uint8Array): readonly Uint8Array[] | null {
  const block = decodeStoredBlock(hash, bytes)
  if (!block.ok) return null
  const receipts = block.value.transactions.map((one) => reader.transaction(transactionId(hash, one))?.receipt)
  return receipts.every((receipt) => receipt !== undefined && receipt.length > 0) ? (receipts as Uint8Array[]) : null
}

export function decodeHistoryPage(page: Uint8Array): Result<HistoryPage> {
  return decodeFields(page, (fields) => ({
    blocks: fields.list(LIMITS.blockRange + 1, (item) =>
      item.array((block) => ({
        bytes: block.bytes(LIMITS.blockBytes),
        state: block.hash(),
        receipts: block.list(LIMITS.blockTransactions, (one) => one.bytes(LIMITS.receiptBytes)),
      })),
    ),
    proof: fields.array(readDecidedHeader),
  }))
}

export interface CheckedPast {
  readonly block: Block
  readonly writes: readonly LedgerWrite[]
}

/**
 * All blocks but the last, with what is stored of them. Never throws, because pages come from outside.
 * @param proof `page.proof`, opened and with verified signatures
 */
export function checkHistory(
  hash: HashFunction,
  { blocks }: HistoryPage,
  proof: OpenedHeader,
  from: Height,
): Result<readonly CheckedPast[]> {
  const checked: CheckedPast[] = []
  let next: Block | null = null
  for (const past of [...blocks].reverse()) {
    const decoded = decodeBlock(hash, past.bytes)
    if (!decoded.ok) return decoded
    const block: Block = decoded.value
    if (block.hash !== (next === null ? proof.hash : next.header.previous)) {
      return failure('PEER_MALFORMED', 'the blocks do not follow each other')
    }
    if (next !== null) {
      const writes = writesOf(hash, block, next, past)
      if (!writes.ok) return writes
      checked.push({ block, writes: writes.value })
    }
    next = block
  }
  if (next?.header.height !== from) return failure('PEER_MALFORMED', `the blocks do not begin at ${from}`)
  return success(checked.reverse())
}

function writesOf(
  hash: HashFunction,
  block: Block,
  next: Block,
  { bytes, state, receipts }: PastBlock,
): Result<readonly LedgerWrite[]> {
  const { height, result: previous } = block.header
  const parts: ResultParts = { previous, state, receipts: merkleRoot(hash, receipts), height }
  const { result } = next.header
  if (resultHash(hash, parts) !== result || next.lastCommit === null || receipts.length !== block.transactions.length) {
    return failure('PEER_MALFORMED', `the network has certified another result of height ${height}`)
  }
  const certificate = encodeCertificate(next.lastCommit)
  return success([
    { kind: 'block', height, hash: block.hash, bytes, certificate, result },
    writeRoots(parts),
    ...block.transactions.map((one, index): LedgerWrite => {
      return { kind: 'transaction', id: transactionId(hash, one), height, index, receipt: receipts[index]! }
    }),
  ])
}
