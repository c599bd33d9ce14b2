/** Finds, locks and begins the progress file of a submission. */

import { randomBytes } from 'node:crypto'
import { existsSync, realpathSync } from 'node:fs'
import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'
import type { ChainFacts } from '../../client/chain-facts.ts'
import { lockFile } from '../../platform/files/folder-lock.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import { wholeLines } from './flushed-file.ts'
import { Progress, unwritable } from './progress.ts'
import { asLine, EARLIER_FORMAT, type Entry, FORMAT, type Header, readEntry, readHeader } from './progress-entries.ts'

/** Who submits, and to which network. The same lines with another key or to another network are another submission. */
export interface Submitter extends Pick<ChainFacts, 'network' | 'genesis'> {
  /** Null: the input is signed already. */
  readonly signer: PublicKey | null
}

/** `FILE.progress`, unless that belongs to another submission. */
export function ownProgress(input: string, submitter: Submitter): string {
  const [key, network] = [submitter.signer?.slice(0, 8) ?? 'signed', submitter.genesis.slice(0, 8) ?? submitter.network]
  const files = [`${input}.progress`, `${input}.${key}.progress`, `${input}.${key}.${network}.progress`]
  const usable = files.filter((file) => otherIn(readHeader(file), submitter) === null)
  return usable.find((file) => existsSync(file)) ?? usable[0] ?? files[0]!
}

/** One process at a time has a progress file. The kernel ends the lock with the process, so no lock is ever stale. */
export class ProgressFile {
  readonly path: string
  readonly #submitter: Submitter
  readonly #lock: { release(): void }
  #progress: Progress | null = null

  /** @throws BatonError BAD_REQUEST when another process has the file, STORAGE_FAILED */
  constructor(file: string, submitter: Submitter) {
    this.#submitter = submitter
    try {
      this.path = existsSync(file) ? realpathSync(file) : resolve(file)
      this.#lock = lockFile(`${this.path}.lock`, (holder) => {
        const who = holder === null ? 'another process' : `process ${holder.pid} on ${holder.place?.host}`
        return new BatonError('BAD_REQUEST', `${who} is submitting with ${file}: nothing was sent`, {
          remedy: 'wait until it has ended, then run the same command again',
        })
      })
    } catch (error) {
      throw unwritable(file, error)
    }
  }

  /**
   * @param converted turns a file of the earlier format into entries
   * @throws BatonError CONFIG_INVALID when it is no progress file, BAD_REQUEST when it is that of another submission, STORAGE_*
   */
  async open(converted: (file: string, header: Header) => Promise<readonly Entry[]>): Promise<Progress> {
    const header = readHeader(this.path)
    const other = otherIn(header, this.#submitter)
    if (other !== null) {
      throw new BatonError('BAD_REQUEST', `${this.path} is the progress of a submission ${other}`, {
        remedy: 'name another file with --resume',
      })
    }
    if (header === null) return this.begin()
    if (header.format === EARLIER_FORMAT) return this.begin(header.run, await converted(this.path, header))
    this.#progress = new Progress(this.path, header.run)
    return this.#progress
  }

  /** Whether the file has the progress of this submitter. */
  get isBegun(): boolean {
    const header = readHeader(this.path)
    return header !== null && otherIn(header, this.#submitter) === null
  }

  /** Whether a run has sealed the records. It also answers for a file that is damaged, or another submitter's. */
  get isSealed(): boolean {
    if (existsSync(this.path))
      for (const text of wholeLines(this.path)) if ('sealed' in (readEntry(text) ?? {})) return true
    return false
  }

  /** Replaces the file in one step. */
  async begin(run = newRun(), entries: readonly Entry[] = []): Promise<Progress> {
    await this.#closeProgress()
    replaceFile(
      this.path,
      [{ format: FORMAT, run, ...this.#submitter } as const, ...entries].map(asLine).join(''),
      true,
    )
    this.#progress = new Progress(this.path, run)
    return this.#progress
  }

  async close(): Promise<void> {
    await this.#closeProgress()
    this.#lock.release()
  }

  async #closeProgress(): Promise<void> {
    const progress = this.#progress
    this.#progress = null
    await progress?.close()
  }
}

export function newRun(): string {
  return randomBytes(12).toString('base64url')
}

/** How the submission of the header differs; null: in nothing that the header names. */
function otherIn(header: Header | null, { signer, network, genesis }: Submitter): string | null {
  if (header === null) return null
  const differs = (stored: string | null | undefined, own: string | null) =>
    typeof stored === 'string' && own !== null && stored !== own
  if (differs(header.network, network) || differs(header.genesis, genesis)) return 'to another network'
  const wasUnsigned = header.format === FORMAT && header.signer === null && signer !== null
  return wasUnsigned || differs(header.signer, signer) ? 'with another key' : null
}
