/** AR6: files that are whole, and end in a history that the members have rolled back (RC5). */

import { createWriteStream } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { openHeader } from '../../../api/open-header.ts'
import type { ArchiveFile } from './archive-file.ts'
import type { ArchiveFolder, ListedFile } from './archive-folder.ts'
import { archiveTrust } from './archiver.ts'
import { isDamagedFile, isMissing } from './format.ts'

/** What proves the file by itself, if the continuations of `trust` give up its end; else null. @throws errors of the file system */
export async function givenUpUnder(
  folder: ArchiveFolder,
  listed: ListedFile,
  genesis: Genesis,
  trust: BookTrust,
): Promise<BookTrust | null> {
  const later = (trust.continuations ?? []).filter(({ height }) => height <= listed.to)
  if (later.length === 0) return null
  try {
    await using file = await folder.open(listed)
    const own = (await archiveTrust(genesis, [], file.head.notices)).trust
    if (later.every(({ next }) => own.continuations?.some((one) => one.next === next))) return null
    const { next } = (await file.page(file.head.pages.length - 1, own)).at(-1)!
    return (await counts(trust, next)) ? null : own
  } catch (error) {
    if (isDamagedFile(error) || isMissing(error)) return null
    throw error
  }
}

/** Moves each such file into a folder of its own, which is an archive too, beside a list of its lost transactions. Returns their new paths. */
export async function setGivenUpAside(
  folder: ArchiveFolder,
  genesis: Genesis,
  trust: BookTrust,
): Promise<readonly string[]> {
  const moved: string[] = []
  for (const listed of folder.files) {
    const own = await givenUpUnder(folder, listed, genesis, trust)
    if (own === null) continue
    // Files of two given-up histories can have one name.
    const aside = join(folder.path, `given-up-${(own.continuations?.length ?? 0) + 1}`)
    const path = join(aside, basename(listed.path))
    await mkdir(aside, { recursive: true, mode: 0o750 })
    {
      await using file = await folder.open(listed)
      await pipeline(lostLines(file, own, trust), createWriteStream(`${path}.lost.jsonl`, { flush: true }))
    }
    await rename(listed.path, path)
    moved.push(path)
  }
  return moved
}

async function* lostLines(file: ArchiveFile, own: BookTrust, trust: BookTrust): AsyncGenerator<string> {
  let isLost = false
  for (const page of file.head.pages.keys()) {
    for (const { block, receipts, evidence } of await file.page(page, own)) {
      isLost ||= block.transactions.length > 0 && !(await counts(trust, evidence))
      for (const [at, bytes] of isLost ? block.transactions.entries() : []) {
        const [signed, receipt] = [decodeSigned(sha256, bytes), decodeReceipt(receipts[at]!)]
        if (!signed.ok || !receipt.ok || !receipt.value.ok) continue
        const { id, transaction } = signed.value
        yield `${JSON.stringify({ height: block.header.height, id, sender: transaction.sender })}\n`
      }
    }
  }
}

function counts(trust: BookTrust, header: Parameters<typeof openHeader>[1]): Promise<boolean> {
  return openHeader(trust, header).then(
    () => true,
    () => false,
  )
}
