/** One session with the authority: connect → challenge → hello with proof → welcome, then frames until it ends. */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { assert } from '@baton/shared/base/assert'
import type { Jws, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ToAuthority } from '@baton/shared/core/mastership/registry/node-requests'
import type { SessionProof } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import { CONTROL_PROTOCOL, type FromAuthority } from '@baton/shared/wire/control'
import { parseFromAuthority } from '@baton/shared/wire/control-schemas'
import { agreedVersion, disagreement, type ProtocolRange } from '@baton/shared/wire/versions'
import { type ClientOptions, WebSocket } from 'ws'
import { unusedProxy } from '../../../platform/http/forward-proxy/proxy-for.ts'
import { tunnelAgent } from '../../../platform/http/forward-proxy/tunnel-agent.ts'
import { jsonOf } from '../../../platform/http/http-exchange.ts'
import { lookup } from '../../../platform/program/name-lookups.ts'
import { USER_AGENT } from '../../../platform/program/version.ts'
import { watchSilence } from '../../../platform/sockets/silent-socket.ts'
import { FAREWELL_MS, HANDSHAKE_MS, HANDSHAKE_MS_MAX, QUEUE_BYTES } from './constants.ts'
import { refusalIn } from './http-answer.ts'

export type Welcome = Extract<FromAuthority, { readonly t: 'welcome' }>
/** Frames that follow the handshake. */
export type SessionFrame = Exclude<FromAuthority, { readonly t: 'challenge' | 'welcome' | 'refused' }>

/** What this node states about itself in every session. */
export interface SessionIdentity {
  readonly certificate: Jws
  readonly proof: Omit<SessionProof, 'challenge' | 'protocol'>
  /** ID3: the last record that this node has kept. */
  readonly record?: Jws | undefined
  readonly privateKey: Parameters<typeof signStatement>[2]
  /** Default: the versions that this program supports. */
  readonly protocol?: ProtocolRange
}

export interface SessionHandler {
  /** The session answers the challenge when this resolves. */
  onChallenge(challenge: string): Promise<void>
  onWelcome(welcome: Welcome, protocol: number): void
  onFrame(frame: SessionFrame): void
  /** The control plane's time, to the second, from its answer to the upgrade. At that point nothing is authenticated. */
  onTime(theirs: UnixMs): void
  /** @param isOutage the Worker could not reach the authority */
  onRefused(code: string, why: string, isOutage?: boolean): void
  /** Called once. Only a `state` can follow. @param isLate the control plane has taken the connection, and not welcomed it in time */
  onEnd(why: string, isLate: boolean): void
}

export function controlSocket(url: string, more: ClientOptions = {}): WebSocket {
  const agent = tunnelAgent(url)
  return new WebSocket(url, {
    ...(agent === undefined ? { lookup } : { agent }),
    headers: USER_AGENT,
    perMessageDeflate: false,
    maxPayload: LIMITS.controlFrameBytes,
    followRedirects: false,
    ...more,
  })
}

export class Session {
  readonly #identity: SessionIdentity
  readonly #handler: SessionHandler
  readonly #webSocket: WebSocket
  #deadline: NodeJS.Timeout
  #socket: Socket | null = null
  #challenge: string | null = null
  #protocol = 0
  #welcomed = false
  #ended = false
  /** The last claim, until it is answered. */
  #claim: number | null = null

  constructor(url: string, identity: SessionIdentity, handler: SessionHandler, handshakeMs = HANDSHAKE_MS) {
    this.#identity = identity
    this.#handler = handler
    const endIn = (ms: number, isLate: boolean) =>
      setTimeout(() => this.end(`no welcome within ${ms} ms${unusedProxy(url)}`, isLate), ms)
    // A lost path gets no more time than usual, so that its return is found as soon.
    this.#deadline = endIn(HANDSHAKE_MS, false)
    const onSent = () => {
      clearTimeout(this.#deadline)
      if (!this.#ended) this.#deadline = endIn(handshakeMs, true)
    }
    this.#webSocket = controlSocket(url, { finishRequest: (request) => request.end(onSent) })
    this.#webSocket.on('message', (data, isBinary) => this.#receive(isBinary ? null : String(data)))
    this.#webSocket.on('upgrade', ({ headers, socket }) => {
      this.#socket = socket
      const theirs = Date.parse(headers.date ?? '')
      if (!Number.isNaN(theirs)) handler.onTime(theirs as UnixMs)
    })
    this.#webSocket.on('unexpected-response', (_request, response) => void this.#notUpgraded(response))
    this.#webSocket.on('error', (error) => this.end(error.message + unusedProxy(url)))
    this.#webSocket.on('close', (code, reason) => this.end(`closed by the authority (${code} ${reason})`))
  }

  get challenge(): string | null {
    return this.#challenge
  }

  send(message: ToAuthority): boolean {
    if (this.#ended || this.#webSocket.readyState !== WebSocket.OPEN) return false
    if (this.#webSocket.bufferedAmount > QUEUE_BYTES) {
      this.end('too much is waiting to be sent')
      return false
    }
    if (message.t === 'claim') this.#claim = message.request
    this.#webSocket.send(JSON.stringify(message))
    return true
  }

  /**
   * Ends the session when it is silent. The platform's edge answers pings, so a pong proves only that the path works. The answer to a report proves
   * that the authority works. The session needs both.
   * @param awaited the oldest report without an answer
   */
  endWhenSilent(silentMs: () => number, awaited: () => string | null): void {
    assert(this.#socket !== null, 'the session is not open')
    const ping = (isQuiet: boolean) => isQuiet && this.#webSocket.ping()
    watchSilence(this.#socket, { silentMs, ping, awaited, onSilent: () => this.end(`silent for ${silentMs()} ms`) })
  }

  /** Drops the session without waiting for the other side. A slow authority may still be storing a grant, so after a claim the socket is read for a while. */
  end(why: string, isLate = false): void {
    if (this.#ended) return
    this.#ended = true
    clearTimeout(this.#deadline)
    if (this.#claim === null) this.#webSocket.terminate()
    else {
      this.#socket?.unref()
      setTimeout(() => this.#webSocket.terminate(), HANDSHAKE_MS_MAX).unref()
    }
    this.#handler.onEnd(why, isLate)
  }

  async closeInOrder(): Promise<void> {
    if (this.#ended) return
    this.#ended = true
    clearTimeout(this.#deadline)
    await new Promise<void>((resolve) => {
      this.#webSocket.once('close', () => resolve())
      this.#webSocket.close(1_000)
      setTimeout(resolve, FAREWELL_MS).unref()
    })
    this.#webSocket.terminate()
  }

  #receive(text: string | null): void {
    const frame = text === null ? null : parseFromAuthority(text)
    if (frame === null || !frame.ok) {
      this.end(`malformed frame: ${frame === null ? 'binary' : frame.why}`)
      return
    }
    if (frame.value.t === 'reply' && frame.value.request === this.#claim) this.#claim = null
    if (!this.#ended || frame.value.t === 'state') this.#take(frame.value)
  }

  #take(frame: FromAuthority): void {
    switch (frame.t) {
      case 'challenge':
        void this.#prove(frame)
        return
      case 'welcome':
        if (this.#challenge === null || this.#welcomed) {
          this.end('unexpected welcome')
          return
        }
        this.#welcomed = true
        clearTimeout(this.#deadline)
        this.#handler.onWelcome(frame, this.#protocol)
        return
      case 'refused':
        this.#handler.onRefused(frame.code, frame.why)
        this.end(`refused: ${frame.why}`)
        return
      default:
        if (this.#welcomed) this.#handler.onFrame(frame)
    }
  }

  async #prove({ challenge, protocol }: Extract<FromAuthority, { readonly t: 'challenge' }>): Promise<void> {
    if (this.#challenge !== null) return
    const ours = this.#identity.protocol ?? CONTROL_PROTOCOL
    const agreed = agreedVersion(protocol, ours)
    if (agreed === null) {
      const why = disagreement('control', { who: 'the authority', ...protocol }, { who: 'this node', ...ours })
      this.#handler.onRefused('PROTOCOL_VERSION', why)
      this.end(why)
      return
    }
    this.#challenge = challenge
    this.#protocol = agreed
    await this.#handler.onChallenge(challenge)
    const { certificate, proof, record, privateKey } = this.#identity
    const signed = await signStatement('session', { ...proof, challenge, protocol: ours }, privateKey)
    this.send({ t: 'hello', certificate, proof: signed, record })
  }

  /** The authority has answered the upgrade with an HTTP error. The body has the reason. */
  async #notUpgraded(response: IncomingMessage): Promise<void> {
    const refusal = refusalIn(await jsonOf(response, LIMITS.controlFrameBytes))
    if (this.#ended) return
    const isOutage = response.statusCode === 503 && refusal?.code === 'UNREACHABLE'
    if (refusal !== null) this.#handler.onRefused(refusal.code, refusal.why, isOutage)
    this.end(`HTTP status ${response.statusCode}${refusal === null ? '' : `: ${refusal.why}`}`)
  }
}
