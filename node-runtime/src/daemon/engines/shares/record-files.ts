/**
 * SH2: stores what this holder of a key share has agreed to sign, in one file for each chain. A file has two slots that
 * are written in turn, so a write that is torn by a power cut leaves the previous record intact.
 */
import { existsSync, readFileSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import * as id from '@baton/shared/base/id-schemas'
import type { Recorded, SharePorts } from '@baton/shared/core/mastership/signer/shares/ports'
import { vouchedSchema } from '@baton/shared/wire/share-messages'
import { z } from 'zod'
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
  file: FileHandle | null
}

export class RecordFiles implements Pick<SharePorts['disk'], 'read' | 'write' | 'synced'> {
  readonly #folder: string
  readonly #isOwnChain: (chain: string) => boolean
  readonly #fail: (error: unknown) => void
  readonly #chains = new Map<string, ChainRecord>()
  #writes: Promise<void> = Promise.resolve()

  constructor(folder: string, isOwnChain: (chain: string) => boolean, fail: (error: unknown) => void) {
    this.#folder = folder
    this.#isOwnChain = isOwnChain
    this.#fail = fail
  }

  read(chain: string): Recorded | null {
    return this.#recordOf(chain)?.recorded ?? null
  }

  write(chain: string, recorded: Recorded): void {
    const record = Object.assign(this.#recordOf(chain)!, { recorded, isDirty: true })
    this.#writes = this.#writes.then(() => this.#flush(chain, record))
    this.#writes.catch(this.#fail)
  }

  /** Calls `done` when all earlier writes are on disk. After a failed write, `done` is never called. */
  synced(done: () => void): void {
    this.#writes.then(() => done()).catch(this.#fail)
  }

  async close(): Promise<void> {
    await this.#writes.catch(() => undefined)
    this.#writes = new Promise(() => {})
    for (const { file } of this.#chains.values()) await file?.close()
  }

  #recordOf(chain: string): ChainRecord | null {
    const record = this.#chains.get(chain)
    if (record !== undefined) return record
    const path = this.#pathOf(chain)
    if (!existsSync(path) && !this.#isOwnChain(chain)) return null
    const slots = existsSync(path) ? slotsOf(readFileSync(path)) : []
    const { number, ...recorded } = slots.sort((a, b) => b.number - a.number)[0] ?? {
      number: 0,
      last: null,
      lock: null,
    }
    const found = { recorded, number, isDirty: false, file: null }
    this.#chains.set(chain, found)
    return found
  }

  async #flush(chain: string, record: ChainRecord): Promise<void> {
    if (!record.isDirty) return
    const path = this.#pathOf(chain)
    if (record.file === null && !existsSync(path)) replaceFile(path, ' '.repeat(2 * SLOT_BYTES), true)
    record.file ??= await open(path, 'r+')
    record.isDirty = false
    record.number += 1
    const text = JSON.stringify({ number: record.number, ...record.recorded })
    const slot = Buffer.alloc(SLOT_BYTES, ' ')
    slot.write(sha256(Buffer.from(text)) + text)
    const { bytesWritten } = await record.file.write(slot, 0, SLOT_BYTES, (record.number % 2) * SLOT_BYTES)
    if (bytesWritten !== SLOT_BYTES)
      throw new Error(`${path}: only ${bytesWritten} of ${SLOT_BYTES} bytes were written`)
    await record.file.datasync()
  }

  /** The file is named by a hash, because a chain id may contain any character. */
  #pathOf(chain: string): string {
    return join(this.#folder, `${sha256(Buffer.from(chain)).slice(0, 32)}.agreed`)
  }
}

function slotsOf(bytes: Buffer): z.output<typeof slotSchema>[] {
  return [0, SLOT_BYTES].flatMap((at) => {
    const slot = bytes.toString('utf8', at, at + SLOT_BYTES).trimEnd()
    const text = slot.slice(HASH_CHARACTERS)
    return slot.startsWith(sha256(Buffer.from(text))) ? [slotSchema.parse(JSON.parse(text))] : []
  })
}
