/** The files of one network in a folder, by their names. They may overlap, and others may come and go at any time. */

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, Jws } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import { proveBlock } from '@baton/shared/core/chain/proofs/proven-block'
import { proveIn } from '@baton/shared/core/chain/proofs/transaction-proof'
import type { ArchivedBlock } from '@baton/shared/core/chain/retention/archive-page'
import type { Heights } from '@baton/shared/core/chain/retention/copies'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { ArchiveFile } from './archive-file.ts'
import { isDamagedFile, isMissing, readFileName, shortGenesis } from './format.ts'

export interface ListedFile extends Heights {
  readonly path: string
}

export type ArchivedTransaction = ReturnType<typeof proveIn>

export class ArchiveFolder {
  readonly path: string
  /** By their first heights. */
  readonly files: readonly ListedFile[]
  /** The names of the archive files of other networks. */
  readonly foreign: readonly string[]
  readonly #genesis: Hash

  constructor(path: string, genesis: Hash, files: readonly ListedFile[], foreign: readonly string[] = []) {
    this.path = path
    this.files = files.toSorted((a, b) => a.from - b.from || b.to - a.to)
    this.foreign = foreign
    this.#genesis = genesis
  }

  /** @throws errors of the file system */
  static async list(path: string, genesis: Hash): Promise<ArchiveFolder> {
    const [files, foreign]: [ListedFile[], string[]] = [[], []]
    for (const name of await readdir(path)) {
      const named = readFileName(name)
      if (named?.genesis === shortGenesis(genesis))
        files.push({ path: join(path, name), from: named.from, to: named.to })
      else if (named !== null) foreign.push(name)
    }
    return new ArchiveFolder(path, genesis, files, foreign)
  }

  /** The last block that a name promises; 0 without a file. */
  get last(): Height {
    return this.files.reduce((most, { to }) => Math.max(most, to), 0) as Height
  }

  /** Not verified. RC5: the file that reaches furthest may be of a chain that was given up. Only the files that were written later say so. */
  async notices(): Promise<readonly Jws[]> {
    const notices = new Set<Jws>()
    for (const listed of this.files.toReversed()) {
      try {
        await using file = await this.open(listed)
        for (const notice of file.head.notices) notices.add(notice)
      } catch (error) {
        if (!isDamagedFile(error) && !isMissing(error)) throw error
      }
    }
    return [...notices]
  }

  /** Those that reach furthest come first. */
  with(height: number): readonly ListedFile[] {
    return this.files.filter(({ from, to }) => from <= height && height <= to).sort((a, b) => b.to - a.to)
  }

  /** @throws as `ArchiveFile.open` */
  async open(listed: ListedFile): Promise<ArchiveFile> {
    await using opening = new AsyncDisposableStack()
    const file = opening.use(await ArchiveFile.open(listed.path))
    file.requireToBe(this.#genesis, listed)
    opening.move()
    return file
  }

  /** The transaction with its proof, if this file has it. @throws as `ArchiveFile` */
  async find(listed: ListedFile, id: Hash, trust: BookTrust): Promise<ArchivedTransaction | null> {
    await using file = await this.open(listed)
    for (const page of await file.pagesWith(id)) {
      const found = transactionIn(await file.page(page, trust), id)
      if (found !== null) return found
    }
    return null
  }

  /** The verified blocks of one page, from this height on. A damaged file gives way to another one. @throws BatonError NOT_HERE; as `ArchiveFile` */
  async blocksFrom(height: Height, trust: BookTrust): Promise<readonly ArchivedBlock[]> {
    let failure: unknown = new BatonError('NOT_HERE', `the archive in ${this.path} has no file with block ${height}`, {
      why: 'the series of its files has a gap there, or does not reach so far',
      remedy: 'bring that file back from where the backup keeps it. `baton verify` of the folder names all gaps',
    })
    for (const listed of this.with(height)) {
      try {
        await using file = await this.open(listed)
        const blocks = await file.page(file.pageWith(height), trust)
        return blocks.filter(({ block }) => block.header.height >= height)
      } catch (error) {
        failure = error
      }
    }
    throw failure
  }
}

export function transactionIn(blocks: readonly ArchivedBlock[], id: Hash): ArchivedTransaction | null {
  for (const one of blocks) {
    const index = one.block.transactions.findIndex((bytes) => transactionId(sha256, bytes) === id)
    if (index === -1) continue
    const proven = { ...finish(proveBlock(sha256, { stateValue: () => null }, one)), evidence: one.evidence }
    return proveIn(proven, one.next, id, index)
  }
  return null
}

/** The heights from 1 on that none of the ranges has, up to the last one that one has. @param ranges by their first heights */
export function gapsIn(ranges: readonly Heights[]): readonly Heights[] {
  const gaps: Heights[] = []
  let next = 1
  for (const { from, to } of ranges) {
    if (from > next) gaps.push({ from: next as Height, to: (from - 1) as Height })
    next = Math.max(next, to + 1)
  }
  return gaps
}
