/** Files in `test/released` that are large or not text are compressed with Brotli, and end with `.br`. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'

const PACKED = '.br'
/** Databases with their journals, archives, undo files, class files, and a `.gitignore`, which would hide the files beside it. */
const TO_PACK = /(\.db|\.sqlite)(-wal|-redo2?)?$|\.(blocks|undo|class|gitignore)$/
const PLAIN_BYTES_MAX = 8_192

/** A journal repeats whole pages, which only a compression window as large as the journal can use. */
export function writePacked(file: string, bytes: Uint8Array): void {
  const params = { [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS }
  writeFileSync(file + PACKED, brotliCompressSync(bytes, { params }))
}

export function readPacked(file: string): Buffer {
  return brotliDecompressSync(readFileSync(file + PACKED))
}

/** @param without matches the paths below `from` that are left out */
export function packFolder(from: string, to: string, without?: RegExp): void {
  for (const file of filesIn(from).filter((path) => !without?.test(path))) {
    const bytes = readFileSync(join(from, file))
    const write = TO_PACK.test(file) || bytes.length > PLAIN_BYTES_MAX ? writePacked : writeFileSync
    mkdirSync(dirname(join(to, file)), { recursive: true })
    write(join(to, file), bytes)
  }
}

export function unpackFolder(from: string, to: string): void {
  for (const file of filesIn(from)) {
    const isPacked = file.endsWith(PACKED)
    const name = isPacked ? file.slice(0, -PACKED.length) : file
    mkdirSync(dirname(join(to, name)), { recursive: true })
    // Baton refuses a key that others can read, and git does not store that mode.
    writeFileSync(join(to, name), (isPacked ? readPacked : readFileSync)(join(from, name)), { mode: 0o600 })
  }
}

export function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)))
    .sort()
}
