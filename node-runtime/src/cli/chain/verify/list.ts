/** RC6: `baton verify --list` prints the transactions of some blocks of a folder or an archive, also of blocks that the chain has left. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { decodeStoredBlock } from '@baton/shared/core/chain/codec/block'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { atStake, describeSpans, type Span } from '@baton/shared/core/chain/retention/inventory'
import type { Block } from '@baton/shared/core/chain/types'
import { StoredCopy } from '../../../daemon/chain/copies/stored-copy.ts'
import { accepted } from '../../../daemon/chain/snapshots/accepted.ts'
import { DATABASE_FILE } from '../../../daemon/store/schema.ts'
import { openArchive } from '../../../operator/archive/open-archive.ts'
import { storageError } from '../../../platform/files/storage-error.ts'
import { loadGenesis } from '../../genesis-option.ts'

/** @throws BatonError NOT_HERE after the list, if blocks are missing; STORAGE_DAMAGED; as `openArchive` */
export async function listTransactions(path: string, wanted: Span, genesisFile: string): Promise<void> {
  const folder = [path, join(path, 'data')].find((one) => existsSync(join(one, DATABASE_FILE)))
  const listed: { from: number; to: number }[] = []
  for await (const { block, receiptOf } of folder ? inFolder(folder, wanted) : inArchive(path, wanted, genesisFile)) {
    const { height, time } = block.header
    if (height > wanted.to) break
    const lines = block.transactions.map((bytes, at) => {
      const { id, transaction } = accepted(decodeSigned(sha256, bytes))
      const receipt = receiptOf(id, at)
      const ok = receipt === undefined ? null : accepted(decodeReceipt(receipt)).ok
      return `${JSON.stringify({ height, time, id, ok, transaction })}\n`
    })
    await new Promise((resolve) => process.stdout.write(lines.join(''), resolve))
    if (listed.at(-1)?.to === height - 1) listed.at(-1)!.to = height
    else listed.push({ from: height, to: height })
  }
  const lacked = atStake(wanted, listed).filter(({ from, to }) => Number.isFinite(to) || from === wanted.from)
  if (lacked.length === 0) return
  throw new BatonError('NOT_HERE', `${path} lacks the blocks ${describeSpans(lacked)}`, {
    why: 'the list has only the other blocks',
    remedy: 'list those from another copy',
  })
}

interface Listed {
  readonly block: Block
  /** Undefined: the node has not executed the block. */
  receiptOf(id: Hash, at: number): Uint8Array | undefined
}

function* inFolder(folder: string, { from }: Span): Generator<Listed> {
  try {
    using copy = new StoredCopy(folder)
    for (const { block } of copy.blocksFrom(Math.max(from, copy.heights.from)))
      yield { block: accepted(decodeStoredBlock(sha256, block)), receiptOf: (id) => copy.view.transaction(id)?.receipt }
  } catch (error) {
    throw storageError(error, folder, 'read the chain')
  }
}

async function* inArchive(path: string, wanted: Span, genesisFile: string): AsyncGenerator<Listed> {
  const { folder, trust } = await openArchive(path, loadGenesis(genesisFile))
  for (const { from, to } of atStake(wanted, atStake(wanted, folder.files))) {
    for (let next = from; next <= to;) {
      for (const { block, receipts } of await folder.blocksFrom(next as Height, trust)) {
        yield { block, receiptOf: (_, at) => receipts[at] }
        next += 1
      }
    }
  }
}
