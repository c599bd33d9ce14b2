/** RL2: the session of a node with one relay. It is opened again until it is stopped, tells who else is there, and answers calls. */

import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { jitter, pauseAfter } from '@baton/shared/base/backoff'
import { pageOfChanges } from '@baton/shared/core/membership/exchange'
import type { WebSocket } from 'ws'
import { watchSilence } from '../../../../platform/sockets/silent-socket.ts'
import type { TlsIdentity } from '../../../../platform/sockets/tls-options.ts'
import { FAREWELL_MS, HANDSHAKE_MS, REDIAL } from '../../transport/constants.ts'
import type { Way } from '../../transport/way.ts'
import { NAMES_MAX, type Name, NEWS_BYTES, type News, RELAY_PATHS, readNews } from '../protocol.ts'
import { handIn, openSession, openStream, RelayRefused, type RelayTarget } from './requests.ts'

export interface RelaySessionPorts {
  /** To the relay itself. */
  readonly way: Way
  readonly tls: () => TlsIdentity
  /** RL3: what the relay must know beyond genesis. The list only grows at its end. */
  readonly statements: () => readonly string[]
  readonly silentMs: () => number
  readonly onCall: (connection: Socket) => void
  readonly onNews: () => void
  readonly onLost: (why: string) => void
}

/** A relay can invent any number of calls, and each answer costs a handshake. So many are under way at most, and they begin one by one. */
const ANSWERS = { most: 64, everyMs: 4 } as const
/** Far more than a relay has to say, even when all nodes of the largest network connect at once. */
const NEWS_BUDGET = { bytes: 3 * NEWS_BYTES, perMs: 10_000 } as const
const HAND_IN_EVERY_MS = 1_000
const CLOSE_GOING_AWAY = 1_001

export class RelaySession {
  readonly #ports: RelaySessionPorts
  readonly #stop = new AbortController()
  /** The connections that have no answer yet. */
  readonly #opening = new Set<AbortController>()
  /** What this session has heard. `reset`: as `News` has it. */
  readonly #nodes = new Map<Name, 'here' | 'reset'>()
  #webSocket: WebSocket | null = null
  /** How many statements the relay has; null: it has not answered since it was lost, and gets none. */
  #handedIn: number | null = null
  #answering = 0
  #lastAnswerAt = 0
  /** Why there is no session; null while there is one. */
  problem: string | null = 'it has not answered yet'

  constructor(ports: RelaySessionPorts) {
    this.#ports = ports
  }

  start(): void {
    void this.#keepOpen()
    void this.#keepHandingIn()
  }

  /** RL6: the other nodes hear that this process has ended. */
  stop(): void {
    this.leave()
    this.#webSocket?.terminate()
  }

  /** For a process that goes on. */
  leave(): void {
    this.#stop.abort()
    for (const opening of this.#opening) opening.abort()
  }

  stateOf(name: Name): 'here' | 'reset' | undefined {
    return this.#nodes.get(name)
  }

  /** Dials a node through this relay. That needs no session. */
  wayTo(name: Name): Way {
    const { way, tls } = this.#ports
    const open = (signal: AbortSignal) => openStream({ way, tls: tls(), signal }, `${RELAY_PATHS.call}${name}`)
    return { kind: 'relay', address: way.address, open }
  }

  async #keepOpen(): Promise<void> {
    for (let failures = 1; !this.#stop.signal.aborted;) {
      const began = performance.now()
      const why = await this.#request(openSession).then(
        ({ webSocket, socket }) => this.#hold(webSocket, socket),
        (error: Error) => {
          this.#handedIn = error instanceof RelayRefused && error.refusal === 'certificate' ? 0 : null
          return whyFailed(error)
        },
      )
      if (this.#stop.signal.aborted) return
      if (why !== this.problem) this.#ports.onLost(why)
      this.problem = why
      const isBrief = performance.now() - began < REDIAL.mostMs
      failures = isBrief ? failures + 1 : 1
      await this.#pause(jitter(pauseAfter(failures, REDIAL), Math.random()))
    }
  }

  /** Resolves with the reason when the session has ended. */
  async #hold(webSocket: WebSocket, socket: Socket): Promise<string> {
    this.problem = null
    this.#webSocket = webSocket
    this.#handedIn = 0
    const why = await this.#listen(webSocket, socket)
    this.#webSocket = null
    this.#handedIn = null
    this.#nodes.clear()
    // RL6: without a closing frame, the relay would tell the others that this process has ended.
    webSocket.close(CLOSE_GOING_AWAY)
    setTimeout(() => webSocket.terminate(), FAREWELL_MS).unref()
    return why
  }

  /** Resolves with the reason why the session must end. */
  async #listen(webSocket: WebSocket, socket: Socket): Promise<string> {
    const { promise: ended, resolve: end } = Promise.withResolvers<string>()
    const isTooMuch = budgetOf(socket)
    const onMessage = (data: unknown) => {
      if (isTooMuch() || this.#nodes.size > NAMES_MAX) end('it sends more than a relay has to say')
      else this.#take(readNews(String(data)))
    }
    const onStop = () => end('this node has left')
    webSocket.on('message', onMessage)
    // Each ping causes an answer, which the relay may leave unread.
    webSocket.on('ping', () => (isTooMuch() || socket.writableNeedDrain) && end('it pings too often, or does not read'))
    webSocket.once('close', () => end('it has closed the session'))
    watchSilence(socket, {
      silentMs: this.#ports.silentMs,
      ping: () => webSocket.ping(),
      onSilent: () => end('it is silent'),
    })
    this.#stop.signal.addEventListener('abort', onStop)
    if (this.#stop.signal.aborted) onStop()
    webSocket.resume()
    const why = await ended
    webSocket.off('message', onMessage).pause()
    this.#stop.signal.removeEventListener('abort', onStop)
    return why
  }

  #take(news: News | null): void {
    if (news === null) return
    if (news.t === 'call') void this.#answer(news.ticket)
    else if (news.t === 'here') for (const name of news.names) this.#nodes.set(name, 'here')
    else if (news.reset) this.#nodes.set(news.name, 'reset')
    else this.#nodes.delete(news.name)
    this.#ports.onNews()
  }

  /** A caller that gets no answer dials again. */
  async #answer(ticket: string): Promise<void> {
    if (this.#answering >= ANSWERS.most) return
    const now = performance.now()
    this.#answering++
    this.#lastAnswerAt = Math.max(now, this.#lastAnswerAt + ANSWERS.everyMs)
    await this.#pause(this.#lastAnswerAt - now)
    const connection = await this.#request((target) => openStream(target, `${RELAY_PATHS.answer}${ticket}`)).catch(
      () => null,
    )
    this.#answering--
    if (this.#stop.signal.aborted) connection?.destroy()
    else if (connection !== null) this.#ports.onCall(connection)
  }

  async #keepHandingIn(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      const [from, webSocket] = [this.#handedIn, this.#webSocket]
      const page = from === null ? [] : pageOfChanges(this.#ports.statements().slice(from))
      if (from !== null && page.length > 0) {
        const isTaken = await this.#request((target) => handIn(target, page)).catch(() => false)
        if (isTaken && webSocket === this.#webSocket) this.#handedIn = from + page.length
      }
      await this.#pause(HAND_IN_EVERY_MS * (0.5 + Math.random()))
    }
  }

  async #request<Answer>(send: (target: RelayTarget) => Promise<Answer>): Promise<Answer> {
    this.#stop.signal.throwIfAborted()
    const { way, tls } = this.#ports
    const opening = new AbortController()
    const deadline = setTimeout(() => opening.abort(), HANDSHAKE_MS)
    this.#opening.add(opening)
    try {
      return await send({ way, tls: tls(), signal: opening.signal })
    } catch (error) {
      opening.signal.throwIfAborted()
      throw error
    } finally {
      clearTimeout(deadline)
      this.#opening.delete(opening)
    }
  }

  #pause(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#stop.signal }).catch(() => undefined)
  }
}

/** The texts of OpenSSL differ from process to process, and a failure at each of several addresses has none. */
function whyFailed({ name, code = '', message }: NodeJS.ErrnoException): string {
  if (name === 'AbortError') return `it does not answer within ${HANDSHAKE_MS} ms`
  if (code.startsWith('ERR_SSL_') || code === 'EPROTO')
    return `what answers there is no relay, or something inspects TLS (${code})`
  return message || code
}

/** The function tells whether more has arrived lately than `NEWS_BUDGET` allows. */
function budgetOf(socket: Socket): () => boolean {
  let since = { at: performance.now(), bytes: 0 }
  return () => {
    if (performance.now() - since.at >= NEWS_BUDGET.perMs) since = { at: performance.now(), bytes: socket.bytesRead }
    return socket.bytesRead - since.bytes > NEWS_BUDGET.bytes
  }
}
