/** AR2: a page of an archive. It has up to 64 blocks with their receipts, and proves them without any other page. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { decodeFields } from '../../../base/codec/decode-fields.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { Credential, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import { encodeHeader } from '../codec/block-header.ts'
import { certificateHash } from '../codec/certificate.ts'
import {
  type DecidedHeader,
  type OpenedHeader,
  readDecidedHeader,
  writeDecidedHeader,
} from '../proofs/decided-header.ts'
import { type CheckedPast, checkBefore, type PastBlock, readPastBlock } from '../state/history-pages.ts'
import type { CheckedBlock } from '../state/stored-block.ts'

export const PAGE_BLOCKS = 64

export interface ArchivePage {
  /** Only the first block, and each one that names another token table, has the credentials of that table. */
  readonly blocks: readonly (PastBlock & { readonly credentials: readonly Credential[] | null })[]
  /** Of the last block, as the next one has it. */
  readonly certificate: Uint8Array
  readonly next: DecidedHeader
}

export interface ArchivedBlock extends CheckedPast {
  /** Proves the block, and `next` its result. */
  readonly evidence: DecidedHeader
  readonly next: DecidedHeader
  /** The page has the credentials of `evidence` at this block. The caller verifies each such evidence. */
  readonly beginsTable: boolean
}

/** @param credentialsAt of the token table after the block of a height */
export function encodeArchivePage(
  blocks: readonly CheckedBlock[],
  { certificate, next }: Omit<ArchivePage, 'blocks'>,
  credentialsAt: (height: Height) => readonly Credential[],
): Uint8Array {
  const rows = blocks.map(({ block: { bytes, header }, parts, receipts }, at) => {
    const credentials = header.tokens === blocks[at - 1]?.block.header.tokens ? null : credentialsAt(header.height)
    return [bytes, hashToBytes(parts.state), receipts, credentials?.map((one) => [one.grant, one.certificate]) ?? null]
  })
  return encodeCanonical([rows, certificate, writeDecidedHeader(next)])
}

/** Decodes bytes from any source and never throws. */
export function decodeArchivePage(bytes: Uint8Array): Result<ArchivePage> {
  return decodeFields(bytes, (fields) => ({
    blocks: fields.list(PAGE_BLOCKS, (item) =>
      item.array((block) => ({
        ...readPastBlock(block),
        credentials: block.nullable(() => block.list(LIMITS.clusters, (one) => one.array((pair) => pair.credential()))),
      })),
    ),
    certificate: fields.bytes(LIMITS.blockBytes),
    next: fields.array(readDecidedHeader),
  }))
}

/** Never throws. @param next `page.next`, opened and with verified signatures */
export function checkArchivePage(
  hash: HashFunction,
  page: ArchivePage,
  { header }: OpenedHeader,
  from: Height,
): Result<readonly ArchivedBlock[]> {
  if (certificateHash(hash, page.certificate) !== header.lastCommit) {
    return failure('PEER_MALFORMED', 'the next block names another certificate')
  }
  const checked = checkBefore(hash, page.blocks, { header, lastCommit: page.certificate }, from)
  if (!checked.ok) return checked
  const evidences: DecidedHeader[] = []
  for (const [at, { block, certificate }] of checked.value.entries()) {
    const { credentials } = page.blocks[at]!
    if ((credentials === null) !== (block.header.tokens === checked.value[at - 1]?.block.header.tokens)) {
      return failure('PEER_MALFORMED', `block ${block.header.height} has not the credentials of its token table`)
    }
    evidences.push({
      header: encodeHeader(block.header),
      certificate,
      credentials: credentials ?? evidences[at - 1]!.credentials,
    })
  }
  return success(
    checked.value.map((one, at) => ({
      ...one,
      evidence: evidences[at]!,
      next: evidences[at + 1] ?? page.next,
      beginsTable: page.blocks[at]!.credentials !== null,
    })),
  )
}
