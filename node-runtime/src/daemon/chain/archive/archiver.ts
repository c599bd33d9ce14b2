/**
 * AR1: brings the blocks of a store into an archive folder, one file at a time. A file gets its name, and counts, only when it is synced and has passed
 * the check of `baton verify`. A file that another node has written counts after the same check and sync.
 */

import { open, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height, Jws } from '@baton/shared/base/ids'
import type { LongWork } from '@baton/shared/base/long-work'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import { dateOf } from '@baton/shared/core/chain/retention/block-age'
import type { Heights } from '@baton/shared/core/chain/retention/copies'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { changeNotice } from '@baton/shared/trust/change-notice'
import { type BookTrust, NoticeBook } from '@baton/shared/trust/notice-book'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { ArchiveFile } from './archive-file.ts'
import { ArchiveFolder, type ListedFile } from './archive-folder.ts'
import { damagedFile, fileName, isDamagedFile, isMissing, shortGenesis } from './format.ts'
import { type BlockSource, inSlices, writeArchiveFile } from './write-file.ts'

/** When a file ends. Nodes with the same bounds end their files at the same blocks. */
export interface FileBounds {
  /** Of its blocks, before compression. */
  readonly fileBytes: number
  /** A file has the blocks of at most one such period, counted from 1970 in UTC. */
  readonly everyMs: number
}

export interface ArchiverPorts extends FileBounds {
  readonly folder: string
  /** Names the file that is being written. No two writers of a folder share it. */
  readonly writer: string
  readonly genesis: Genesis
  readonly reader: Pick<ChainReader, 'block' | 'tip' | 'stateValue'>
  readonly blocks: BlockSource
  /** The changes of keys that the node knows. */
  readonly notices: () => readonly Jws[]
  /** Called after each page; may throw. */
  readonly goesOn: () => void
  /** A file in the folder does not count. */
  readonly passedOver: (why: string) => void
}

export interface Archived extends Heights {
  readonly path: string
  /** False: the folder had it. */
  readonly isWritten: boolean
}

/** How far the next file is measured. */
interface Measured {
  readonly from: Height
  readonly period: number
  next: Height
  bytes: number
}

export class Archiver {
  readonly #ports: ArchiverPorts
  readonly #genesis: Hash
  #measured: Measured | null = null
  /** Earlier files that did not pass, each with its time of change, so that a repaired one is read again. */
  readonly #damaged = new Set<string>()
  /** The first block of the last earlier file that has passed. */
  #earliest: { readonly height: Height; readonly parent: Hash } | null = null

  constructor(ports: ArchiverPorts) {
    this.#ports = ports
    this.#genesis = genesisHash(sha256, ports.genesis)
  }

  list(): Promise<ArchiveFolder> {
    return ArchiveFolder.list(this.#ports.folder, this.#genesis)
  }

  /** That of a file which this node would write now. */
  async trust(): Promise<BookTrust> {
    return (await archiveTrust(this.#ports.genesis, [], this.#notices())).trust
  }

  #notices(): Jws[] {
    const { notices, reader } = this.#ports
    return [...new Set([...notices(), ...[...storedChangeProofs(reader, 0)].map(changeNotice)])]
  }

  /**
   * The file with this block. Null while the store has too few blocks for it.
   * @param isLast the store gets no further block, so its last file may be short
   * @throws as `writeArchiveFile`
   */
  async archive(from: Height, isLast = false): Promise<Archived | null> {
    const { folder, reader, passedOver } = this.#ports
    // Only the next block certifies the result of a block.
    const last = (reader.tip() - 1) as Height
    const to = from > last ? null : ((await inSlices(this.#endOfFile(from))) ?? (isLast ? last : null))
    if (to === null) return null
    const listing = await this.list()
    const damaged: string[] = []
    for (const listed of listing.with(from).filter((one) => one.to <= last)) {
      try {
        await this.#check(listed)
        // A tool that has copied it, or a node that was killed, may have left it in the cache of this machine.
        for (const path of [listed.path, folder]) await sync(path)
        return { ...listed, from, isWritten: false }
      } catch (error) {
        // The backup tool may have taken it meanwhile.
        if (!isDamagedFile(error) && !isMissing(error)) throw error
        if (isDamagedFile(error)) passedOver(`${error.message}. This node writes its blocks anew`)
        damaged.push(listed.path)
      }
    }
    return this.#write(from, to, damaged)
  }

  /**
   * Verifies a file with the block before those that count, which the store may lack.
   * @param next the first block that counts
   * @returns the first block of that file; null if the folder has none that passes
   */
  async earlier(next: Height): Promise<Height | null> {
    const listing = await this.list()
    const height = (next - 1) as Height
    for (const listed of listing.with(height)) {
      let version = ''
      try {
        version = `${listed.path} ${(await stat(listed.path)).ctimeMs}`
        const hash = this.#damaged.has(version) ? undefined : await this.#parentOf(next, listing)
        if (hash === undefined) continue
        const parent = await this.#check(listed, { height, hash })
        for (const path of [listed.path, listing.path]) await sync(path)
        this.#earliest = { height: listed.from, parent }
        return listed.from
      } catch (error) {
        // The node does not need this file, so no fault of it holds up the archive.
        this.#ports.goesOn()
        if (isMissing(error)) continue
        if (isDamagedFile(error) && error.details.file === listed.path) this.#damaged.add(version)
        this.#ports.passedOver(
          isDamagedFile(error)
            ? `${error.message}. This node lacks its blocks, so restore it from another copy`
            : `${listed.path} cannot be verified, and does not count as a copy: ${reasonOf(error)}`,
        )
      }
    }
    return null
  }

  /** After a restart, only the files with this block tell. One of them is verified, so all must agree. */
  async #parentOf(height: Height, listing: ArchiveFolder): Promise<Hash | undefined> {
    const { genesis, reader, blocks } = this.#ports
    if (height >= firstBlock(reader)) return blocks.header((height - 1) as Height)?.block.hash
    if (height === this.#earliest?.height) return this.#earliest.parent
    const parents = new Set<Hash | undefined>()
    for (const listed of listing.with(height)) {
      await using file = await listing.open(listed)
      const page = await file.page(file.pageWith(height), (await archiveTrust(genesis, [], file.head.notices)).trust)
      parents.add(page.find(({ block }) => block.header.height === height)?.block.header.previous)
    }
    return parents.size === 1 ? [...parents][0] : undefined
  }

  *#endOfFile(from: Height): LongWork<Height | null> {
    const { reader, fileBytes, everyMs } = this.#ports
    const periodOf = (height: Height) => Math.floor((dateOf(sha256, reader, height) ?? 0) / everyMs)
    if (this.#measured?.from !== from) this.#measured = { from, period: periodOf(from), next: from, bytes: 0 }
    const measured = this.#measured
    for (; measured.next <= reader.tip(); measured.next++) {
      const { next, bytes, period } = measured
      if (next > from && (bytes >= fileBytes || periodOf(next) !== period)) return (next - 1) as Height
      measured.bytes += reader.block(next)?.bytes.length ?? 0
      yield
    }
    return null
  }

  async #write(from: Height, to: Height, damaged: readonly string[]): Promise<Archived | null> {
    const { folder, writer, genesis, blocks, goesOn } = this.#ports
    const partial = join(folder, `.${writer}-${shortGenesis(this.#genesis)}.partial`)
    const notices = this.#notices()
    try {
      await rm(partial, { force: true })
      const wanted = { network: genesis.network, genesis: this.#genesis, from, to, notices }
      const head = await writeArchiveFile(partial, blocks, wanted, goesOn)
      await this.#check({ path: partial, from, to: head.to })
      const path = join(folder, fileName(head))
      if (await exists(path)) {
        // Another node was faster. The next call checks its file.
        if (!damaged.includes(path)) return null
        // RT10: it may be a whole file of another chain, so none takes the place of an earlier one.
        await rename(path, `${path}.damaged${(await exists(`${path}.damaged`)) ? `-${Date.now()}` : ''}`)
      }
      await rename(partial, path)
      await sync(folder)
      return { path, from, to: head.to, isWritten: true }
    } finally {
      // On a full disk, this frees the room again.
      await rm(partial, { force: true }).catch(() => undefined)
    }
  }

  /**
   * With what the file itself has, as a reader of it will.
   * @param known a block of this node's chain that the file must have; by default its last one, as the store has it
   * @returns the parent of its first block
   */
  async #check(listed: ListedFile, known?: { readonly height: Height; readonly hash: Hash }): Promise<Hash> {
    const { genesis, blocks, goesOn } = this.#ports
    await using file = await ArchiveFile.open(listed.path)
    file.requireToBe(this.#genesis, listed)
    const height = known?.height ?? listed.to
    let found: Hash | undefined
    let parent: Hash | undefined
    await file.check((await archiveTrust(genesis, [], file.head.notices)).trust, (page) => {
      parent ??= page[0]!.block.header.previous
      found ??= page.find(({ block }) => block.header.height === height)?.block.hash
      goesOn()
    })
    if (found !== (known ?? blocks.header(height)?.block)?.hash) {
      throw damagedFile(listed.path, `its block ${height} is not the one of this node's chain`)
    }
    return parent!
  }
}

/** Genesis with the notices that verify. @param known those that hold, whatever the file says */
export async function archiveTrust(
  genesis: Genesis,
  known: readonly Jws[],
  ofFile: readonly Jws[],
): Promise<{ readonly trust: BookTrust; readonly notices: readonly Jws[] }> {
  const book = new NoticeBook(genesis)
  return { notices: await book.believe(known, ofFile, null), trust: book.trust }
}

function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    (error: unknown) => (isMissing(error) ? false : Promise.reject(error)),
  )
}

/** Windows, and some network file systems, cannot sync a folder, or a file that is open only for reading. */
async function sync(path: string): Promise<void> {
  try {
    await using opened = await open(path)
    await opened.sync()
  } catch (error) {
    if (!['EINVAL', 'ENOTSUP', 'EISDIR', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
}
