/** The state of one height, as it was committed, while the node goes on executing blocks. A thread copies it, and reads the pages (LM4). */

import { statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { Worker } from 'node:worker_threads'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { compareKeys } from '@baton/shared/core/chain/state/key-order'
import { STATE_RANGES } from '@baton/shared/core/chain/state/state-pages'
import { scriptBeside } from '../../../platform/program/script-beside.ts'
import { threadHeap } from '../../../platform/program/thread-heap.ts'
import { VERSION } from '../../../platform/program/version.ts'
import { connectThreads } from '../../../platform/thread-calls.ts'
import type { CopySettings, KeyRange, Rows } from '../../store/state-copy.ts'
import type { CopyCalls, CopyThreadData } from './copy-thread.ts'
import { type Undo, undonePage } from './last-block.ts'

const THREAD_FILE = scriptBeside(import.meta, 'copy-thread')

export class StateView {
  /** 0 until `opened` has resolved. */
  height = 0 as Height
  /** LE55: with this, the view also serves the height before its own. */
  undo: Undo | null = null
  /** Never rejects. */
  readonly opened: Promise<void>
  /** Resolves when the thread has ended and the copy is deleted, with the error that has ended the view, if any. */
  readonly closed: Promise<Error | null>
  readonly openedFor: NodeId
  readonly #worker: Worker
  readonly #calls: CopyCalls
  readonly #idle = setTimeout(() => this.close(), LIMITS.stateIdleMs).unref()
  readonly #began = performance.now()
  /** The copy, and the database that stands for it while it is empty. */
  readonly #files: readonly string[]
  /** Of the calls that the thread has not answered. */
  readonly #waiting = new Set<(result: null) => void>()
  #isOpen = true
  #failure: Error | null = null

  constructor(openedFor: NodeId, settings: Omit<CopySettings, 'ranges'>) {
    this.openedFor = openedFor
    this.#files = [settings.file, settings.database]
    const workerData: CopyThreadData = { ...settings, ranges: STATE_RANGES, version: VERSION }
    this.#worker = new Worker(THREAD_FILE, { name: 'state-copy', workerData, resourceLimits: threadHeap() })
    this.#calls = connectThreads<CopyCalls>(this.#worker, {})
    this.#worker.on('error', (error: Error) => this.close(error))
    this.closed = new Promise((resolve) => this.#worker.once('exit', resolve)).then(async () => {
      this.close()
      // The next start deletes what is left.
      await rm(settings.file, { force: true }).catch(() => undefined)
      return this.#failure
    })
    this.opened = this.#answer(this.#calls.height()).then((height) => {
      this.height = height ?? this.height
    })
    void this.#answer(this.#calls.fill())
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get firstHeight(): Height {
    return (this.undo === null ? this.height : this.height - 1) as Height
  }

  /** Keeps the view open for another while, until a slow link could have carried all of it: no peer keeps a copy for good. */
  use(): void {
    const sizes = this.#files.map((file) => statSync(file, { throwIfNoEntry: false })?.size ?? 0)
    const megabytes = (sizes.find((size) => size > 0) ?? 0) / 1e6
    const lifeMs = LIMITS.stateViewMs + megabytes * LIMITS.stateMegabyteMs
    if (this.#isOpen && performance.now() - this.#began < lifeMs) this.#idle.refresh()
  }

  /** Null when the view has closed. */
  async page(page: keyof Undo, after: string, height: number = this.height): Promise<Uint8Array | null> {
    const read = (from: string | number) =>
      this.#answer<Rows<string | number>>(
        typeof from === 'string'
          ? this.#calls.entries(rangesAfter(from))
          : this.#calls.buckets(page === 'hashes' ? 'hash' : 'leaves', from),
      )
    const from = page === 'entries' ? after : Number(after)
    const rows = await (height < this.height && this.undo !== null
      ? undonePage(this.undo[page], from, read)
      : read(from))
    return rows === null ? null : encodeCanonical([rows])
  }

  close(failure: Error | null = null): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.#failure = failure
    clearTimeout(this.#idle)
    for (const answer of this.#waiting) answer(null)
    void this.#worker.terminate()
  }

  /** A call to a thread that has ended never returns. A call that fails ends the view. */
  #answer<Result>(call: Promise<Result>): Promise<Result | null> {
    const { promise, resolve } = Promise.withResolvers<Result | null>()
    if (!this.#isOpen) resolve(null)
    this.#waiting.add(resolve)
    call.then(resolve, (error: Error) => this.close(error))
    return promise.finally(() => this.#waiting.delete(resolve))
  }
}

function rangesAfter(after: string): readonly KeyRange[] {
  const left = STATE_RANGES.filter(([, end]) => compareKeys(after, end) < 0)
  return left.map(([start, end]) => [compareKeys(after, start) > 0 ? after : start, end])
}
