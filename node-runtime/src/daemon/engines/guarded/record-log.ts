/** WL1: passes the reads and appends of an engine to the node's machine, in their order, and returns its answers as promises. */

import { randomUUID } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeInput, NodeSend } from '@baton/shared/core/node/io'
import { PIECE_BYTES, readSeries } from '@baton/shared/core/node/log/records/series'
import type { AppendPart, RecordsRefusal } from '@baton/shared/core/node/log/records/types'
import { Pending } from '../../../platform/pending.ts'
import type { Node } from '../../node.ts'

type Held = Extract<NodeSend, { kind: 'recordsHeld' }>
type Refusal = RecordsRefusal | 'not-held'

interface Append {
  readonly writer: string
  readonly bytes: Buffer
  readonly isCheckpoint: boolean
  readonly done: PromiseWithResolvers<number>
}

/** Longer than the replacement of a silent standby takes with any preset. */
const HELD_MS_MAX = 15_000

const REFUSALS: Readonly<Record<Refusal, ConstructorParameters<typeof BatonError>>> = {
  'not-master': ['NOT_MASTER', 'this node is not master', { remedy: 'end the program' }],
  lost: ['STALE', 'the cluster is recovering, so its log may lack records', { remedy: 'follow baton status' }],
  fenced: ['LOWER_TOKEN', 'this writer is not the last one that has read the log', { remedy: 'end the program' }],
  'not-held': ['NOT_HELD', 'the standbys have not stored the entry in time', { remedy: 'end the program' }],
  full: [
    'STORAGE_FULL',
    `the log would have more than ${LIMITS.recordLogBytes} bytes, so nothing was appended`,
    { remedy: 'write a checkpoint' },
  ],
}

function refusalOf(why: Refusal): BatonError {
  return new BatonError(...REFUSALS[why])
}

export class RecordLog {
  readonly #node: Pick<Node, 'enqueue' | 'state' | 'store'>
  readonly #answers = new Pending<Held | Refusal>()
  #requests = 0
  /** As in the machine. But a timeout also ends it here, so that no later append succeeds behind one that may be missing. */
  #writer: string | null = null
  readonly #queue: Append[] = []
  #isPumping = false

  constructor(node: Pick<Node, 'enqueue' | 'state' | 'store'>) {
    this.#node = node
  }

  onOutput(output: NodeSend): void {
    if (output.kind === 'recordsHeld') this.#answers.settle(output.request, output)
    if (output.kind === 'recordsRefused') this.#answers.settle(output.request, output.why)
    // The machine answers no request of an ended mastership.
    if (output.kind === 'mastership' && !output.master) this.close()
  }

  /** Refuses all open requests, and fences the writer. */
  close(): void {
    this.#writer = null
    this.#answers.settleAll('not-master')
  }

  /** False once the last program that has read was refused for good. */
  get hasWriter(): boolean {
    return this.#writer !== null
  }

  /** WL2: fences every earlier writer. @throws BatonError */
  async read(): Promise<{ readonly writer: string; readonly total: number; readonly pieces: AsyncIterable<Buffer> }> {
    const writer = randomUUID()
    this.#writer = writer
    const held = await this.#ask(writer, (request) => ({ kind: 'readRecords', request, writer }))
    return { writer, total: held.total, pieces: this.#pieces(held) }
  }

  /** Resolves with the size of the log, when the bytes are held. @throws BatonError */
  append(writer: string, bytes: Buffer, isCheckpoint: boolean): Promise<number> {
    const done = Promise.withResolvers<number>()
    this.#queue.push({ writer, bytes, isCheckpoint, done })
    if (!this.#isPumping) void this.#pump()
    return done.promise
  }

  /** Each turn of the event loop gets one piece, so that a long log delays no heartbeat. */
  async *#pieces({ series, upTo }: Held): AsyncIterable<Buffer> {
    for (let from = series; from <= upTo; await nextTurn()) {
      // A checkpoint or a copy has replaced the series while its reader was slow.
      if (from <= this.#node.state().guard.base.index || this.#node.state().log.records.writer === null)
        throw refusalOf('fenced')
      const { pieces, next } = readSeries(this.#node.store, series, from, upTo)
      yield Buffer.concat(pieces)
      from = next
    }
  }

  /** The appends of one turn of the event loop share an entry. Nothing passes a checkpoint. */
  async #pump(): Promise<void> {
    this.#isPumping = true
    await nextTurn()
    for (let first = this.#queue[0]; first !== undefined; first = this.#queue[0]) {
      const batch = this.#queue.splice(0, first.isCheckpoint ? 1 : this.#sharingAnEntry(first.writer))
      const bytes = batch.length === 1 ? first.bytes : Buffer.concat(batch.map((one) => one.bytes))
      const held = first.isCheckpoint
        ? this.#checkpoint(first.writer, bytes)
        : this.#write(first.writer, 'append', bytes)
      for (const { done } of batch) done.resolve(held)
      if (first.isCheckpoint) await held.catch(() => undefined)
    }
    this.#isPumping = false
  }

  #sharingAnEntry(writer: string): number {
    let bytes = 0
    const end = this.#queue.findIndex((one, at) => {
      bytes += one.bytes.length
      return at > 0 && (one.isCheckpoint || one.writer !== writer || bytes > PIECE_BYTES)
    })
    return end === -1 ? this.#queue.length : end
  }

  async #checkpoint(writer: string, bytes: Buffer): Promise<number> {
    let at = 0
    for (; at + PIECE_BYTES < bytes.length; at += PIECE_BYTES)
      await this.#write(writer, 'piece', bytes.subarray(at, at + PIECE_BYTES))
    return this.#write(writer, 'checkpoint', bytes.subarray(at))
  }

  async #write(writer: string, part: AppendPart, bytes: Buffer): Promise<number> {
    if (writer !== this.#writer) throw refusalOf('fenced')
    return (await this.#ask(writer, (request) => ({ kind: 'appendRecords', request, writer, part, bytes }))).total
  }

  async #ask(writer: string, input: (request: number) => NodeInput): Promise<Held> {
    const request = ++this.#requests
    const waiting = this.#answers.wait(request, null, { ms: HELD_MS_MAX, late: () => 'not-held' })
    this.#node.enqueue(input(request))
    const answer = await waiting
    if (typeof answer !== 'string') return answer
    if (answer !== 'full' && writer === this.#writer) this.#writer = null
    throw refusalOf(answer)
  }
}
