/** Decodes immutable bytes once, because every host of a world reads the same bytes. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Result } from '@baton/shared/base/result'
import { decodeBlock } from '@baton/shared/core/chain/codec/block'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import type { Block, CommitCertificate } from '@baton/shared/core/chain/types'
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import type { EntryContent } from '@baton/shared/formats/log/entry-content'
import type { LogEntry } from '@baton/shared/formats/log/types'

const blocks = new WeakMap<Uint8Array, Result<Block>>()
const certificates = new WeakMap<Uint8Array, CommitCertificate>()
const contents = new WeakMap<LogEntry, EntryContent>()
const undamaged = new WeakMap<Uint8Array, Uint8Array>()

/** A copy with one bit flipped. The invariants go on reading what was written, since its node notices the damage only when it starts. */
export function damaged(bytes: Uint8Array): Uint8Array {
  const copy = Uint8Array.from(bytes)
  copy[copy.length - 1] = (copy.at(-1) ?? 0) ^ 1
  undamaged.set(copy, asWritten(bytes))
  return copy
}

function asWritten(bytes: Uint8Array): Uint8Array {
  return undamaged.get(bytes) ?? bytes
}

function readBlock(bytes: Uint8Array): Result<Block> {
  const known = blocks.get(bytes)
  if (known !== undefined) return known
  const decoded = decodeBlock(sha256, bytes)
  blocks.set(bytes, decoded)
  return decoded
}

/** Throws if the bytes are not a block. */
export function blockOf(bytes: Uint8Array): Block {
  const read = readBlock(asWritten(bytes))
  if (!read.ok) throw new Error(`not a block: ${read.why}`)
  return read.value
}

/** Throws if the bytes are not a certificate. */
export function certificateIn(bytes: Uint8Array): CommitCertificate {
  const known = certificates.get(bytes)
  if (known !== undefined) return known
  const decoded = decodeCertificate(asWritten(bytes))
  if (!decoded.ok) throw new Error(`not a certificate: ${decoded.why}`)
  certificates.set(bytes, decoded.value)
  return decoded.value
}

/** Throws if the entry has no valid content. */
export function contentOf(entry: LogEntry): EntryContent {
  const known = contents.get(entry)
  if (known !== undefined) return known
  const decoded = decodeContent(entry.kind, asWritten(entry.body))
  if (!decoded.ok) throw new Error(`not an entry: ${decoded.why}`)
  contents.set(entry, decoded.value)
  return decoded.value
}
