/** A workbook is a ZIP archive of XML parts. This unpacks them, within the limits. */
import { crc32 } from 'node:zlib'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { type Entry, fromBufferPromise, type ZipFile } from 'yauzl'
import { Decoder, encodingNamed } from '../../../platform/text/decoder.ts'
import { SAVE_AS } from '../file-kind.ts'

const PARTS_MAX = 10_000
export const TOO_LARGE = 'split it, or save the sheet as CSV in UTF-8, which may have any size'

export class Archive {
  readonly #zip: ZipFile
  /** By name in lower case. */
  readonly #entries: ReadonlyMap<string, Entry>

  private constructor(zip: ZipFile, entries: ReadonlyMap<string, Entry>) {
    this.#zip = zip
    this.#entries = entries
  }

  /** @throws BatonError BAD_REQUEST; Error when it is damaged */
  static async open(name: string, bytes: Buffer): Promise<Archive> {
    // yauzl ends an entry as soon as it is larger than the archive says.
    const zip = await fromBufferPromise(bytes, { lazyEntries: true, validateEntrySizes: true })
    if (zip.entryCount > PARTS_MAX) throw new Error(`it has more than ${PARTS_MAX} parts`)
    const entries = new Map<string, Entry>()
    let unpacked = 0
    for await (const entry of zip.eachEntry()) {
      if (entry.isEncrypted()) throw encrypted(name)
      if (entries.has(entry.fileName.toLowerCase())) throw new Error(`it has the part ${entry.fileName} twice`)
      entries.set(entry.fileName.toLowerCase(), entry)
      unpacked += entry.uncompressedSize
    }
    if (unpacked > LIMITS.workbookUnpackedBytes) {
      const why = `${name} has ${mebibytes(unpacked)} when it is unpacked, and a workbook may have ${mebibytes(LIMITS.workbookUnpackedBytes)}`
      throw new BatonError('BAD_REQUEST', why, { remedy: TOO_LARGE })
    }
    return new Archive(zip, entries)
  }

  has(part: string): boolean {
    return this.#entries.has(part.toLowerCase())
  }

  /** Yields pieces that end before a tag, so that no tag is cut. @throws Error when the part is missing or damaged */
  async *text(part: string): AsyncGenerator<string> {
    const entry = this.#entries.get(part.toLowerCase())
    if (entry === undefined) throw new Error(`its part ${part} is missing`)
    let decoder: Decoder | undefined
    let checksum = 0
    let rest = ''
    for await (const bytes of (await this.#zip.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
      checksum = crc32(bytes, checksum)
      decoder ??= new Decoder(encodingOf(bytes))
      const text = decoder.write(bytes)
      const end = text.lastIndexOf('<')
      if (end >= 0) yield rest + text.slice(0, end)
      rest = end >= 0 ? text.slice(end) : rest + text
      if (rest.length > LIMITS.inputLineCharacters) throw new Error(`its part ${part} has a text that is too long`)
    }
    if (checksum !== entry.crc32) throw new Error(`the checksum of its part ${part} is wrong`)
    yield rest + (decoder?.end() ?? '')
  }
}

/** As XML tells it. A byte order mark takes precedence. Some programs declare UTF-16, and write UTF-8. */
function encodingOf(start: Buffer): string {
  const text = start.toString('latin1', 0, 200)
  if (text.startsWith('<\0') || text.startsWith('\0<')) return text[0] === '<' ? 'utf-16le' : 'utf-16be'
  const declared = encodingNamed(/^<\?xml[^>]*\sencoding\s*=\s*["']([\w-]+)/.exec(text)?.[1] ?? 'utf-8')
  return declared === null || declared.startsWith('utf-16') ? 'utf-8' : declared
}

export function encrypted(name: string): BatonError {
  return new BatonError('BAD_REQUEST', `${name} is encrypted`, {
    remedy: 'open it, and save a copy without a password',
  })
}

export function otherFormat(name: string, what: string): BatonError {
  return new BatonError('BAD_REQUEST', `${name} is ${what}, which Baton does not read`, { remedy: SAVE_AS })
}

export function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / 1024 / 1024)} MiB`
}
