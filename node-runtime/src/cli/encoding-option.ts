import { InvalidArgumentError } from 'commander'
import { encodingNamed } from '../platform/text/decoder.ts'

export const ENCODING_OPTION = [
  '--encoding <name>',
  'encoding of the transactions, such as gbk or windows-1252 (default: UTF-8)',
] as const

/** Returns the standard name. */
export function encodingOption(text: string): string {
  const name = encodingNamed(text)
  if (name !== null) return name
  throw new InvalidArgumentError('It must be an encoding, such as utf-8, utf-16le, gbk or windows-1252.')
}
