/** AR2: writes the blocks of a store into one archive file. */

import { createHash } from 'node:crypto'
import { open } from 'node:fs/promises'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import { encodeArchivePage, PAGE_BLOCKS } from '@baton/shared/core/chain/retention/archive-page'
import type { CheckedBlock } from '@baton/shared/core/chain/state/stored-block'
import { damagedBlock } from '@baton/shared/core/chain/state/stored-field'
import type { StoredBlocks } from '../api-thread/stored-blocks.ts'
import { FIRST_LINE, type Head, IdIndex, LENGTH_BYTES, PAGES_MAX, TRANSACTIONS_MAX } from './format.ts'

export type BlockSource = Pick<StoredBlocks, 'whole' | 'header' | 'evidence'>

const deflate = promisify(gzip)
/** One long sync at the end would delay the commits of a node on the same disk. */
const SYNC_BYTES = 4 * 1024 * 1024
const SLICE_MS = 5

/**
 * The file is on stable storage when this returns. It ends before `wanted.to` if it can hold no more. The store must have the block after that one.
 * @param goesOn called after each page; may throw
 * @throws as `StoredBlocks`; errors of the file system
 */
export async function writeArchiveFile(
  path: string,
  source: BlockSource,
  wanted: Omit<Head, 'pages' | 'transactions'>,
  goesOn: () => void,
): Promise<Head> {
  await using file = await open(path, 'wx', 0o640)
  const sum = createHash('sha256')
  let unsynced = 0
  async function write(bytes: Uint8Array): Promise<void> {
    sum.update(bytes)
    await file.writeFile(bytes)
    unsynced += bytes.length
    if (unsynced < SYNC_BYTES) return
    unsynced = 0
    await file.datasync()
  }
  await write(Buffer.from(FIRST_LINE))
  const [index, pages]: [IdIndex, [Height, number][]] = [new IdIndex(), []]
  let next = wanted.from
  const hasRoom = () =>
    pages.length < PAGES_MAX && index.length < TRANSACTIONS_MAX - PAGE_BLOCKS * LIMITS.blockTransactions
  while (next <= wanted.to && hasRoom()) {
    const { bytes, end } = await inSlices(
      readPage(source, next, wanted.to, (one) => index.add(transactionId(sha256, one), pages.length)),
    )
    const packed = await deflate(bytes)
    await write(packed)
    pages.push([next, packed.length])
    next = end
    goesOn()
  }
  const head = { ...wanted, to: (next - 1) as Height, transactions: index.length, pages }
  const [packed, length] = [await deflate(JSON.stringify(head)), Buffer.alloc(LENGTH_BYTES)]
  length.writeUInt32BE(packed.length)
  for (const part of [index.bytes(), packed, length]) await write(part)
  await file.writeFile(sum.digest())
  await file.sync()
  return head
}

function* readPage(source: BlockSource, from: Height, to: Height, seen: (transaction: Uint8Array) => void) {
  const blocks: CheckedBlock[] = []
  let [end, bytes] = [from, 0]
  for (; end <= to && blocks.length < PAGE_BLOCKS && bytes < LIMITS.statePageBytes; end++) {
    const checked = required(end, yield* source.whole(end))
    blocks.push(checked)
    bytes += checked.receipts.reduce((sum, { length }) => sum + length, checked.block.bytes.length)
    for (const transaction of checked.block.transactions) {
      seen(transaction)
      yield
    }
    yield
  }
  const evidence = (height: Height) => required(height, source.evidence(height))
  const certificate = encodeCertificate(required(end, source.header(end)?.block.lastCommit ?? null))
  return {
    end,
    bytes: encodeArchivePage(blocks, { certificate, next: evidence(end) }, (height) => evidence(height).credentials),
  }
}

function required<Part>(height: Height, part: Part | null): Part {
  if (part === null) throw damagedBlock(height, 'it, or what proves it, is missing')
  return part
}

/** Other work of this thread runs in between. */
export async function inSlices<Result>(steps: LongWork<Result>): Promise<Result> {
  for (let until = performance.now() + SLICE_MS; ;) {
    const step = steps.next()
    if (step.done) return step.value
    if (performance.now() < until) continue
    await nextIteration()
    until = performance.now() + SLICE_MS
  }
}
