/**
 * The two redo files. Each holds one segment, as records that are appended one after the other:
 *
 *     salt (8 bytes) | length of the content (4) | CRC-32 of salt and content (4) | content
 *     content: bytes of the file that were synced before this record (4) | 0 and rows, or 1 and the salt of the next segment
 *
 * The salt names the state of the tables that the segment continues, and its last bit names the file. A new segment overwrites its file from the
 * start, so that a sync has no blocks to allocate. What is left behind it has an old salt, and does not count.
 */
import { randomBytes, randomInt } from 'node:crypto'
import {
  closeSync,
  constants,
  existsSync,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readFileSync,
  readSync,
  writeSync,
  writevSync,
} from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import { storageDamaged, storageError } from '../../platform/files/storage-error.ts'
import { syncFolder } from '../../platform/files/whole-output.ts'
import { REDO_FILES } from './schema.ts'

export type Salt = bigint
/** The content of each of `REDO_FILES`; null: it is missing. */
export type RedoFiles = readonly (Buffer | null)[]

const SALT_BYTES = 8
const HEAD_BYTES = SALT_BYTES + 8
const PREFIX_BYTES = 5
/** Salts rise by random steps: two copies of a folder do not get the same ones, and the later of two salts can be told. */
const SALT_STEP_MAX = 2 ** 16
/** Far more than the steps between two checkpoints. An unrelated salt is so near in one case of 2^28. */
const SALT_DISTANCE_MAX = 2n ** 36n
/** The files of a running node are read again if the node has overtaken the reader. Real damage stays. */
const READS_MAX = 10

/** @param before null: the first of a series */
export function saltAfter(before: Salt | null): Salt {
  if (before === null) return randomBytes(SALT_BYTES).readBigUInt64BE()
  return BigInt.asUintN(64, before + BigInt(randomInt(SALT_STEP_MAX) | 1))
}

export function saltBytes(salt: Salt): Buffer {
  const bytes = Buffer.alloc(SALT_BYTES)
  bytes.writeBigUInt64BE(salt)
  return bytes
}

/** The index in `REDO_FILES`. */
export function fileOf(salt: Salt): number {
  return Number(salt & 1n)
}

/** Whether the file continues later tables than those with this salt. */
export function isLaterThan(file: Buffer, salt: Salt): boolean {
  const first = recordAt(file, 0)
  return first !== null && follows(first.salt, salt)
}

function follows(later: Salt, salt: Salt): boolean {
  const distance = BigInt.asUintN(64, later - salt)
  return distance > 0n && distance < SALT_DISTANCE_MAX
}

/** Anybody can compute a checksum, and a record that no node has written can make its reader throw anything. @throws BatonError STORAGE_… */
export function usingRecords<Result>(folder: string, work: () => Result): Result {
  try {
    return work()
  } catch (cause) {
    const error = storageError(cause, folder, 'take the latest commits')
    if (error instanceof BatonError) throw error
    throw storageDamaged(folder, `a redo file has a malformed record: ${messageOf(cause)}`, {}, cause)
  }
}

export interface SegmentRecords {
  /** Of each record. With `isReleased`, the whole content. */
  readonly rows: readonly Buffer[]
  /** Null: the segment has not ended. */
  readonly next: Salt | null
  /** A record cannot be read, although it was synced. A crash can tear only what was not. */
  readonly hasGap: boolean
}

/** @param isReleased 0.3.0 has written the file. It had no segments, and synced each record before the next. */
export function recordsOf(file: Buffer, salt: Salt, isReleased = false): SegmentRecords {
  const rows: Buffer[] = []
  let end = 0
  for (let record = recordAt(file, end); record !== null; record = recordAt(file, end)) {
    if (record.salt !== salt) return { rows, next: null, hasGap: false }
    const read = isReleased ? record.content : contentOf(record.content, salt)
    if (typeof read === 'bigint') return { rows, next: read, hasGap: false }
    rows.push(read)
    end += HEAD_BYTES + record.content.length
  }
  const sought = saltBytes(salt)
  let unread = file.length
  for (let at = file.indexOf(sought, end + 1); at !== -1; at = file.indexOf(sought, at + 1)) {
    // The records of a node do not overlap. The checksums of others could take hours.
    const length = at + HEAD_BYTES > file.length ? 0 : file.readUInt32BE(at + SALT_BYTES)
    if (at + length <= file.length) unread -= length
    if (unread < -file.length) return { rows, next: null, hasGap: true }
    if (isReleased || (recordAt(file, at)?.content.readUInt32BE() ?? 0) > end) return { rows, next: null, hasGap: true }
  }
  return { rows, next: null, hasGap: false }
}

/** The rows of a record, or the salt of the next segment. That is a later one, so no segments form a circle. */
function contentOf(content: Buffer, salt: Salt): Buffer | Salt {
  if (content[PREFIX_BYTES - 1] === 0) return content.subarray(PREFIX_BYTES)
  const next = content.readBigUInt64BE(PREFIX_BYTES)
  if (!follows(next, salt)) throw new Error('the end of a segment names no later one')
  return next
}

function recordAt(file: Buffer, at: number): { readonly salt: Salt; readonly content: Buffer } | null {
  if (at + HEAD_BYTES > file.length) return null
  const end = at + HEAD_BYTES + file.readUInt32BE(at + SALT_BYTES)
  if (end > file.length || end === at + HEAD_BYTES) return null
  const content = file.subarray(at + HEAD_BYTES, end)
  const isWhole = crc32(content, crc32(file.subarray(at, at + SALT_BYTES))) === file.readUInt32BE(at + SALT_BYTES + 4)
  return isWhole ? { salt: file.readBigUInt64BE(at), content } : null
}

export function readRedoFiles(folder: string): RedoFiles {
  return REDO_FILES.map((name) => (existsSync(join(folder, name)) ? readFileSync(join(folder, name)) : null))
}

/** The same for a node that may run. They have all that was written before the call, unless the tables have it by now. */
export function steadyRedoFiles(folder: string): RedoFiles {
  for (let reads = 1; ; reads++) {
    const files = readRedoFiles(folder)
    const areSteady = () => files.every((file) => file === null || isSteady(file, files))
    if (reads === READS_MAX || usingRecords(folder, areSteady)) return files
  }
}

function isSteady(file: Buffer, files: RedoFiles): boolean {
  if (file.length < HEAD_BYTES || file.readBigUInt64BE() === 0n) return true
  const salt = file.readBigUInt64BE()
  const { rows, next, hasGap } = recordsOf(file, salt, files.includes(null))
  return !hasGap && rows.length > 0 && !files.some((other) => other !== null && isLaterThan(other, next ?? salt))
}

/** Makes the files that are missing. They are never empty, so an empty one was cut. @param isCleared also takes all records out of them */
export function prepareRedoFiles(folder: string, isCleared: boolean): void {
  for (const name of REDO_FILES) {
    const file = openSync(join(folder, name), constants.O_RDWR | constants.O_CREAT, 0o600)
    try {
      if (!isCleared && fstatSync(file).size > 0) continue
      writeSync(file, Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0)
      // LM7: the node may have stopped because this file took the last space.
      ftruncateSync(file, HEAD_BYTES)
      fdatasyncSync(file)
    } finally {
      closeSync(file)
    }
  }
  syncFolder(folder)
}

/** Reads one segment while it is written. */
export class RedoReader {
  readonly salt: Salt
  /** Null until the segment has ended. */
  next: Salt | null = null
  /** Bytes of the file that are read. */
  end = 0
  readonly #file: number
  #record = Buffer.alloc(HEAD_BYTES)

  /** @param files descriptors of `REDO_FILES` */
  constructor(files: readonly number[], salt: Salt) {
    this.salt = salt
    this.#file = files[fileOf(salt)]!
  }

  /** The rows of the records that have come since the last call. Each is valid until the next one is taken. */
  *newRows(): Iterable<Buffer> {
    while (this.next === null) {
      const content = this.#nextContent()
      if (content === null) return
      const read = contentOf(content, this.salt)
      if (typeof read === 'bigint') this.next = read
      else yield read
      // Only now, so that no later call skips a record that was refused.
      this.end += HEAD_BYTES + content.length
    }
  }

  #nextContent(): Buffer | null {
    if (readSync(this.#file, this.#record, 0, HEAD_BYTES, this.end) < HEAD_BYTES) return null
    if (this.#record.readBigUInt64BE() !== this.salt) return null
    const length = HEAD_BYTES + this.#record.readUInt32BE(SALT_BYTES)
    if (length > this.#record.length) {
      if (this.end + length > fstatSync(this.#file).size) return null
      this.#record = Buffer.allocUnsafe(2 * length)
    }
    const record = recordAt(this.#record.subarray(0, readSync(this.#file, this.#record, 0, length, this.end)), 0)
    return record?.salt === this.salt ? record.content : null
  }
}

/** Writes one segment. It overwrites the one before the last, so the tables must have that on stable storage. */
export class RedoWriter {
  readonly salt: Salt
  readonly #file: number
  readonly #head = Buffer.alloc(HEAD_BYTES + PREFIX_BYTES)
  /** Bytes of the file that are written, and that a sync has put on stable storage. */
  written = 0
  synced = 0

  /** @param files as for `RedoReader` */
  constructor(files: readonly number[], salt: Salt) {
    this.salt = salt
    this.#file = files[fileOf(salt)]!
    this.#head.writeBigUInt64BE(salt)
  }

  append(rows: Uint8Array): void {
    this.#write(0, rows)
  }

  /** Returns the salt of the next segment. */
  end(): Salt {
    const next = saltAfter(this.salt)
    this.#write(1, saltBytes(next))
    return next
  }

  #write(kind: 0 | 1, rest: Uint8Array): void {
    const head = this.#head
    head.writeUInt32BE(PREFIX_BYTES + rest.length, SALT_BYTES)
    head.writeUInt32BE(this.synced, HEAD_BYTES)
    head[head.length - 1] = kind
    const sum = crc32(rest, crc32(head.subarray(HEAD_BYTES), crc32(head.subarray(0, SALT_BYTES))))
    head.writeUInt32BE(sum, SALT_BYTES + 4)
    // On a disk that is getting full, a call writes a part and succeeds. The next call fails.
    for (let done = 0; done < head.length + rest.length;) {
      const left = [head.subarray(done), rest.subarray(Math.max(0, done - head.length))]
      done += writevSync(this.#file, left, this.written + done)
    }
    this.written += head.length + rest.length
  }
}
