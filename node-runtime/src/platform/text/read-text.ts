/** Reads small files of users: configurations, keys, certificates, tokens. */
import { readFileSync } from 'node:fs'
import { Decoder } from './decoder.ts'
import { whyNoText } from './why-no-text.ts'

/** @throws Error when the file cannot be read, or is neither UTF-8 nor UTF-16 with a byte order mark */
export function readText(file: string): string {
  return textOf(readFileSync(file))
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
