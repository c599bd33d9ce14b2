/** AR2: reads one archive file. Nothing in it is trusted: each page is verified from genesis before a block of it is returned. */

import { createHash } from 'node:crypto'
import { constants } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { parseJson } from '@baton/shared/base/json-text'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import {
  type ArchivedBlock,
  checkArchivePage,
  decodeArchivePage,
} from '@baton/shared/core/chain/retention/archive-page'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { openHeader } from '../../../api/open-header.ts'
import { accepted } from '../snapshots/accepted.ts'
import { LARGE_PAGE_BYTES } from '../snapshots/large-pages.ts'
import {
  CHECKSUM_BYTES,
  damagedFile,
  ENTRY_BYTES,
  entryOf,
  FILE_START,
  FIRST_LINE,
  HEAD_BYTES_MAX,
  type Head,
  headSchema,
  IdIndex,
  LENGTH_BYTES,
  PAGES_MAX,
} from './format.ts'

const inflate = promisify(gunzip)
const CHUNK_BYTES = 1024 * 1024

/** Its methods throw `damagedFile`, and errors of the file system. */
export class ArchiveFile implements AsyncDisposable {
  readonly path: string
  readonly head: Head
  readonly bytes: number
  readonly #file: FileHandle
  /** Where each page begins, and then the index. */
  readonly #starts: readonly number[]

  private constructor(path: string, file: FileHandle, bytes: number, head: Head, starts: readonly number[]) {
    this.path = path
    this.head = head
    this.bytes = bytes
    this.#file = file
    this.#starts = starts
  }

  /** @throws also BatonError BAD_REQUEST for a later version of the format */
  static async open(path: string): Promise<ArchiveFile> {
    // A pipe under such a name would never open.
    const file = await open(path, constants.O_RDONLY | (constants.O_NONBLOCK ?? 0))
    try {
      const { size } = await file.stat()
      const end = size - LENGTH_BYTES - CHECKSUM_BYTES
      if (end < FIRST_LINE.length) throw damagedFile(path, 'it is cut off')
      checkVersion(path, (await readAt(file, 0, FIRST_LINE.length)).toString('latin1'))
      const headStart = end - (await readAt(file, end, LENGTH_BYTES)).readUInt32BE()
      if (headStart < FIRST_LINE.length || end - headStart > HEAD_BYTES_MAX) throw damagedFile(path, 'it is cut off')
      const packed = await readAt(file, headStart, end - headStart)
      const head = await orDamaged(path, 'its head', async () => {
        const text = (await inflate(packed, { maxOutputLength: HEAD_BYTES_MAX })).toString()
        return accepted(parseJson(headSchema, text, 'STORAGE_DAMAGED', 'the head'))
      })
      const starts = [FIRST_LINE.length]
      for (const [, bytes] of head.pages) starts.push(starts.at(-1)! + bytes)
      const heights = [...head.pages.map(([from]) => from), head.to + 1]
      const isInOrder = heights[0] === head.from && heights.every((height, at) => height > (heights[at - 1] ?? 0))
      const areSmall = head.pages.every(([, bytes]) => bytes <= LARGE_PAGE_BYTES)
      if (!isInOrder || !areSmall || starts.at(-1)! + head.transactions * ENTRY_BYTES !== headStart) {
        throw damagedFile(path, 'its head does not describe it')
      }
      return new ArchiveFile(path, file, size, head, starts)
    } catch (error) {
      await file.close()
      throw error
    }
  }

  /** The number of the page with this block of the file. */
  pageWith(height: number): number {
    return this.head.pages.findLastIndex(([from]) => from <= height)
  }

  /** The pages that the index names for a transaction. They need not have it. */
  async pagesWith(id: Hash): Promise<readonly number[]> {
    const { transactions, pages } = this.head
    const entry = async (at: number) =>
      (await readAt(this.#file, this.#starts.at(-1)! + at * ENTRY_BYTES, ENTRY_BYTES)).readBigUInt64BE()
    const first = entryOf(id, 0)
    let [low, high] = [0, transactions]
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if ((await entry(middle)) < first) low = middle + 1
      else high = middle
    }
    const found = new Set<number>()
    for (let at = low; at < Math.min(transactions, low + PAGES_MAX); at++) {
      const page = Number((await entry(at)) - first)
      if (page < 0 || page >= pages.length) break
      found.add(page)
    }
    return [...found]
  }

  async page(number: number, trust: BookTrust): Promise<readonly ArchivedBlock[]> {
    const [from, bytes] = this.head.pages[number]!
    const end = this.head.pages[number + 1]?.[0] ?? this.head.to + 1
    const packed = await readAt(this.#file, this.#starts[number]!, bytes)
    return orDamaged(this.path, `the blocks ${from} to ${end - 1}`, async () => {
      const page = accepted(decodeArchivePage(await inflate(packed, { maxOutputLength: LARGE_PAGE_BYTES })))
      const blocks = accepted(checkArchivePage(sha256, page, await openHeader(trust, page.next), from))
      if (from + blocks.length !== end) throw new Error('the page has other heights')
      for (const { evidence, beginsTable } of blocks) if (beginsTable) await openHeader(trust, evidence)
      return blocks
    })
  }

  /** AR3: checks every byte. @param seen gets each page */
  async check(trust: BookTrust, seen: (blocks: readonly ArchivedBlock[]) => void): Promise<void> {
    const index = new IdIndex()
    let last: Hash | null = null
    for (const number of this.head.pages.keys()) {
      const blocks = await this.page(number, trust)
      const { previous, height } = blocks[0]!.block.header
      if (last !== null && previous !== last) throw damagedFile(this.path, `block ${height} follows another block`)
      last = blocks.at(-1)!.block.hash
      for (const bytes of blocks.flatMap(({ block }) => block.transactions))
        index.add(transactionId(sha256, bytes), number)
      seen(blocks)
    }
    const stored = await readAt(this.#file, this.#starts.at(-1)!, this.head.transactions * ENTRY_BYTES)
    if (!stored.equals(index.bytes())) throw damagedFile(this.path, 'its index has other transactions than its blocks')
    const [sum, end] = [createHash('sha256'), this.bytes - CHECKSUM_BYTES]
    for (let at = 0; at < end; at += CHUNK_BYTES)
      sum.update(await readAt(this.#file, at, Math.min(CHUNK_BYTES, end - at)))
    if (!sum.digest().equals(await readAt(this.#file, end, CHECKSUM_BYTES))) {
      throw damagedFile(this.path, 'its checksum differs')
    }
  }

  /** @throws `damagedFile` unless the file is what its name says */
  requireToBe(genesis: Hash, { from, to }: { readonly from: Height; readonly to: Height }): void {
    if (this.head.genesis !== genesis) throw damagedFile(this.path, 'it is of another network than its name says')
    if (this.head.from === from && this.head.to === to) return
    throw damagedFile(this.path, `it has the blocks ${this.head.from} to ${this.head.to}, not those of its name`)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#file.close()
  }
}

function checkVersion(path: string, start: string): void {
  if (start === FIRST_LINE) return
  if (!start.startsWith(FILE_START) || !/\d/.test(start[FILE_START.length]!)) {
    throw damagedFile(path, 'it does not begin like one')
  }
  throw new BatonError('BAD_REQUEST', `${path} has a later format, or its first line is damaged`, {
    remedy: 'read it with a newer version of Baton',
  })
}

async function orDamaged<Value>(path: string, what: string, read: () => Promise<Value>): Promise<Value> {
  try {
    return await read()
  } catch (error) {
    throw damagedFile(path, `${what}: ${messageOf(error)}`, error)
  }
}

/** Bytes beyond the end are zero, which no check accepts. */
async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length)
  for (let at = 0, read = -1; at < length && read !== 0; at += read) {
    read = (await file.read(bytes, at, length - at, position + at)).bytesRead
  }
  return bytes
}
