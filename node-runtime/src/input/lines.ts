import { createReadStream } from 'node:fs'
import { BatonError } from '@baton/shared/errors'
import { LIMITS } from '@baton/shared/limits'
import { reasonOf } from '../config/file-error.ts'
import { Decoder } from '../text/decoder.ts'
import type { InputLine, Splitter } from './input-line.ts'
import { LineSplitter } from './split-lines.ts'
import { ListSplitter } from './split-list.ts'
import { guessHeader } from './table/header.ts'
import type { Mapping } from './table/mapping.ts'
import { TableSplitter } from './table/split-table.ts'
import { withoutMapping } from './table/suggest-mapping.ts'
import type { Survey } from './table/survey.ts'
import { whyWrongEncoding } from './wrong-encoding.ts'

export interface InputOptions {
  /** How the rows of a table become actions. Null: the user gave no mapping, and a table is refused. Without it, everything is JSON. */
  readonly mapping?: Mapping | null
  /** Is told about the input. */
  readonly survey?: Survey
  /** Standard name; default UTF-8, or UTF-16 with a byte order mark. */
  readonly encoding?: string | undefined
  /** Ends the reading. */
  readonly signal?: AbortSignal
}

/**
 * Reads the actions of a file (`-`: standard input): one a line, without blank lines, the elements of a JSON list, or the rows of a table.
 * @throws BatonError CONFIG_UNREADABLE, BAD_REQUEST (a table without a mapping that fits)
 */
export async function* readLines(file: string, options: InputOptions = {}): AsyncGenerator<InputLine> {
  const decoder = new Decoder(options.encoding)
  for await (const lines of inPieces(file, decoder, options)) {
    for (const line of lines) yield withEncodingChecked(line, decoder.encoding)
  }
  if (options.survey !== undefined) options.survey.encoding = decoder.encoding
}

/** Counts the actions. Null for standard input, which can be read only once. @throws BatonError like `readLines` */
export async function countLines(file: string, options: InputOptions = {}): Promise<number | null> {
  if (file === '-') return null
  let count = 0
  for await (const lines of inPieces(file, new Decoder(options.encoding), options)) count += lines.length
  return count
}

async function* inPieces(
  file: string,
  decoder: Decoder,
  { signal, mapping, survey }: InputOptions,
): AsyncGenerator<readonly InputLine[]> {
  const input = file === '-' ? process.stdin : createReadStream(file)
  const stop = () => input.destroy()
  signal?.addEventListener('abort', stop)
  const splitter = mapping
    ? new TableSplitter(file, mapping, decoder, survey)
    : new EitherSplitter(mapping === null ? file : null)
  try {
    for await (const bytes of input as AsyncIterable<Buffer>) yield splitter.write(decoder.write(bytes))
    yield splitter.write(decoder.end())
    yield splitter.end()
  } catch (error) {
    if (error instanceof BatonError) throw error
    if (signal?.aborted !== true) throw unreadable(file, error)
  } finally {
    signal?.removeEventListener('abort', stop)
  }
}

/** Sees from the first characters whether the input is a list. */
class EitherSplitter implements Splitter {
  readonly #noTable: string | null
  #start = ''
  #splitter: Splitter | null = null

  /** @param noTable a file that is refused when it is a table */
  constructor(noTable: string | null) {
    this.#noTable = noTable
  }

  write(text: string): readonly InputLine[] {
    if (this.#splitter !== null) return this.#splitter.write(text)
    this.#start += text
    const unknown = /^\s*(?:\[\s*)?$/.test(this.#start) && this.#start.length <= LIMITS.inputLineCharacters
    const mayBeTable =
      this.#noTable !== null && !JSON_START.test(this.#start) && this.#start.length < LIMITS.headerCharacters
    return unknown || mayBeTable ? [] : this.#choose().write(this.#start)
  }

  end(): readonly InputLine[] {
    if (this.#splitter !== null) return this.#splitter.end()
    const splitter = this.#choose()
    return [...splitter.write(this.#start), ...splitter.end()]
  }

  #choose(): Splitter {
    const start = this.#start
    if (this.#noTable !== null && isTable(this.#noTable, start)) throw withoutMapping(this.#noTable, start)
    this.#splitter = /^\s*\[\s*[{\]]/.test(start) ? new ListSplitter() : new LineSplitter()
    return this.#splitter
  }
}

const JSON_START = /^\s*[{[]/
const JSON_LINE = /^\s*[{[]/m

function isTable(file: string, start: string): boolean {
  if (JSON_LINE.test(start) || start.trim() === '' || /\.(?:json|jsonl|ndjson)$/i.test(file)) return false
  return /\.(?:csv|tsv|tab|txt)$/i.test(file) || (guessHeader(start)?.columns.names.length ?? 0) > 1
}

function withEncodingChecked(line: InputLine, encoding: string): InputLine {
  const wrong = whyWrongEncoding(line.text, line.number, encoding)
  return wrong === null ? line : { ...line, wrong }
}

function unreadable(file: string, error: unknown): BatonError {
  return new BatonError('CONFIG_UNREADABLE', `${file} cannot be read: ${reasonOf(error)}`, {
    remedy: 'name an existing file, or - for standard input',
    cause: error,
  })
}
