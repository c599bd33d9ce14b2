/**
 * The progress of a submission: a header, then one JSON line per action whose outcome is known. A transaction of format 2 also has a line with its
 * last height and its actions before it is sent, so that it can be signed again. The file is only appended to. A line that a crash tears off is
 * submitted again, as the same transaction (CLI7).
 */
import { createHash, randomBytes } from 'node:crypto'
import { closeSync, existsSync, fsyncSync, openSync, readSync, rmSync, truncateSync, writeSync } from 'node:fs'
import { BatonError } from '@baton/shared/errors'
import type { PublicKey } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import { reasonOf } from '../../../config/file-error.ts'
import { type InputLine, nameOf } from '../../../input/input-line.ts'
import { DoneLines } from './done-lines.ts'
import { FlushedFile } from './flushed-file.ts'
import { fromRanges, type Sent, SentLines, toRanges } from './sent-lines.ts'

const FORMAT = 'baton-progress/1'

export interface Progress {
  /** Part of every nonce, so that each run of this submission creates the same transactions. */
  readonly run: string
  /** The version of the ledger rules at the first run. All runs use the format of transactions that follows from it, for the same reason. */
  readonly rules: number
  /** Lines that earlier runs have completed. */
  readonly doneBefore: number
  /** True when the outcome of the line is known. @throws BatonError BAD_REQUEST when the text of the line has changed since */
  isDone(line: InputLine): boolean
  /** The transaction of format 2 in which an earlier run has sent the line, unless all its outcomes are known. */
  sentIn(line: InputLine): Sent | null
  /** Resolves when it is on disk that these lines are about to be sent in this transaction. */
  sending(lines: readonly InputLine[], id: string, until: number): Promise<void>
  /** The transaction has not changed anything and never will. Its lines are sent in other ones. */
  dropped(id: string): void
  record(lines: readonly InputLine[], id: string): void
  /** @param what `line 7` */
  hasChanged(what: string): BatonError
  close(): Promise<void>
}

/** A submission that cannot be resumed. */
export function withoutProgress(rules: number): Progress {
  return {
    run: newRun(),
    rules,
    doneBefore: 0,
    isDone: () => false,
    sentIn: () => null,
    sending: async () => undefined,
    dropped: () => undefined,
    record: () => undefined,
    hasChanged: (what) => hasChanged(what, 'this run'),
    close: async () => undefined,
  }
}

/** What a new file begins with. */
export interface Beginning {
  /** The version of the ledger rules that is in force. */
  readonly rules: number
  /** The key that signs; null: the input is signed already. */
  readonly signer: PublicKey | null
}

/** What the file says. */
interface Known {
  readonly run: string
  readonly rules: number
  readonly done: DoneLines
  readonly sent: SentLines
}

/**
 * Opens or creates a progress file. Its header is on disk before anything is submitted.
 * @throws BatonError CONFIG_INVALID when the file is not a progress file, BAD_REQUEST when it is that of another key, STORAGE_FAILED
 */
export function openProgress(file: string, restart: boolean, { rules, signer }: Beginning): Progress {
  try {
    if (restart) rmSync(file, { force: true })
    if (isOfOther(file, signer)) {
      throw new BatonError('BAD_REQUEST', `${file} is the progress of a submission with another key`, {
        remedy: 'name another file with --resume',
      })
    }
    const known = existsSync(file) ? readProgress(file) : null
    const descriptor = openSync(file, 'a', 0o644)
    if (known !== null) return progress(file, descriptor, known)
    const run = newRun()
    writeSync(descriptor, `${JSON.stringify({ format: FORMAT, run, rules, signer })}\n`)
    fsyncSync(descriptor)
    return progress(file, descriptor, { run, rules, done: new DoneLines(), sent: new SentLines() })
  } catch (error) {
    if (error instanceof BatonError) throw error
    throw new BatonError('STORAGE_FAILED', `the progress file ${file} cannot be written: ${reasonOf(error)}`, {
      remedy: 'choose another place with --resume FILE',
      cause: error,
    })
  }
}

/** Two keys sign the same input in two submissions. Files of earlier versions do not name their key. */
export function isOfOther(file: string, signer: PublicKey | null): boolean {
  if (signer === null || !existsSync(file)) return false
  const [header = ''] = wholeLines(file)
  const known = (parse(header) as { signer?: unknown } | null)?.signer
  return typeof known === 'string' && known !== signer
}

function progress(file: string, descriptor: number, { run, rules, done, sent }: Known): Progress {
  const output = new FlushedFile(descriptor)
  const write = (entries: readonly object[]) =>
    output.write(entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''))
  return {
    run,
    rules,
    doneBefore: done.size,
    isDone(line) {
      const of = done.digestOf(line.order)
      if (of === null) return false
      if (of === digest(line.text)) return true
      throw hasChanged(nameOf(line), file)
    },
    sentIn: ({ order }) => sent.of(order),
    async sending(lines, id, until) {
      write([{ sent: id, until, lines: toRanges(lines.map(({ order }) => order)) }])
      await output.flushed()
    },
    dropped: (id) => write([{ dropped: id }]),
    hasChanged: (what) => hasChanged(what, file),
    record: (lines, id) => write(lines.map((line) => ({ line: line.order, of: digest(line.text), id }))),
    close: () => output.close(),
  }
}

function hasChanged(what: string, file: string): BatonError {
  return new BatonError('BAD_REQUEST', `${what} has changed since it was submitted, according to ${file}`, {
    remedy: 'restore the original file, or submit all lines as new transactions with --restart',
  })
}

/** Null when the header is incomplete. */
function readProgress(file: string): Known | null {
  let known: Known | null = null
  let end = 0
  for (const text of wholeLines(file)) {
    end += text.length + 1
    const entry = (parse(text) ?? {}) as Entry
    if (known !== null) readEntry(known, entry)
    else if (entry.format === FORMAT && typeof entry.run === 'string') {
      // Earlier versions of this program knew only format 1.
      const rules = isCount(entry.rules) ? entry.rules : 1
      known = { run: entry.run, rules, done: new DoneLines(), sent: new SentLines() }
    } else {
      throw new BatonError('CONFIG_INVALID', `${file} is not a progress file of baton submit`, {
        remedy: 'name another file with --resume',
      })
    }
  }
  // Without this, the next line would be appended to a line that a crash has cut off.
  truncateSync(file, end)
  return known
}

type Entry = Readonly<
  Partial<Record<'format' | 'run' | 'rules' | 'line' | 'of' | 'sent' | 'until' | 'lines' | 'dropped', unknown>>
>

function readEntry({ done, sent }: Known, entry: Entry): void {
  if (isCount(entry.line) && typeof entry.of === 'string' && DIGEST.test(entry.of)) {
    done.add(entry.line, entry.of)
    sent.done(entry.line)
  } else if (typeof entry.sent === 'string' && isCount(entry.until)) {
    sent.add(entry.sent, entry.until, fromRanges(entry.lines, LIMITS.transactionActions) ?? [])
  } else if (typeof entry.dropped === 'string') sent.dropped(entry.dropped)
}

const DIGEST = /^[0-9a-f]{16}$/
const PIECE_BYTES = 1024 * 1024

/** The lines that have an end. */
function* wholeLines(file: string): Generator<string> {
  const descriptor = openSync(file, 'r')
  try {
    const piece = Buffer.alloc(PIECE_BYTES)
    let rest = ''
    for (let length = readSync(descriptor, piece); length > 0; length = readSync(descriptor, piece)) {
      // Latin-1 keeps every byte, and the file of this command is ASCII.
      const lines = (rest + piece.toString('latin1', 0, length)).split('\n')
      rest = lines.pop()!
      yield* lines
    }
  } finally {
    closeSync(descriptor)
  }
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

function newRun(): string {
  return randomBytes(12).toString('base64url')
}

function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}
