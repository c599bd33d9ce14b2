/** One open link: frames out with a bounded queue and flow control, frames in, a limit for silence, and one reason why it ended. */
import type { TLSSocket } from 'node:tls'
import { assert } from '@baton/shared/base/assert'
import { LIMITS } from '@baton/shared/base/limits'
import type { Lane, LinkWidth, Traffic } from '@baton/shared/formats/peer-messages'
import type { UsualTrip } from '@baton/shared/formats/speed'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import { Flow } from '@baton/shared/wire/flow'
import type { LinkCloseReason, LinkedPeer } from '@baton/shared/wire/peer-links'
import { placeOf } from '@baton/shared/wire/twins'
import type { RawData, WebSocket } from 'ws'
import { RoundTrip } from '../../../platform/round-trip.ts'
import { remoteHost } from '../../../platform/sockets/address.ts'
import { watchSilence } from '../../../platform/sockets/silent-socket.ts'
import { answers } from './answers.ts'
import { FAREWELL_MS, LOOKS_PER_SILENCE } from './constants.ts'
import { type Attempt, moveAnnouncement, moveIn, twinIn } from './instance.ts'

/** An upgraded WebSocket over a checked TLS socket. */
export interface OpenedSocket {
  readonly peer: LinkedPeer
  /** ID9: identifies this process of the peer. */
  readonly instance: ProcessInstance
  /** With which the peer has opened the link. Missing if this node has dialed. */
  readonly attempt?: Attempt | null
  readonly webSocket: WebSocket
  readonly socket: TLSSocket
}

export interface LinkHandler {
  onMessage(frame: Uint8Array): void
  onArriving(lane: Lane): void
  /** Called once, as the last call. `said`: the reason that the other side gave; empty if none. */
  onClose(reason: LinkCloseReason, said: string): void
  /** LM6: whether the link may keep so many bytes, which are more than `LIMITS.peerQueueBytes`. */
  mayKeep(bytes: number): boolean
  /** ID9: the other side has heard of a twin of this process, at `place`. */
  onTwin(place: string): void
}

export interface LinkTimes {
  readonly silentMs: () => number
  readonly progressMs: number
  readonly lateMs: () => number
}

const SEND_OPTIONS = { binary: true, compress: false } as const
const CLOSE_GOING_AWAY = 1_001
const CLOSE_ABNORMAL = 1_006
const STILL_OURS = 'baton-still-ours'
const HOW_FAR = 'baton-how-far'
/** As long as a pong may be. */
const FILLER = '0'.repeat(125)
/** RL5: a link fails after so many looks without a byte, or, through a relay, without an answer to a ping. */
const FAILING_LOOKS = { quiet: LOOKS_PER_SILENCE / 3, unanswered: LOOKS_PER_SILENCE } as const

export class Link {
  readonly peer: LinkedPeer
  readonly instance: ProcessInstance
  readonly attempt: Attempt | null
  /** RL5: the number of the last attempt with which the other side wanted to replace this link. */
  announced = 0
  readonly #webSocket: WebSocket
  readonly #socket: TLSSocket
  readonly #handler: LinkHandler
  readonly #silentMs: () => number
  #pingsToTrial: number = LIMITS.linkTrialPings
  readonly #flow: Flow
  readonly #roundTrip = new RoundTrip()
  /** How many bytes had arrived when nothing had followed a ping. */
  #quietAt: number | null = null
  /** RL5: the bytes that had arrived at the last look, and the looks since the last byte, and since the ping that is timed. */
  readonly #looks = { bytes: 0, quiet: 0, unanswered: 0 }
  #isTiming = false
  /** Packets withheld until the other side has confirmed this link; null: nothing is withheld. */
  #withheld: Uint8Array[] | null = null
  #withheldBytes = 0
  #gathering = false
  #ended = false

  constructor(
    { peer, instance, attempt = null, webSocket, socket }: OpenedSocket,
    handler: LinkHandler,
    { silentMs, progressMs, lateMs }: LinkTimes,
  ) {
    this.peer = peer
    this.instance = instance
    this.attempt = attempt
    this.#webSocket = webSocket
    this.#socket = socket
    this.#handler = handler
    this.#silentMs = silentMs
    this.#flow = new Flow({
      now: () => performance.now(),
      progressMs,
      lateMs,
      write: (packet) => this.#write(packet),
      onFrame: (frame) => handler.onMessage(frame),
      onArriving: (lane) => handler.onArriving(lane),
    })
    webSocket.on('message', (data, isBinary) => this.#receive(data, isBinary))
    // ws reports broken framing and frames above the limit as errors, then closes.
    webSocket.on('error', (error: Error & { code?: string }) => {
      this.#end(error.code?.startsWith('WS_ERR_') ? 'protocol' : 'lost')
    })
    webSocket.on('ping', (data) => {
      const text = data.toString('latin1')
      this.announced = moveIn(text) ?? this.announced
      const place = twinIn(text)
      if (place !== null && !this.#ended) handler.onTwin(place)
    })
    webSocket.on('close', (code, said) => this.#end(code === CLOSE_ABNORMAL ? 'lost' : 'closed', said.toString()))
    // A killed process sends only a FIN. Without this, ws would first try to send its queue.
    socket.once('end', () => webSocket.terminate())
    const ping = (isQuiet: boolean) => {
      if (isQuiet) this.#quietAt = socket.bytesRead
      void this.#ping()
      if (--this.#pingsToTrial > 0) return
      this.#pingsToTrial = LIMITS.linkTrialPings
      this.#fillPacket()
    }
    watchSilence(socket, { silentMs, ping, onSilent: () => this.#end('silent') })
  }

  /** EL1: the next ping fills a packet. */
  trySoon(): void {
    this.#pingsToTrial = 1
  }

  /** Delivers frames from now on; until then the socket of an outbound link is paused. */
  begin(): void {
    this.#webSocket.resume()
    void this.#ping()
  }

  /** False when the link has ended, or ends now because its queue is full. */
  send(frame: Uint8Array, traffic: Traffic): boolean {
    assert(frame.length <= LIMITS.peerFrameBytes, `a frame of ${frame.length} bytes for ${this.peer.node}`)
    if (this.#ended) return false
    if (!this.#mayKeep(this.keptBytes() + frame.length)) {
      this.#end('queue-full')
      return false
    }
    this.#flow.send(frame, traffic)
    return true
  }

  bufferedBytes(): number {
    return this.#ended ? 0 : this.#webSocket.bufferedAmount + this.#withheldBytes + this.#flow.waitingBytes
  }

  /** A peer that reads and sends no receipts fills the queue too. */
  keptBytes(): number {
    return Math.max(this.bufferedBytes(), this.#flow.awaitedBytes)
  }

  hasRoom(): boolean {
    return this.#flow.waitingBytes === 0 && this.bufferedBytes() < LIMITS.gossipUnreadBytes
  }

  width(): LinkWidth | null {
    return this.#flow.width
  }

  usualTrip(): UsualTrip {
    return this.#roundTrip.usual
  }

  roundTripMs(pings?: number): number | null {
    return this.#roundTrip.ofLast(pings)
  }

  isHeard(): boolean {
    return this.#quietAt !== this.#socket.bytesRead
  }

  /** RL5: call it `LOOKS_PER_SILENCE` times in the time that the link may be silent. A stall of this process counts as one look. */
  look(): void {
    const looks = this.#looks
    looks.quiet = looks.bytes === this.#socket.bytesRead ? looks.quiet + 1 : 0
    looks.bytes = this.#socket.bytesRead
    if (this.#isTiming) looks.unanswered++
    if (looks.quiet === 1) this.#webSocket.ping()
  }

  /** Whether another way is worth a try. A relay can be slow without being silent, so there a ping must also be answered in time. */
  isFailing(): boolean {
    const { bytes, quiet, unanswered } = this.#looks
    if (quiet >= FAILING_LOOKS.quiet && bytes === this.#socket.bytesRead) return true
    return this.peer.relay !== undefined && unanswered >= FAILING_LOOKS.unanswered
  }

  /** For how long, at least, a ping of `look` has had no answer. */
  unheardMs(): number {
    const { bytes, quiet } = this.#looks
    return bytes === this.#socket.bytesRead ? (Math.max(0, quiet - 1) * this.#silentMs()) / LOOKS_PER_SILENCE : 0
  }

  /** RL5: tells the other side that this process is about to replace the link. */
  announce(attempt: Attempt): void {
    this.#webSocket.ping(moveAnnouncement(attempt))
  }

  /** ID9: whether the process at the other end answers within `boundMs`. */
  answers(question: string, boundMs: number): Promise<boolean> {
    return answers(this.#webSocket, question, boundMs)
  }

  /** Where the other side runs, for messages. */
  place(): string {
    return placeOf(this.instance, remoteHost(this.#socket))
  }

  /**
   * ID9, after a stall: another process may have taken the place of this one, or this is a copy of a host, whose sockets are dead. So nothing is sent
   * before the other side has answered on this link.
   */
  async confirm(): Promise<void> {
    if (this.#ended || this.#withheld !== null) return
    this.#withheld = []
    if (!(await answers(this.#webSocket, STILL_OURS, null))) return
    const withheld = this.#withheld
    this.#withheld = null
    this.#withheldBytes = 0
    for (const packet of withheld) this.#write(packet)
  }

  flush(): void {
    if (!this.#gathering) return
    this.#gathering = false
    this.#socket.uncork()
  }

  close(reason: LinkCloseReason): void {
    this.#end(reason)
  }

  /** Sends the queue and a closing frame, but waits no longer than `FAREWELL_MS`. */
  async closeInOrder(why = ''): Promise<void> {
    if (this.#ended) return
    this.#ended = true
    this.#flow.drain()
    this.flush()
    await new Promise<void>((resolve) => {
      this.#webSocket.once('close', () => resolve())
      this.#webSocket.close(CLOSE_GOING_AWAY, why)
      setTimeout(resolve, FAREWELL_MS).unref()
    })
    this.#webSocket.terminate()
    this.#handler.onClose('stopped', '')
  }

  /** EL1: on a path that has begun to lose large packets, an idle link hangs now, and not when it is needed. Pongs get no answer. */
  #fillPacket(): void {
    this.#socket.cork()
    for (let sent = 0; sent < LIMITS.linkTrialBytes; sent += FILLER.length) this.#webSocket.pong(FILLER)
    this.#socket.uncork()
  }

  /** One ping at a time is timed. On a new link the next follows at once, until the round trip is known. */
  async #ping(): Promise<void> {
    if (this.#isTiming) return this.#webSocket.ping()
    this.#isTiming = true
    do {
      const sentAt = performance.now()
      if (!(await answers(this.#webSocket, HOW_FAR, null))) return
      this.#looks.unanswered = 0
      this.#roundTrip.answered(performance.now() - sentAt)
    } while (this.#roundTrip.ms === null)
    this.#isTiming = false
  }

  #mayKeep(bytes: number): boolean {
    return bytes <= LIMITS.peerQueueBytes || this.#handler.mayKeep(bytes)
  }

  #write(packet: Uint8Array): void {
    if (this.#withheld !== null) {
      this.#withheld.push(packet)
      this.#withheldBytes += packet.length
      return
    }
    this.#gather()
    this.#webSocket.send(packet, SEND_OPTIONS)
  }

  /** Frames of one iteration share a system call and mostly a TLS record, which is by far the largest cost of a small frame. */
  #gather(): void {
    if (this.#gathering) return
    this.#gathering = true
    this.#socket.cork()
    process.nextTick(() => this.flush())
  }

  #receive(data: RawData, isBinary: boolean): void {
    if (this.#ended) return
    if (!isBinary || !Buffer.isBuffer(data)) {
      this.#end('protocol')
      return
    }
    // A plain view, so that the callers do not depend on Node's Buffer.
    const packet = new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    if (!this.#flow.receive(packet)) this.#end('protocol')
    // A peer may ask for receipts and read none.
    else if (!this.#mayKeep(this.bufferedBytes())) this.#end('queue-full')
  }

  #end(reason: LinkCloseReason, said = ''): void {
    if (this.#ended) return
    this.#ended = true
    this.#webSocket.terminate()
    this.#handler.onClose(reason, said)
  }
}
