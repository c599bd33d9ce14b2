/** AR2: the bytes of an archive file, as shared/formats/archive-format.md describes them. */

import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { Hash, Height } from '@baton/shared/base/ids'
import { listOf } from '@baton/shared/base/json-text'
import type { Heights } from '@baton/shared/core/chain/retention/copies'
import { changeNoticeSchema } from '@baton/shared/trust/change-notice'
import { continuationNoticeSchema } from '@baton/shared/trust/continuation-notice'
import * as z from 'zod'

/** Every version begins so. */
export const FILE_START = 'baton-archive/'
export const FIRST_LINE = `${FILE_START}1\n`
export const LENGTH_BYTES = 4
export const CHECKSUM_BYTES = 32
/** An entry of the index: the first six bytes of a transaction's id, and the number of its page. */
export const ENTRY_BYTES = 8
export const PAGES_MAX = 2 ** 16
export const HEAD_BYTES_MAX = 16 * 1024 * 1024
export const TRANSACTIONS_MAX = 2 ** 21

const GENESIS_DIGITS = 8
const HEIGHT_DIGITS = 12
const NAME = /^[a-z0-9-]+-([0-9a-f]{8})-(\d{12,15})-(\d{12,15})\.blocks$/

const height = z
  .int()
  .positive()
  .transform((count) => count as Height)

export const headSchema = z.object({
  network: z.string(),
  genesis: id.hash,
  from: height,
  to: height,
  transactions: z.int().min(0).max(TRANSACTIONS_MAX),
  /** Of each: its first height, and its bytes in the file. */
  pages: listOf(z.tuple([height, z.int().positive()]), { min: 1, max: PAGES_MAX }),
  /** The changes of keys and of members, and the continuations, that the writer knew. */
  notices: listOf(z.union([id.jws, changeNoticeSchema, continuationNoticeSchema])),
})
export type Head = z.infer<typeof headSchema>

/** Names sort by height, and differ between networks. */
export function fileName({ network, genesis, from, to }: Pick<Head, 'network' | 'genesis' | 'from' | 'to'>): string {
  const heights = [from, to].map((one) => String(one).padStart(HEIGHT_DIGITS, '0'))
  return `${[network, shortGenesis(genesis), ...heights].join('-')}.blocks`
}

/** Null for any other file. */
export function readFileName(name: string): (Heights & { readonly genesis: string }) | null {
  const [, genesis, from, to] = NAME.exec(name) ?? []
  const heights = { from: Number(from) as Height, to: Number(to) as Height }
  return genesis !== undefined && heights.from >= 1 && heights.from <= heights.to ? { genesis, ...heights } : null
}

export function shortGenesis(genesis: Hash): string {
  return genesis.slice(0, GENESIS_DIGITS)
}

export function entryOf(transaction: Hash, page: number): bigint {
  return (BigInt(`0x${transaction.slice(0, 12)}`) << 16n) | BigInt(page)
}

/** Collects the index of a file. */
export class IdIndex {
  #entries = new BigUint64Array(1_024)
  length = 0

  add(transaction: Hash, page: number): void {
    if (this.length === this.#entries.length) {
      const larger = new BigUint64Array(2 * this.length)
      larger.set(this.#entries)
      this.#entries = larger
    }
    this.#entries[this.length++] = entryOf(transaction, page)
  }

  /** Sorted, and big-endian. */
  bytes(): Buffer {
    const bytes = Buffer.alloc(this.length * ENTRY_BYTES)
    for (const [at, entry] of this.#entries.subarray(0, this.length).sort().entries()) {
      bytes.writeBigUInt64BE(entry, at * ENTRY_BYTES)
    }
    return bytes
  }
}

export function damagedFile(path: string, why: string, cause?: unknown): BatonError {
  return new BatonError('STORAGE_DAMAGED', `the archive file ${path} is damaged: ${why}`, {
    why: 'it does not have what the network has signed, or not all of it',
    remedy: 'restore the file from another copy, or from the archive of another node',
    details: { file: path },
    cause,
  })
}

export function isDamagedFile(error: unknown): error is BatonError {
  return error instanceof BatonError && error.code === 'STORAGE_DAMAGED' && 'file' in error.details
}

export function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT'
}
