/** HI3: checks what a store has of one block against the hashes in that block. */

import { BatonError } from '../../../base/errors.ts'
import type { Hash, Height } from '../../../base/ids.ts'
import type { LongWork } from '../../../base/long-work.ts'
import { merkleRoot } from '../../../base/merkle/merkle.ts'
import type { HashFunction } from '../../../base/step.ts'
import { type ResultParts, resultHash } from '../chain.ts'
import { decodeBlock, decodeStoredBlock } from '../codec/block.ts'
import { decodeCertificate } from '../codec/certificate.ts'
import { decodeReceipt, encodeReceipt } from '../codec/receipt.ts'
import { transactionId } from '../codec/transaction.ts'
import { repeatedReceipt } from '../execution/executed-ids.ts'
import type { ChainReader } from '../store.ts'
import type { Block } from '../types.ts'
import { firstBlock, isLacking, notHere } from './first-block.ts'
import { readRoots } from './stored-chain.ts'
import { damagedBlock } from './stored-field.ts'

export type BlockReader = Pick<ChainReader, 'block' | 'transaction' | 'stateValue'>

/** Only the header of `block` is checked. */
export interface CheckedHeader {
  readonly block: Block
  /** Encoded. It names the block; its signatures are not verified. */
  readonly certificate: Uint8Array
  readonly result: Hash
}

export interface CheckedBlock extends CheckedHeader {
  /** Encoded, in the order of the transactions. */
  readonly receipts: readonly Uint8Array[]
  readonly parts: ResultParts
}

/**
 * Checks the body, the certificate, the receipts and the result of a block that the store must have. Reads nothing of other blocks, so the damage is
 * always in this one. @throws BatonError from `damagedBlock`; NOT_HERE when the block was dropped meanwhile
 */
export function* checkStoredBlock(hash: HashFunction, reader: BlockReader, height: Height): LongWork<CheckedBlock> {
  try {
    return yield* checkWhole(hash, reader, height)
  } catch (error) {
    if (damagedHeightIn(error) === null || !isLacking(reader, height)) throw error
    throw notHere(firstBlock(reader), `show block ${height}`)
  }
}

function* checkWhole(hash: HashFunction, reader: BlockReader, height: Height): LongWork<CheckedBlock> {
  const checked = checkStoredBody(hash, reader, height)
  const { header, transactions } = checked.block
  /** They differ only for a repeated transaction, which has no row of its own (LE4). */
  const byRules: Record<'version1' | 'later', Uint8Array[]> = { version1: [], later: [] }
  for (const [index, bytes] of transactions.entries()) {
    yield
    const id = transactionId(hash, bytes)
    const found = readOf(height, () => reader.transaction(id))
    const isOwn = found?.height === height && found.index === index
    const isRepeat = found !== null && !isOwn && (isAtItsPlace(found) || isLacking(reader, found.height))
    if (found === null || (!isOwn && !isRepeat)) throw damagedBlock(height, `receipt ${index} is missing`)
    byRules.version1.push(found.receipt)
    byRules.later.push(isOwn ? found.receipt : encodeReceipt(repeatedReceipt(id, height, index)))
  }
  const roots = readOf(height, () => readRoots(reader, height))
  const receipts = [byRules.later, byRules.version1].find((all) => merkleRoot(hash, all) === roots?.receipts)
  if (roots === null || receipts === undefined) throw damagedBlock(height, 'its receipts do not match its result')
  const parts = { previous: header.result, ...roots, height }
  if (resultHash(hash, parts) !== checked.result) throw damagedBlock(height, 'its result is not the hash of its parts')
  return { ...checked, receipts, parts }
}

function isAtItsPlace({ height, index, receipt }: NonNullable<ReturnType<ChainReader['transaction']>>): boolean {
  const decoded = decodeReceipt(receipt)
  return decoded.ok && decoded.value.height === height && decoded.value.index === index
}

/** All that travels with a block: its bytes and its certificate. @throws BatonError from `damagedBlock` */
export function checkStoredBody(hash: HashFunction, reader: BlockReader, height: Height): CheckedHeader {
  return checkHeader(hash, reader, height, decodeBlock)
}

/** Costs the same for a block of any size. @throws BatonError from `damagedBlock` */
export function checkStoredHeader(hash: HashFunction, reader: BlockReader, height: Height): CheckedHeader {
  return checkHeader(hash, reader, height, decodeStoredBlock)
}

function checkHeader(hash: HashFunction, reader: BlockReader, height: Height, decode: typeof decodeBlock) {
  const stored = readOf(height, () => reader.block(height))
  if (stored === null) throw damagedBlock(height, 'it is missing')
  const decoded = decode(hash, stored.bytes)
  if (!decoded.ok) throw damagedBlock(height, decoded.why)
  const block = decoded.value
  if (block.hash !== stored.hash || block.header.height !== height) {
    throw damagedBlock(height, 'its header does not match its hash')
  }
  const certificate = decodeCertificate(stored.certificate)
  if (!certificate.ok || certificate.value.block !== block.hash || certificate.value.height !== height) {
    throw damagedBlock(height, 'its certificate does not name it')
  }
  return { block, certificate: stored.certificate, result: stored.result }
}

/** Runs a read of what belongs to a block. Damage that the store itself reports gets the height. */
export function readOf<Value>(height: Height, read: () => Value): Value {
  try {
    return read()
  } catch (error) {
    throw error instanceof BatonError && error.code === 'STORAGE_DAMAGED' ? damagedBlock(height, error.message) : error
  }
}

/** The block that an error of `damagedBlock` names; null for any other error. */
export function damagedHeightIn(error: unknown): Height | null {
  const isDamage = error instanceof BatonError && error.code === 'STORAGE_DAMAGED'
  return isDamage && typeof error.details.height === 'number' ? (error.details.height as Height) : null
}
