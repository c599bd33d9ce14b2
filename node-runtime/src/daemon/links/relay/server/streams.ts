/** RL3, RL4: joins the connection of a node that calls with that of the node that answers. A slow reader slows its sender, so no queue grows here. */
import { randomBytes } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { Crowd } from '@baton/shared/base/crowd'
import type { ClusterId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import { watchSilence } from '../../../../platform/sockets/silent-socket.ts'
import { sendLast } from '../../transport/refusals.ts'
import { type Name, nameOf, STREAM_UPGRADE } from '../protocol.ts'

/** One side of a stream. */
export interface End {
  readonly certificate: NodeCertificate
  readonly socket: TLSSocket
}

interface Stream {
  readonly ticket: string
  readonly caller: End
  readonly called: Name
  readonly waiting: NodeJS.Timeout
  answerer: End | null
}

export interface StreamsOptions {
  readonly most: number
  /** How long a call waits for its answer. */
  readonly answerMs: number
  /** Both ends of a link send pings. So a stream ends if one of them is silent, or does not read, for this long. */
  readonly silentMs: () => number
  readonly onUnanswered: (caller: End, called: Name) => void
  readonly onBytes: (from: ClusterId, bytes: number) => void
}

/** From one node to another: a link, its successor, and questions about twins. */
const STREAMS_PER_PAIR = 4
/** From all nodes of a member to one node. */
const STREAMS_PER_MEMBER = 2 * LIMITS.nodesPerCluster

const ACCEPTED = `HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: ${STREAM_UPGRADE}\r\n\r\n`

export class Streams {
  readonly #options: StreamsOptions
  /** By the cluster of the caller. */
  readonly #crowd = new Crowd<Stream>()
  /** By the node that is called, and by ticket. */
  readonly #calling = new Map<Name, Map<string, Stream>>()

  constructor(options: StreamsOptions) {
    this.#options = options
  }

  get size(): number {
    return this.#crowd.size
  }

  /** Returns the ticket with which `called` can answer; null if the caller has no place. */
  call(caller: End, called: Name): string | null {
    if (!this.#hasRoom(caller.certificate, called)) return null
    const { most, answerMs, onUnanswered } = this.#options
    const ticket = randomBytes(16).toString('base64url')
    const waiting = setTimeout(() => {
      this.#forget(stream)
      onUnanswered(caller, called)
    }, answerMs)
    const stream: Stream = { ticket, caller, called, waiting, answerer: null }
    const { cluster } = caller.certificate
    this.#crowd.add(stream, cluster)
    this.#calling.set(called, (this.#calling.get(called) ?? new Map<string, Stream>()).set(ticket, stream))
    // A joined stream gives way only to a member that has fewer.
    const gone = this.#crowd.size <= most ? null : (this.#crowd.givesWay(cluster, () => false) ?? stream)
    if (gone === stream) {
      this.#forget(stream)
      return null
    }
    if (gone !== null) this.#end(gone)
    caller.socket.once('close', () => this.#end(stream))
    return ticket
  }

  /** False unless a call for this very node waits under that ticket. */
  answer(answerer: End, ticket: string): boolean {
    const stream = this.#calling.get(nameOf(answerer.certificate))?.get(ticket)
    if (stream === undefined || stream.answerer !== null) return false
    stream.answerer = answerer
    clearTimeout(stream.waiting)
    answerer.socket.once('close', () => this.#end(stream))
    for (const { socket } of [stream.caller, answerer]) socket.write(ACCEPTED)
    this.#pass(stream, stream.caller, answerer)
    this.#pass(stream, answerer, stream.caller)
    return true
  }

  /** Ends the streams that have such a node at one end. */
  endOf(isRefused: (certificate: NodeCertificate) => boolean): void {
    for (const stream of this.#crowd.all()) {
      if ([stream.caller, stream.answerer].some((end) => end !== null && isRefused(end.certificate))) this.#end(stream)
    }
  }

  #hasRoom({ cluster, node }: NodeCertificate, called: Name): boolean {
    const callers = [...(this.#calling.get(called)?.values() ?? [])].map(({ caller }) => caller.certificate)
    const ofMember = callers.filter((one) => one.cluster === cluster)
    return ofMember.length < STREAMS_PER_MEMBER && ofMember.filter((one) => one.node === node).length < STREAMS_PER_PAIR
  }

  #pass(stream: Stream, from: End, to: End): void {
    const { silentMs, onBytes } = this.#options
    from.socket.pipe(to.socket)
    from.socket.on('data', (bytes: Buffer) => onBytes(from.certificate.cluster, bytes.length))
    watchSilence(from.socket, { silentMs, onSilent: () => this.#end(stream) })
  }

  /** EL1: the other node gets the last bytes, and learns at once that the connection has closed. */
  #end(stream: Stream): void {
    this.#forget(stream)
    for (const end of [stream.caller, stream.answerer]) if (end !== null) sendLast(end.socket.unpipe())
  }

  #forget(stream: Stream): void {
    clearTimeout(stream.waiting)
    this.#crowd.delete(stream)
    const others = this.#calling.get(stream.called)
    if (others?.delete(stream.ticket) && others.size === 0) this.#calling.delete(stream.called)
  }
}
