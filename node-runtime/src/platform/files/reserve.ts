/**
 * LM7: a file that only takes space on the disk. When another program has filled the disk, a write that fails gets a piece of that space and is made
 * again. The pieces are small, so that the other program gets little of it. Any thread may take one.
 */
import { randomBytes } from 'node:crypto'
import { statfsSync, statSync, truncateSync } from 'node:fs'
import { appendFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDiskFull } from './storage-error.ts'

export const RESERVE_FILE = 'node.reserve'
const PIECE_BYTES = 2 ** 20

/** @param write must leave nothing behind that a second call would not replace. A failed fsync must not count as a full disk in it */
export function withReserve<Result>(folder: string, write: () => Result): Result {
  for (let bytes = PIECE_BYTES; ; bytes *= 2) {
    try {
      return write()
    } catch (error) {
      if (!isDiskFull(error, folder) || !takeFromReserve(folder, bytes)) throw error
    }
  }
}

/** For the small files that a start writes. */
export function freeOnePiece(folder: string): void {
  if (statSync(join(folder, RESERVE_FILE), { throwIfNoEntry: false }) === undefined) return
  const { bavail, bsize } = statfsSync(folder)
  if (bavail * bsize < PIECE_BYTES / 2) takeFromReserve(folder, PIECE_BYTES)
}

/** False when there is nothing left. */
function takeFromReserve(folder: string, bytes: number): boolean {
  const file = join(folder, RESERVE_FILE)
  try {
    const { size } = statSync(file)
    truncateSync(file, Math.max(0, size - bytes))
    return size > 0
  } catch {
    return false
  }
}

/** @throws errors of the file system */
export async function addToReserve(folder: string, bytes: number): Promise<void> {
  // A file system that compresses would keep no space for zeros.
  const piece = randomBytes(Math.min(bytes, PIECE_BYTES))
  for (let left = bytes; left > 0; left -= piece.length) {
    await appendFile(join(folder, RESERVE_FILE), piece.subarray(0, left), { mode: 0o600 })
  }
}
