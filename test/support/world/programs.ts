/**
 * Programs that keep their write-ahead log in their cluster (WL1). They start on any host, also beside one that runs. Some break the contract and go on
 * after a refusal or after the mastership, so that the core alone must fence them.
 */

import { concatBytes } from '@baton/shared/base/crypto/bytes'
import type { ClusterId } from '@baton/shared/base/ids'
import type { NodeSend } from '@baton/shared/core/node/io'
import { readSeries } from '@baton/shared/core/node/log/records/series'
import type { AppendPart } from '@baton/shared/core/node/log/records/types'
import { isLeading } from '@baton/shared/core/node/state'
import type { Host } from './host.ts'
import type { RecordsHeld, Session } from './invariants/records.ts'
import type { Random } from './random.ts'
import type { World } from './world.ts'

export interface Writing {
  /** Average time between two writes of a program. */
  readonly everyMs: number
  /** The share of the writes that are checkpoints. */
  readonly checkpoints: number
}

/** A host that does not need a program starts one this often, on average. */
const SURPLUS_EVERY_MS = 3_000
const RESTART_MS = 100
/** A quiet program writes nothing for up to this long after its read, so that a read may be the newest entry at a fault. */
const QUIET = { share: 0.3, msMax: 8_000 } as const
/** The longest pause between two pieces of a checkpoint, so that faults and other programs come between them. */
const PIECE_MS = 300
const UNANSWERED_MAX = 4

interface Program {
  readonly host: Host
  readonly life: number
  readonly writer: string
  /** Null until its read is answered. */
  session: Session | null
  isEnded: boolean
  /** Nothing may come between the pieces of a checkpoint. */
  isInPieces: boolean
}

export class Programs {
  writing: Writing
  /** When the newest answered read of each cluster was sent. */
  readonly readAt = new Map<ClusterId, number>()
  /** No further program starts beside one that works. */
  isCalm = false
  readonly #world: World
  readonly #random: Random
  readonly #newest = new Map<Host, Program>()
  readonly #waiting = new Map<number, { readonly program: Program; readonly done: (held: RecordsHeld) => void }>()
  #requests = 0
  #records = 0

  constructor(world: World, random: Random, writing: Writing) {
    this.#world = world
    this.#random = random
    this.writing = writing
    world.programs = this
  }

  start(): void {
    for (const host of this.#world.hosts.values()) {
      if (!host.alive) continue
      const newest = this.#newest.get(host)
      const isNeeded = isLeading(host.state) && (newest === undefined || !runs(newest))
      if (isNeeded || (!this.isCalm && this.#random.chance(RESTART_MS / SURPLUS_EVERY_MS))) this.startOn(host)
    }
    this.#world.after(this.#random.between(0, 2 * RESTART_MS), () => this.start())
  }

  startOn(host: Host): void {
    const [writer, askedAt] = [`program-${this.#requests}`, this.#world.now]
    const program: Program = { host, life: host.life, writer, session: null, isEnded: false, isInPieces: false }
    this.#newest.set(host, program)
    const request = this.#ask(program, (held) => {
      const bytes = readLog(host, held)
      if (bytes === null) {
        program.isEnded = true
        return
      }
      const log = [...new Uint32Array(bytes.buffer)]
      program.session = this.#world.watch.records.read(host, held, askedAt, log)
      this.readAt.set(host.cluster, askedAt)
      const isQuiet = !this.isCalm && this.#random.chance(QUIET.share)
      host.after(isQuiet ? this.#random.between(0, QUIET.msMax) : 0, () => this.#work(program))
    })
    host.feed({ kind: 'readRecords', request, writer })
  }

  /** Call with everything that a machine sends. */
  take(host: Host, send: NodeSend): void {
    // The program of an ended mastership goes on until it is refused, and the next mastership gets a new one.
    if (send.kind === 'mastership') this.#newest.delete(host)
    if (send.kind !== 'recordsHeld' && send.kind !== 'recordsRefused') return
    const { program, done } = this.#waiting.get(send.request)!
    this.#waiting.delete(send.request)
    if (send.kind === 'recordsHeld') done(send)
    else if (program.session === null || program.isInPieces || this.#random.chance(0.5)) program.isEnded = true
  }

  #work(program: Program): void {
    if (!runs(program)) return
    const { writes, answered } = program.session!
    const { everyMs, checkpoints } = this.writing
    const mayWrite = !program.isInPieces && writes.length - answered < UNANSWERED_MAX
    if (mayWrite && this.#random.chance(checkpoints)) this.#checkpoint(program, this.#random.pick([0, 0, 1, 3]), [])
    else if (mayWrite) this.#write(program, 'append', [])
    program.host.after(this.#random.between(0, 2 * everyMs), () => this.#work(program))
  }

  #checkpoint(program: Program, pieces: number, before: readonly number[]): void {
    program.isInPieces = pieces > 0
    if (pieces === 0) this.#write(program, 'checkpoint', before)
    else {
      const goOn = () => this.#checkpoint(program, pieces - 1, [...before, ...records])
      const records = this.#send(program, 'piece', () => program.host.after(this.#random.between(0, PIECE_MS), goOn))
    }
  }

  #write(program: Program, part: AppendPart, before: readonly number[]): void {
    const session = program.session!
    const count = session.writes.length + 1
    const records = this.#send(program, part, (held) =>
      this.#world.watch.records.answered(program.host, held, session, count),
    )
    session.writes.push({ records: [...before, ...records], isCheckpoint: part === 'checkpoint' })
  }

  #send(program: Program, part: AppendPart, done: (held: RecordsHeld) => void): readonly number[] {
    const records = Array.from({ length: this.#random.pick([1, 1, 3]) }, () => ++this.#records)
    const bytes = new Uint8Array(Uint32Array.from(records).buffer)
    program.host.feed({ kind: 'appendRecords', request: this.#ask(program, done), writer: program.writer, part, bytes })
    return records
  }

  #ask(program: Program, done: (held: RecordsHeld) => void): number {
    this.#waiting.set(++this.#requests, { program, done })
    return this.#requests
  }
}

function runs({ host, life, isEnded }: Program): boolean {
  return host.life === life && !isEnded
}

/** The bytes of an answered read. Null where the daemon refuses: the mastership has ended, or compaction has removed the series. */
export function readLog({ state, store }: Host, { series, upTo }: RecordsHeld): Uint8Array | null {
  if (series <= state.guard.base.index || state.log.records.writer === null) return null
  const pieces: Uint8Array[] = []
  for (let from = series; from <= upTo;) {
    const read = readSeries(store, series, from, upTo)
    pieces.push(...read.pieces)
    from = read.next
  }
  return concatBytes(pieces)
}
