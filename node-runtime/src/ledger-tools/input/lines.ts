import { createReadStream, open } from 'node:fs'
import { stat } from 'node:fs/promises'
import { Socket } from 'node:net'
import { addAbortSignal, type Readable } from 'node:stream'
import { promisify } from 'node:util'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { reasonOf } from '../../platform/files/file-error.ts'
import { Decoder } from '../../platform/text/decoder.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { doubted } from './doubt.ts'
import { KIND_BYTES, kindOf } from './file-kind.ts'
import { type InputLine, lineEnds } from './input-line.ts'
import { doubtsInJson } from './json-doubts.ts'
import { LineSplitter } from './split-lines.ts'
import { ListSplitter } from './split-list.ts'
import { hasHeader, isTable, readCsv, type Text } from './table/read-csv.ts'
import type { TableOptions } from './table/table.ts'
import { withPauses } from './with-pauses.ts'
import { whyWrongEncoding } from './wrong-encoding.ts'

export interface InputOptions extends TableOptions {
  /** Standard name; default UTF-8, or UTF-16 with a byte order mark. */
  readonly encoding?: string | undefined
  readonly sealFor?: readonly string[] | undefined
  /** Ends the reading. */
  readonly signal?: AbortSignal
}

/** How long the top of a table in a pipe is waited for. Then its header is chosen among the rows that have come. */
const HEAD_MS = 1_000

/**
 * Reads the actions of a file (`-`: standard input): one a line, without blank lines, the elements of a JSON list, or the rows of a table.
 * @throws BatonError CONFIG_UNREADABLE, BAD_REQUEST (a table without a mapping that fits, a file of another format)
 */
export async function* readLines(file: string, options: InputOptions = {}): AsyncGenerator<InputLine> {
  const isPipe = await isStream(file)
  const done = new AbortController()
  try {
    const bytes = bytesOf(file, AbortSignal.any([done.signal, options.signal ?? done.signal]))
    let start: Buffer = Buffer.alloc(0)
    while (start.length < KIND_BYTES) {
      const next = await bytes.next()
      if (next.done) break
      start = Buffer.concat([start, next.value])
    }
    const kind = kindOf(file === '-' ? 'standard input' : file, start)
    const all = joined(start, bytes)
    const pieces =
      kind === 'text'
        ? readText(file, all, isPipe, options)
        : (await import('./workbook/read-workbook.ts')).readWorkbook(file, kind, all, options)
    const { sealFor } = options
    for await (const lines of pieces) yield* sealFor === undefined ? lines : lines.map((line) => ({ ...line, sealFor }))
  } catch (error) {
    if (options.signal?.aborted !== true) throw error
  } finally {
    done.abort()
  }
}

/** True for input that can be read only once. */
export async function isStream(file: string): Promise<boolean> {
  return file === '-' || (await stat(file).catch(() => null))?.isFile() === false
}

async function* readText(
  file: string,
  bytes: AsyncIterable<Buffer>,
  isPipe: boolean,
  options: InputOptions,
): AsyncGenerator<readonly InputLine[]> {
  const { mapping, survey, accept = [] } = options
  const text = await textOf(bytes, isPipe, options)
  if (survey !== undefined) survey.encoding = text.encoding
  if (mapping && JSON_START.test(text.start)) {
    throw new BatonError('BAD_REQUEST', 'the input has actions in JSON, which need no mapping', {
      remedy: 'leave out --record and --mapping',
    })
  }
  if (mapping || (mapping === null && isTable(file, text))) return yield* readCsv(file, text, options)
  const { skips, trim, headerLine, sheet } = options
  if ([skips, trim, headerLine, sheet].some((option) => option !== undefined)) {
    throw new BatonError('BAD_REQUEST', 'the input is JSON, and not a table', {
      remedy: 'leave out --skip, --trim, --header-line and --sheet',
    })
  }
  const checked = (line: InputLine): InputLine => {
    const wrong = whyWrongEncoding(line.text, line.number, text.encoding)
    if (wrong !== null) return { ...line, wrong }
    // Only `submit` has a way to accept a doubt.
    for (const doubt of mapping === null ? doubtsInJson(line.text) : []) {
      if (!accept.includes(doubt.kind)) return doubted(line, doubt)
    }
    return line
  }
  const splitter = /^\s*\[\s*[{\]]/.test(text.start) ? new ListSplitter() : new LineSplitter()
  for await (const more of joined(text.start, text.rest ?? [])) yield splitter.write(more).map(checked)
  yield splitter.end().map((line) => checked({ ...line, isCut: jsonIn(line.text) === null }))
}

const JSON_START = /^\s*(?:\{|\[\s*[{\]])/

/** Decodes the bytes, and reads as far as it takes to tell a list from lines, or to find the header of a table. */
async function textOf(bytes: AsyncIterable<Buffer>, isPipe: boolean, options: InputOptions): Promise<Text> {
  const decoder = new Decoder(options.encoding)
  const pieces = isPipe ? withPauses(decoded(bytes, decoder), HEAD_MS) : decoded(bytes, decoder)
  let start = ''
  let lines = 0
  const due = performance.now() + HEAD_MS
  for (;;) {
    const { done, value } = await pieces.next()
    if (done) return { start, rest: null, encoding: decoder.encoding }
    start += value ?? ''
    const isOpen = /^\s*(?:\[\s*)?$/.test(start)
    if (!isOpen) lines += lineEnds(value ?? '')
    const isJson = !isOpen && (options.mapping === undefined || JSON_START.test(start))
    // Cells may have line ends, so more lines than rows are needed.
    const isEnough = lines > 10 * LIMITS.headerRows || start.length > LIMITS.headerCharacters
    const isLate = isPipe && (value === null || performance.now() > due)
    if (isJson || isEnough || (isLate && hasHeader(start, decoder.encoding, options))) {
      return { start, rest: withoutPauses(pieces), encoding: decoder.encoding }
    }
  }
}

async function* withoutPauses(pieces: AsyncIterable<string | null>): AsyncGenerator<string> {
  for await (const piece of pieces) if (piece !== null) yield piece
}

/** The read of a file stream cannot be ended while a named pipe is silent. That of a socket can. */
async function opened(file: string): Promise<Readable> {
  if (file === '-') return process.stdin
  if (!(await stat(file)).isFIFO()) return createReadStream(file)
  return new Socket({ fd: await promisify(open)(file, 'r'), readable: true, writable: false })
}

async function* bytesOf(file: string, signal: AbortSignal): AsyncGenerator<Buffer, void> {
  try {
    yield* addAbortSignal(signal, await opened(file))
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `${file} cannot be read: ${reasonOf(error)}`, {
      remedy: 'name an existing file, or - for standard input',
      cause: error,
    })
  }
}

async function* decoded(bytes: AsyncIterable<Buffer>, decoder: Decoder): AsyncGenerator<string, void> {
  for await (const piece of bytes) yield decoder.write(piece)
  yield decoder.end()
}

async function* joined<Piece>(first: Piece, rest: AsyncIterable<Piece> | Iterable<Piece>): AsyncGenerator<Piece> {
  yield first
  yield* rest
}
