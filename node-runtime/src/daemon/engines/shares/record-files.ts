/**
 * SH2: stores what this holder of a key share has agreed to sign, in one file for each chain. A file has two slots that
 * are written in turn, so a write that is torn by a power cut leaves the previous record intact.
 */
import { closeSync, existsSync, fdatasync, openSync, readFileSync, statSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import * as id from '@baton/shared/base/id-schemas'
import type { Recorded, SharePorts } from '@baton/shared/core/mastership/signer/shares/ports'
import { vouchedSchema } from '@baton/shared/wire/share-messages'
import * as z from 'zod'
import { replaceFile } from '../../../setup/identity/durable-file.ts'

const SLOT_BYTES = 4_096
const HASH_CHARACTERS = 64
const slotSchema = z.object({
  number: id.count,
  last: vouchedSchema.nullable(),
  lock: z.object({ height: id.count, block: id.hash, token: id.token }).nullable(),
  closed: vouchedSchema.shape.entry
    .pick({ height: true, round: true, step: true })
    .extend({ except: id.hash.nullable() })
    .optional(),
})

interface ChainRecord {
  recorded: Recorded
  /** The sequence number of the last write. It selects the slot, and tells which slot is newer. */
  number: number
  isDirty: boolean
  file: number | null
  readonly ageMs: number
}

export class RecordFiles implements Pick<SharePorts['disk'], 'read' | 'ageMs' | 'write' | 'synced'> {
  readonly #folder: string
  readonly #isOwnChain: (chain: string) => boolean
  readonly #fail: (error: unknown) => void
  readonly #chains = new Map<string, ChainRecord>()
  /** The files in which neither slot can be read. */
  readonly #damaged = new Set<string>()
  #writes: Promise<void> = Promise.resolve()
  /** How many writes are not on disk yet. After a failed write, it never returns to 0. */
  #unfinished = 0

  constructor(folder: string, isOwnChain: (chain: string) => boolean, fail: (error: unknown) => void) {
    this.#folder = folder
    this.#isOwnChain = isOwnChain
    this.#fail = fail
  }

  read(chain: string): Recorded | null {
    return this.#recordOf(chain)?.recorded ?? null
  }

  ageMs(chain: string): number {
    return this.#recordOf(chain)?.ageMs ?? 0
  }

  /** The damaged files. This holder signs nothing for their chains until an operator deletes them. */
  damaged(): readonly string[] {
    return [...this.#damaged].filter(existsSync)
  }

  write(chain: string, recorded: Recorded): void {
    const record = Object.assign(this.#recordOf(chain)!, { recorded, isDirty: true })
    const flush = () => this.#flush(chain, record).then(() => void this.#unfinished--)
    // Begin at once if possible, so that the disk works while the caller computes a signature.
    this.#writes = this.#unfinished++ === 0 ? flush() : this.#writes.then(flush)
    this.#writes.catch(this.#fail)
  }

  /** Calls `done` when all earlier writes are on disk. After a failed write, `done` is never called. */
  synced(done: () => void): void {
    this.#writes.then(() => done()).catch(this.#fail)
  }

  async close(): Promise<void> {
    const writes = this.#writes
    this.#unfinished++
    this.#writes = new Promise(() => {})
    await writes.catch(() => undefined)
    for (const { file } of this.#chains.values()) if (file !== null) closeSync(file)
  }

  #recordOf(chain: string): ChainRecord | null {
    const record = this.#chains.get(chain)
    if (record !== undefined) return record
    const path = this.#pathOf(chain)
    if (!existsSync(path) && !this.#isOwnChain(chain)) return null
    const slots = existsSync(path) ? slotsOf(readFileSync(path)) : []
    if (slots === null) {
      this.#damaged.add(path)
      return null
    }
    this.#damaged.delete(path)
    const ageMs = Math.max(0, Date.now() - (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Date.now()))
    const { number, ...recorded } = slots.sort((a, b) => b.number - a.number)[0] ?? {
      number: 0,
      last: null,
      lock: null,
    }
    const found = { recorded, number, isDirty: false, file: null, ageMs }
    this.#chains.set(chain, found)
    return found
  }

  async #flush(chain: string, record: ChainRecord): Promise<void> {
    if (!record.isDirty) return
    const path = this.#pathOf(chain)
    if (record.file === null && !existsSync(path)) replaceFile(path, ' '.repeat(2 * SLOT_BYTES), true)
    record.file ??= openSync(path, 'r+')
    record.isDirty = false
    record.number += 1
    const text = JSON.stringify({ number: record.number, ...record.recorded })
    const slot = Buffer.alloc(SLOT_BYTES, ' ')
    if (HASH_CHARACTERS + Buffer.byteLength(text) > SLOT_BYTES) throw new Error(`${path}: the record is too large`)
    slot.write(sha256(Buffer.from(text)) + text)
    const bytesWritten = writeSync(record.file, slot, 0, SLOT_BYTES, (record.number % 2) * SLOT_BYTES)
    if (bytesWritten !== SLOT_BYTES)
      throw new Error(`${path}: only ${bytesWritten} of ${SLOT_BYTES} bytes were written`)
    await promisify(fdatasync)(record.file)
  }

  /** The file is named by a hash, because a chain id may contain any character. */
  #pathOf(chain: string): string {
    return join(this.#folder, `${sha256(Buffer.from(chain)).slice(0, 32)}.agreed`)
  }
}

/** The slots that can be read; null if the file is damaged. A torn first write leaves the first slot blank. */
function slotsOf(bytes: Buffer): z.output<typeof slotSchema>[] | null {
  const slots = [0, SLOT_BYTES].flatMap((at) => {
    const slot = bytes.toString('utf8', at, at + SLOT_BYTES).trimEnd()
    const text = slot.slice(HASH_CHARACTERS)
    return slot.startsWith(sha256(Buffer.from(text))) ? [slotSchema.parse(JSON.parse(text))] : []
  })
  return slots.length > 0 || bytes.toString('utf8', 0, SLOT_BYTES) === ' '.repeat(SLOT_BYTES) ? slots : null
}
