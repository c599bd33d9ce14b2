/** BK9: a backup as one stream, in the format of GNU tar. */

import { createReadStream, statSync } from 'node:fs'
import { join } from 'node:path'

const BLOCK = 512
/** Eleven octal digits hold no larger size. */
const OCTAL_END = 8 ** 11

/** @param names of at most 100 bytes each */
export async function* tarOf(folder: string, names: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const name of names) {
    const { size, mtimeMs } = statSync(join(folder, name))
    yield tarHeader(name, size, mtimeMs)
    yield* createReadStream(join(folder, name), { highWaterMark: 1024 * 1024 })
    yield Buffer.alloc((BLOCK - (size % BLOCK)) % BLOCK)
  }
  yield Buffer.alloc(2 * BLOCK)
}

export function tarHeader(name: string, size: number, timeMs: number): Buffer {
  const header = Buffer.alloc(BLOCK)
  const octal = (value: number, at: number, digits: number) => header.write(value.toString(8).padStart(digits, '0'), at)
  header.write(name, 0, 100)
  octal(0o600, 100, 7)
  for (const owner of [108, 116]) octal(0, owner, 7)
  if (size < OCTAL_END) octal(size, 124, 11)
  else header.fill(0x80, 124, 125).writeBigUInt64BE(BigInt(size), 128)
  octal(Math.floor(timeMs / 1_000), 136, 11)
  // The checksum counts its own field as spaces. The type of a plain file follows it.
  header.write('        0', 148)
  header.write('ustar  ', 257)
  const sum = header.reduce((all, byte) => all + byte, 0)
  octal(sum, 148, 7)
  return header
}
