/** The blocks before a state that a node has taken from a peer (LE20): pages of them, and how they are checked and stored. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { decodeFields } from '../../../base/codec/decode-fields.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { Hash, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { LongWork } from '../../../base/long-work.ts'
import { merkleRoot } from '../../../base/merkle/merkle.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import { type ResultParts, resultHash } from '../chain.ts'
import { decodeBlock } from '../codec/block.ts'
import { encodeCertificate } from '../codec/certificate.ts'
import { transactionId } from '../codec/transaction.ts'
import {
  type DecidedHeader,
  decidedHeader,
  type OpenedHeader,
  readDecidedHeader,
  writeDecidedHeader,
} from '../proofs/decided-header.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import type { Block, BlockHeader } from '../types.ts'
import { firstBlock } from './first-block.ts'
import { type CheckedBlock, checkStoredBlock, damagedHeightIn } from './stored-block.ts'
import { writeRoots } from './stored-chain.ts'

export interface PastBlock {
  readonly bytes: Uint8Array
  readonly state: Hash
  readonly receipts: readonly Uint8Array[]
}

/** The last block only proves those before it, so it needs no receipts. */
export interface HistoryPage {
  readonly blocks: readonly PastBlock[]
  /** Of the last block. */
  readonly proof: DecidedHeader
}

/**
 * Blocks from `from` on: two of any size, and more while the page is small. Null when the store does not have two with everything that belongs to them.
 * Throws `STORAGE_DAMAGED` for one of the first two; a later damaged block only ends the page.
 */
export function* historyPage(
  hash: HashFunction,
  reader: ChainReader,
  from: Height,
  upTo = Infinity,
): LongWork<Uint8Array | null> {
  const last = Math.min(reader.tip(), upTo, from + LIMITS.blockRange)
  if (from < firstBlock(reader) || from >= last) return null
  const blocks: CheckedBlock[] = []
  let bytes = 0
  for (let height = from; height <= last && (blocks.length < 2 || bytes < LIMITS.statePageBytes); height++) {
    try {
      const checked = yield* checkStoredBlock(hash, reader, height)
      blocks.push(checked)
      bytes += checked.receipts.reduce((sum, { length }) => sum + length, checked.block.bytes.length)
    } catch (error) {
      if (blocks.length < 2 || damagedHeightIn(error) === null) throw error
      break
    }
    yield
  }
  const proof = decidedHeader(hash, reader, (from + blocks.length - 1) as Height)
  if (proof === null) return null
  const rows = blocks.map(({ block, parts, receipts }, at) => {
    return [block.bytes, hashToBytes(parts.state), at === blocks.length - 1 ? [] : receipts]
  })
  return encodeCanonical([rows, writeDecidedHeader(proof)])
}

export function decodeHistoryPage(page: Uint8Array): Result<HistoryPage> {
  return decodeFields(page, (fields) => ({
    blocks: fields.list(LIMITS.blockRange + 1, (item) => item.array(readPastBlock)),
    proof: fields.array(readDecidedHeader),
  }))
}

export function readPastBlock(fields: FieldReader): PastBlock {
  return {
    bytes: fields.bytes(LIMITS.blockBytes),
    state: fields.hash(),
    receipts: fields.list(LIMITS.blockTransactions, (one) => one.bytes(LIMITS.receiptBytes)),
  }
}

/** What a block says of the one before. */
interface Successor {
  readonly header: BlockHeader
  /** Encoded. The header has its hash. */
  readonly lastCommit: Uint8Array | null
}

export interface CheckedPast extends CheckedBlock {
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
  const last = decodeBlock(hash, blocks.at(-1)?.bytes ?? new Uint8Array(0))
  if (!last.ok) return last
  if (last.value.hash !== proof.hash) return failure('PEER_MALFORMED', 'the blocks do not follow each other')
  return checkBefore(hash, blocks.slice(0, -1), successorOf(last.value), from)
}

/** Checks the blocks from `from` on against the one after them, which the caller has verified. Never throws. */
export function checkBefore(
  hash: HashFunction,
  blocks: readonly PastBlock[],
  after: Successor,
  from: Height,
): Result<readonly CheckedPast[]> {
  const checked: CheckedPast[] = []
  let next = after
  for (const past of [...blocks].reverse()) {
    const block = decodeBlock(hash, past.bytes)
    if (!block.ok) return block
    if (block.value.hash !== next.header.previous)
      return failure('PEER_MALFORMED', 'the blocks do not follow each other')
    const one = checkResult(hash, block.value, next, past)
    if (!one.ok) return one
    checked.push(one.value)
    next = successorOf(block.value)
  }
  if (next.header.height !== from) return failure('PEER_MALFORMED', `the blocks do not begin at ${from}`)
  return success(checked.reverse())
}

function successorOf({ header, lastCommit }: Block): Successor {
  return { header, lastCommit: lastCommit && encodeCertificate(lastCommit) }
}

function checkResult(
  hash: HashFunction,
  block: Block,
  { header: { result }, lastCommit: certificate }: Successor,
  { bytes, state, receipts }: PastBlock,
): Result<CheckedPast> {
  const { height, result: previous } = block.header
  const parts: ResultParts = { previous, state, receipts: merkleRoot(hash, receipts), height }
  if (resultHash(hash, parts) !== result || certificate === null || receipts.length !== block.transactions.length) {
    return failure('PEER_MALFORMED', `the network has certified another result of height ${height}`)
  }
  const writes: LedgerWrite[] = [
    { kind: 'block', height, hash: block.hash, bytes, certificate, result },
    writeRoots(parts),
    ...block.transactions.map((one, index): LedgerWrite => {
      return { kind: 'transaction', id: transactionId(hash, one), height, index, receipt: receipts[index]! }
    }),
  ]
  return success({ block, certificate, result, receipts, parts, writes })
}
