/** Reads small files of users: configurations, keys, certificates, tokens. */
import { closeSync, openSync, readSync } from 'node:fs'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import { Decoder } from './decoder.ts'
import { pemOfDer } from './der.ts'
import { whyNoText } from './why-no-text.ts'

const PIECE_BYTES = 64 * 1024

/**
 * A key or a certificate in DER is returned as PEM.
 * @throws Error when the file cannot be read, is too long, or is neither UTF-8 nor UTF-16 with a byte order mark
 */
export function readText(file: string): string {
  const bytes = bytesOf(file)
  return pemOfDer(bytes) ?? textOf(bytes)
}

/** A pipe or a device has no size, and may have no end. */
function bytesOf(file: string): Buffer {
  const descriptor = openSync(file, 'r')
  try {
    const piece = Buffer.allocUnsafe(PIECE_BYTES)
    const pieces: Buffer[] = []
    for (let bytes = 0; bytes <= READ_LIMITS.textFileBytes;) {
      const length = readSync(descriptor, piece)
      if (length === 0) return Buffer.concat(pieces)
      pieces.push(Buffer.from(piece.subarray(0, length)))
      bytes += length
    }
    throw new Error(`it has more than ${READ_LIMITS.textFileBytes} bytes`)
  } finally {
    closeSync(descriptor)
  }
}

/** @throws Error when the bytes are neither UTF-8 nor UTF-16 with a byte order mark */
export function textOf(bytes: Buffer): string {
  const { text, encoding } = decodeWhole(bytes)
  const why = whyNoText(text, encoding)
  if (why === null) return text
  throw new Error(`line ${why.line} ${why.what}; save the file as UTF-8`)
}

/** The caller finds wrong places with `whyNoText`. */
export function decodeWhole(bytes: Buffer): { readonly text: string; readonly encoding: string } {
  const decoder = new Decoder()
  const text = decoder.write(bytes) + decoder.end()
  return { text, encoding: decoder.encoding }
}
