/**
 * FL1: flow control of one peer link, from version 7 on. Large frames travel in pieces, and only a window of bytes is on its way, so that urgent frames
 * pass them. `Flow` has no timer and no socket: the node and the simulator both run it.
 *
 * A packet is one WebSocket message: a byte of flags, then a frame or a piece of one. A packet that asks for a receipt gets the packet `RECEIPT`,
 * in which a slow host also says how late it is.
 */

import { sameBytes } from '../base/codec/same-bytes.ts'
import { LIMITS } from '../base/limits.ts'
import { LANES, type Lane, type LinkWidth, type Traffic } from '../formats/peer-messages.ts'
import { FlowWindow, type WindowPolicy } from './flow-window.ts'

export interface FlowPorts {
  readonly now: () => number
  /** Progress is reported of frames that take longer than this, and at most this often. */
  readonly progressMs: number
  /** How long a packet may have waited for this process lately. */
  readonly lateMs: () => number
  readonly write: (packet: Uint8Array) => void
  readonly onFrame: (frame: Uint8Array) => void
  /** Pieces of a frame keep arriving. */
  readonly onArriving: (lane: Lane) => void
}

const FLAGS = { lane: 0b11, more: 0b100, wantsReceipt: 0b1000 } as const
const RECEIPT = 0b1_0000
/** Every piece of a frame but the last has at least `least` bytes, so a report of progress stands for that many. */
const PIECE_BYTES = { least: 2 * 1024, most: 16 * 1024 } as const
const PIECES_PER_WINDOW = 4
const USUAL: WindowPolicy = { leastBytes: 2 * PIECE_BYTES.least, late: { roundTrips: 1.5, ms: 20 } }
const YIELDING: WindowPolicy = { leastBytes: PIECE_BYTES.least, late: { roundTrips: 1.25, ms: 5 } }
/**
 * A receipt names lateness in units of `unitMs`. A window that allows for it may fill a queue of that length, in which heartbeats wait, and a peer may
 * lie. So the lateness of each host counts for at most `mostIntervals` times `progressMs`, which is the interval of heartbeats.
 */
const LATENESS = { unitMs: 4, mostIntervals: 4 } as const
/** A link is congested while a receipt has been awaited for this long. */
const CONGESTED_MS = 500

/** A frame of which no receipt has covered the end. */
interface Outgoing {
  readonly frame: Uint8Array
  readonly traffic: Traffic
  readonly since: number
  written: number
  /** The count of bytes sent on this link after its last piece. */
  end: number
}

interface OutgoingLane {
  readonly frames: Outgoing[]
  /** The first of `frames` that is not written completely. */
  next: number
  reportedAt: number
}

interface IncomingLane {
  pieces: Uint8Array[]
  bytes: number
  /** When the first piece came, or progress was last reported. */
  since: number
}

/** A packet whose receipt is still to come. */
interface Awaited {
  readonly end: number
  readonly inFlight: number
  readonly at: number
  readonly traffic: Traffic
}

export class Flow {
  readonly #ports: FlowPorts
  readonly #window = new FlowWindow(USUAL)
  readonly #outgoing: Readonly<Record<Exclude<Lane, 'urgent'>, OutgoingLane>> = {
    chain: { frames: [], next: 0, reportedAt: 0 },
    background: { frames: [], next: 0, reportedAt: 0 },
  }
  readonly #incoming: readonly IncomingLane[] = LANES.map(() => ({ pieces: [], bytes: 0, since: 0 }))
  readonly #awaited: Awaited[] = []
  /** Counts of bytes since the link opened. */
  #sent = 0
  #receipted = 0
  #waitingBytes = 0
  /** Of frames that yield: their window, the bytes sent of it, and the receipts that are still to come for these. */
  readonly #yielding = { window: new FlowWindow(YIELDING), bytes: 0, receipts: 0 }

  constructor(ports: FlowPorts) {
    this.#ports = ports
  }

  /** Bytes that wait for the window. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  /** Bytes that were written, and for which a receipt is still to come. */
  get awaitedBytes(): number {
    return (this.#awaited.at(-1)?.end ?? this.#receipted) - this.#receipted
  }

  get width(): LinkWidth {
    return { windowBytes: this.#window.bytes(this.#ports.now()), lastUsedBytes: this.#window.lastUsed }
  }

  /** FL2: a large frame is left out if the same one is still on its way. */
  send(frame: Uint8Array, traffic: Traffic): void {
    if (traffic.repeated === true && this.#isCongested()) return
    if (traffic.lane === 'urgent') {
      this.#write(frame, traffic, 0)
      return
    }
    const { frames } = this.#outgoing[traffic.lane]
    if (frame.length > PIECE_BYTES.least && frames.some((other) => sameBytes(other.frame, frame))) return
    frames.push({ frame, traffic, since: this.#ports.now(), written: 0, end: Number.POSITIVE_INFINITY })
    this.#waitingBytes += frame.length
    this.#fill()
  }

  /** Writes everything that waits, before the link is closed. */
  drain(): void {
    while (this.#waitingBytes > 0) this.#writePiece(this.#nextLane(), PIECE_BYTES.most)
  }

  /** False if the packet breaks the protocol. */
  receive(packet: Uint8Array): boolean {
    const flags = packet[0]
    if (flags === RECEIPT) {
      return packet.length <= 2 && this.#takeReceipt((packet[1] ?? 0) * LATENESS.unitMs)
    }
    if (flags === undefined || flags > RECEIPT) return false
    const [lane, incoming] = [LANES[flags & FLAGS.lane], this.#incoming[flags & FLAGS.lane]]
    const piece = packet.subarray(1)
    const hasMore = (flags & FLAGS.more) !== 0
    if (lane === undefined || incoming === undefined || incoming.bytes + piece.length > LIMITS.peerFrameBytes)
      return false
    if (hasMore && (lane === 'urgent' || piece.length < PIECE_BYTES.least)) return false
    if ((flags & FLAGS.wantsReceipt) !== 0) this.#ports.write(this.#receipt())
    if (hasMore) this.#keep(lane, incoming, piece)
    else this.#ports.onFrame(complete(incoming, piece))
    return true
  }

  #receipt(): Uint8Array {
    const units = Math.min(0xff, Math.floor(this.#ports.lateMs() / LATENESS.unitMs))
    return units === 0 ? Uint8Array.of(RECEIPT) : Uint8Array.of(RECEIPT, units)
  }

  #isCongested(): boolean {
    const [oldest] = this.#awaited
    return oldest !== undefined && this.#ports.now() - oldest.at >= CONGESTED_MS
  }

  #keep(lane: Lane, incoming: IncomingLane, piece: Uint8Array): void {
    const now = this.#ports.now()
    // A copy, because a view would keep the whole buffer of the socket in memory.
    if (incoming.pieces.push(piece.slice()) === 1) incoming.since = now
    incoming.bytes += piece.length
    if (now - incoming.since < this.#ports.progressMs) return
    incoming.since = now
    this.#ports.onArriving(lane)
  }

  #takeReceipt(peerLateMs: number): boolean {
    const awaited = this.#awaited.shift()
    if (awaited === undefined) return false
    const { end, inFlight, at, traffic } = awaited
    const now = this.#ports.now()
    const window = traffic.yields === true ? this.#yielding.window : this.#window
    const mostMs = LATENESS.mostIntervals * this.#ports.progressMs
    const hostsMs = Math.min(this.#ports.lateMs(), mostMs) + Math.min(peerLateMs, mostMs)
    window.measure({ bytes: end - this.#receipted, inFlight, roundTripMs: now - at, hostsMs }, now)
    this.#receipted = end
    if (traffic.yields === true) this.#yielding.receipts--
    for (const lane of Object.values(this.#outgoing)) {
      for (; (lane.frames[0]?.end ?? Number.POSITIVE_INFINITY) <= end; lane.next--) lane.frames.shift()
    }
    this.#fill()
    if (traffic.lane !== 'urgent') this.#reportProgress(this.#outgoing[traffic.lane], now)
    return true
  }

  #reportProgress(lane: OutgoingLane, now: number): void {
    const { progressMs } = this.#ports
    if (now - lane.reportedAt < progressMs) return
    const first = lane.frames.find(({ traffic }) => traffic.onProgress !== undefined)
    if (first === undefined || now - first.since < progressMs) return
    lane.reportedAt = now
    first.traffic.onProgress?.()
  }

  #fill(): void {
    const now = this.#ports.now()
    const yielding = this.#yielding
    while (this.#waitingBytes > 0) {
      const lane = this.#nextLane()
      const yields = lane.frames[lane.next]!.traffic.yields === true
      if (yielding.receipts === 0) yielding.bytes = 0
      const window = (yields ? yielding.window : this.#window).bytes(now)
      if ((yields ? yielding.bytes : this.#sent - this.#receipted) >= window) return
      const size = Math.min(Math.max(Math.floor(window / PIECES_PER_WINDOW), PIECE_BYTES.least), PIECE_BYTES.most)
      const written = this.#writePiece(lane, size)
      if (yields) yielding.bytes += written
    }
  }

  #nextLane(): OutgoingLane {
    const { chain, background } = this.#outgoing
    return chain.next < chain.frames.length ? chain : background
  }

  /** Returns the length of the piece. */
  #writePiece(lane: OutgoingLane, size: number): number {
    const outgoing = lane.frames[lane.next]!
    const { frame, traffic, written } = outgoing
    const piece = frame.subarray(written, written + size)
    outgoing.written += piece.length
    this.#waitingBytes -= piece.length
    const hasMore = outgoing.written < frame.length
    if (!hasMore) {
      outgoing.end = this.#sent + piece.length
      lane.next++
    }
    this.#write(piece, traffic, (hasMore ? FLAGS.more : 0) | (written > 0 ? FLAGS.wantsReceipt : 0))
    return piece.length
  }

  /** Small frames share a receipt, so a link with only votes and heartbeats carries hardly any. */
  #write(bytes: Uint8Array, traffic: Traffic, flags: number): void {
    this.#sent += bytes.length
    const inFlight = this.#sent - this.#receipted
    const wantsReceipt = (flags & FLAGS.wantsReceipt) !== 0 || inFlight - this.awaitedBytes >= PIECE_BYTES.least
    if (wantsReceipt) {
      this.#awaited.push({ end: this.#sent, inFlight, at: this.#ports.now(), traffic })
      if (traffic.yields === true) this.#yielding.receipts++
    }
    const packet = new Uint8Array(1 + bytes.length)
    packet[0] = flags | LANES.indexOf(traffic.lane) | (wantsReceipt ? FLAGS.wantsReceipt : 0)
    packet.set(bytes, 1)
    this.#ports.write(packet)
  }
}

/** The frame that `last` ends. */
function complete(incoming: IncomingLane, last: Uint8Array): Uint8Array {
  if (incoming.pieces.length === 0) return last
  const frame = new Uint8Array(incoming.bytes + last.length)
  let at = 0
  for (const piece of [...incoming.pieces, last]) {
    frame.set(piece, at)
    at += piece.length
  }
  incoming.pieces = []
  incoming.bytes = 0
  return frame
}
