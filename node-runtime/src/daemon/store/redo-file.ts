/**
 * The file of the commits that the tables of a node do not have yet. Each commit is one record, which is synced before the next is written:
 *
 *     salt (8 bytes) | length of the content (4) | CRC-32 of salt and content (4) | content
 *
 * The salt names the state of the tables that the records continue. Records with a new salt overwrite the file from its start, so that a sync has no
 * blocks to allocate. What is left behind them has an old salt, and does not count.
 */
import { randomBytes, randomInt } from 'node:crypto'
import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync, writevSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { syncFolder } from '../../platform/files/whole-output.ts'
import { REDO_FILE } from './schema.ts'

const SALT_BYTES = 8
const HEAD_BYTES = SALT_BYTES + 8
/** Salts rise by random steps: two copies of a folder do not get the same ones, and the later of two salts can be told. */
const SALT_STEP_MAX = 2 ** 16
/** Far more than the steps between two checkpoints. An unrelated salt is so near in one case of 2^28. */
const SALT_DISTANCE_MAX = 2n ** 36n

export interface RedoRecords {
  readonly contents: readonly Uint8Array[]
  /** A record that cannot be read is followed by another one. A crash can tear only the last. */
  readonly hasGap: boolean
}

export function readRedoFile(folder: string): Buffer {
  const path = join(folder, REDO_FILE)
  return existsSync(path) ? readFileSync(path) : Buffer.alloc(0)
}

/** Replaces the file by one without records. It is not empty, so an empty one was cut. */
export function clearRedoFile(folder: string): void {
  writeFileSync(join(folder, REDO_FILE), Buffer.alloc(HEAD_BYTES), { mode: 0o600, flush: true })
}

/** @param before null: the first of a series */
export function saltAfter(before: Uint8Array | null): Uint8Array {
  const salt = randomBytes(SALT_BYTES)
  if (before !== null) salt.writeBigUInt64BE(BigInt.asUintN(64, numberOf(before) + BigInt(randomInt(1, SALT_STEP_MAX))))
  return salt
}

/** Whether the records continue later tables than those with this salt. */
export function isLaterThan(file: Buffer, salt: Uint8Array): boolean {
  const first = recordAt(file, 0)
  const distance = first === null ? 0n : BigInt.asUintN(64, numberOf(first.salt) - numberOf(salt))
  return distance > 0n && distance < SALT_DISTANCE_MAX
}

function numberOf(salt: Uint8Array): bigint {
  return Buffer.from(salt).readBigUInt64BE()
}

/** The records of `file` that continue the tables with this salt. */
export function recordsOf(file: Buffer, salt: Uint8Array): RedoRecords {
  const contents: Uint8Array[] = []
  let at = 0
  for (let record = recordAt(file, at); record !== null; record = recordAt(file, at)) {
    if (!record.salt.equals(salt)) return { contents, hasGap: false }
    contents.push(record.content)
    at += HEAD_BYTES + record.content.length
  }
  return { contents, hasGap: file.includes(Buffer.from(salt), at + 1) }
}

function recordAt(file: Buffer, at: number): { readonly salt: Buffer; readonly content: Uint8Array } | null {
  if (at + HEAD_BYTES > file.length) return null
  const end = at + HEAD_BYTES + file.readUInt32BE(at + SALT_BYTES)
  if (end > file.length) return null
  const salt = file.subarray(at, at + SALT_BYTES)
  const content = new Uint8Array(file.buffer, file.byteOffset + at + HEAD_BYTES, end - at - HEAD_BYTES)
  return sumOf(salt, content) === file.readUInt32BE(at + SALT_BYTES + 4) ? { salt, content } : null
}

function sumOf(salt: Uint8Array, content: Uint8Array): number {
  return crc32(content, crc32(salt))
}

export class RedoWriter {
  readonly #path: string
  readonly #file: number
  readonly #head = Buffer.alloc(HEAD_BYTES)
  #bytes = 0

  /** Keeps the records that the file has. */
  constructor(folder: string) {
    const path = join(folder, REDO_FILE)
    this.#path = path
    this.#file = openSync(path, 'r+')
    syncFolder(folder)
  }

  /** Of the records with the present salt. */
  get bytes(): number {
    return this.#bytes
  }

  /** Writes nothing. The old records are overwritten by the next `append`, so the tables must be on stable storage before that. */
  restart(salt: Uint8Array): void {
    this.#head.set(salt)
    this.#bytes = 0
  }

  append(content: Uint8Array): void {
    const head = this.#head
    head.writeUInt32BE(content.length, SALT_BYTES)
    head.writeUInt32BE(sumOf(head.subarray(0, SALT_BYTES), content), SALT_BYTES + 4)
    // On a disk that is getting full, a call writes a part and succeeds. The next call fails.
    for (let done = 0; done < HEAD_BYTES + content.length; ) {
      const rest = [head.subarray(done), content.subarray(Math.max(0, done - HEAD_BYTES))]
      done += writevSync(this.#file, rest, this.#bytes + done)
    }
    this.#bytes += HEAD_BYTES + content.length
  }

  close(): void {
    closeSync(this.#file)
  }

  remove(): void {
    rmSync(this.#path, { force: true })
  }
}
