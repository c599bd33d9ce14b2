/**
 * The progress of a submission. Each transaction is on disk before it is sent, and its lines get no other transaction until its outcome is known. The file
 * is only appended to, so a crash loses at most outcomes, which the next run finds again (CLI7).
 */
import { openSync, truncateSync } from 'node:fs'
import { BatonError } from '@baton/shared/base/errors'
import type { ChainFacts } from '../../client/chain-facts.ts'
import { reasonOf } from '../../platform/files/file-error.ts'
import { Counts } from './counts.ts'
import { FlushedFile, wholeLines } from './flushed-file.ts'
import { asLine, type Entry, keepsReference, type List, readEntry, type Sent } from './progress-entries.ts'

/** What sending needs of it. */
export interface Journal {
  /** Resolves when the entry is on disk. */
  sending(sent: Sent): Promise<void>
  done(id: string, lines: readonly string[], height?: number, at?: number): void
  dropped(id: string): void
}

/** For input that cannot be resumed. */
export const NO_JOURNAL: Journal = { sending: async () => undefined, done: () => undefined, dropped: () => undefined }

type Doubted = Entry & { readonly lines: readonly string[] }

export class Progress implements Journal {
  readonly file: string
  readonly run: string
  /** The digests of the lines that were executed. */
  readonly executed = new Counts()
  isSealed = false
  /** Null if it is unknown, as after a crash. */
  lastList: List | null = null
  readonly #open = new Map<string, Sent>()
  readonly #paying: string[] = []
  #isComplete = false
  #reading: string | null = null
  /** The time of the newest continuation that is known. */
  #after = 0
  readonly #output: FlushedFile

  /** Reads a file that has its header. @throws BatonError STORAGE_DAMAGED, STORAGE_FAILED */
  constructor(file: string, run: string) {
    this.file = file
    this.run = run
    let [number, end] = [0, 0]
    try {
      for (const text of wholeLines(file)) {
        number += 1
        end += text.length + 1
        if (number > 1) this.#apply(readEntry(text) ?? damaged(file, number))
      }
      // Without this, the next entry would be appended to one that a crash has cut off.
      truncateSync(file, end)
      this.#output = new FlushedFile(openSync(file, 'a', 0o600))
    } catch (error) {
      throw unwritable(file, error)
    }
  }

  /** Transactions whose outcome is unknown. */
  get open(): readonly Sent[] {
    return [...this.#open.values()]
  }

  /** How the table was read for the last payment. Null: unknown. */
  get reading(): string | null {
    return this.#reading
  }

  /** The ids of all transactions with payments, oldest first. */
  get paying(): readonly string[] {
    return this.#paying
  }

  /** Reads the file again. */
  *entries(): Generator<Entry> {
    for (const text of wholeLines(this.file)) {
      const entry = readEntry(text)
      if (entry !== null) yield entry
    }
  }

  /** The digests of the lines that were executed, or may have been. */
  taken(): Counts {
    const taken = this.executed.copy()
    for (const { lines } of this.#open.values()) for (const digest of lines) taken.add(digest)
    return taken
  }

  async sending(sent: Sent): Promise<void> {
    this.#append(sent)
    await this.flushed()
  }

  done(id: string, lines: readonly string[], height?: number, at?: number): void {
    this.#append({ done: id, lines, height, at, ...(this.#after > 0 && { after: this.#after }) })
  }

  /**
   * RC5: the entries that take back the transactions whose blocks these continuations may have given up. Each is then sent as it
   * was, or has a reference, so it executes at most once, whatever a node has said. Call it before anything is sent.
   */
  doubtedBy(continuations: NonNullable<ChainFacts['continuations']>): readonly Doubted[] {
    this.#after = Math.max(0, ...continuations.map(({ time }) => time))
    if (continuations.length === 0) return []
    const [open, doubted] = [new Map<string, Sent>(), new Map<string, Doubted>()]
    /** Lines that a transaction of another file or run has executed. */
    const skipped = new Counts()
    for (const entry of this.entries()) {
      if ('sent' in entry) {
        open.set(entry.sent, entry)
        doubted.delete(entry.sent)
      } else if ('dropped' in entry) {
        open.delete(entry.dropped)
        doubted.delete(entry.dropped)
        if (entry.dropped === '') for (const digest of entry.lines ?? []) skipped.take(digest)
      } else if ('done' in entry) {
        const { done: id, lines, height = 0, after = 0 } = entry
        const sent = open.get(id)
        open.delete(id)
        if (!continuations.some((one) => one.time > after && one.height < height)) continue
        if (id !== '') doubted.set(id, sent === undefined ? { dropped: id, lines } : { ...sent, again: true })
        else if (keepsReference(entry)) for (const digest of lines) skipped.add(digest)
      }
    }
    for (const digest of skipped.digests())
      doubted.set(digest, { dropped: '', lines: Array(skipped.of(digest)).fill(digest) })
    return [...doubted.values()]
  }

  takeBack(doubted: readonly Doubted[]): void {
    for (const entry of doubted) this.#append(entry)
  }

  dropped(id: string): void {
    this.#append({ dropped: id })
  }

  reads(reading: string): void {
    if (reading !== this.#reading) this.#append({ reading })
  }

  seals(): void {
    if (!this.isSealed) this.#append({ sealed: true })
  }

  ended(complete: boolean, list: List | null): void {
    if (list !== null && list.list !== this.lastList?.list) this.#append(list)
    if (complete !== this.#isComplete) this.#append({ complete })
  }

  flushed(): Promise<void> {
    return this.#output.flushed().catch((error: unknown) => {
      throw unwritable(this.file, error)
    })
  }

  close(): Promise<void> {
    return this.#output.close()
  }

  #append(entry: Entry): void {
    try {
      this.#output.write(asLine(entry))
    } catch (error) {
      throw unwritable(this.file, error)
    }
    this.#apply(entry)
  }

  #apply(entry: Entry): void {
    this.#isComplete = 'complete' in entry && entry.complete
    if ('sent' in entry) {
      this.#open.set(entry.sent, entry)
      this.lastList = null
      if (entry.again) for (const digest of entry.lines) this.executed.take(digest)
      else if (entry.pays) this.#paying.push(entry.sent)
    } else if ('done' in entry) {
      this.#open.delete(entry.done)
      for (const digest of entry.lines) this.executed.add(digest)
    } else if ('dropped' in entry) {
      this.#open.delete(entry.dropped)
      for (const digest of entry.lines ?? []) this.executed.take(digest)
    } else if ('reading' in entry) this.#reading = entry.reading
    else if ('list' in entry) this.lastList = entry
    else if ('sealed' in entry) this.isSealed = true
  }
}

export function unwritable(file: string, error: unknown): BatonError {
  if (error instanceof BatonError) return error
  return new BatonError('STORAGE_FAILED', `the progress file ${file} cannot be written: ${reasonOf(error)}`, {
    remedy:
      'fix that and run the same command again; or move the file, if there is one, and name its new place with --resume FILE',
    cause: error,
  })
}

function damaged(file: string, line: number): never {
  throw new BatonError(
    'STORAGE_DAMAGED',
    `line ${line} of ${file} is damaged, so it is unknown which lines were executed`,
    {
      remedy: 'find the executed lines with `baton export`, and submit the others in a new file',
    },
  )
}
