import { BatonError } from '@baton/shared/base/errors'
import { stopInAnswer } from '@baton/shared/base/platform-limit'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import type { Stale } from '../api/stale.ts'
import { GENESIS_HEADER, NODE_HEADER, STALE_HEADER } from '../api/stale.ts'
import { codedErrorIn, describeAnswer } from '../platform/http/coded-answer.ts'
import { wholeAnswer } from '../platform/http/whole-answer.ts'
import { jsonIn } from '../platform/text/json-in.ts'
import type { ApiToken } from './api-token.ts'
import { type ClientTls, CONNECT_MS, type Connections, type NodeTrust } from './connections.ts'
import { refuseOutdated } from './outdated-node.ts'
import { Places, type Taker } from './places.ts'
import { ReadyConnections } from './ready-connections.ts'
import { REPEATS_MAX, SharedAddress } from './shared-address.ts'
import { SilenceWatch } from './silence-watch.ts'
import { tlsFailure } from './tls-failure.ts'
import { transport } from './transport.ts'
import { isTurnedAway, originFailure, TurnedAway, turnedAwayBy } from './turned-away.ts'
import { after, onAbort, TIMER_MAX_MS, unlessAborted } from './waiting.ts'

const NO_NODE = ', not as a node does: another program or a proxy has its port'

export interface EndpointOptions {
  readonly connections: number
  /** If it shares these connections with other nodes. */
  readonly places?: Places | undefined
  /** Time limit from the request to its complete answer. */
  readonly attemptMs: number
  /** It is asked through the company's proxy, if there is one, and gets no probes. Nodes are always asked directly. */
  readonly isControlPlane?: boolean
  readonly tls?: ClientTls | undefined
  readonly token?: ApiToken
  /** The shortest of the network, if genesis is known. */
  readonly suspectAfterMs?: number | undefined
  /** Late requests are repeated if several nodes answer at the address. */
  readonly mayBeShared?: boolean
}

export interface EndpointRequest {
  readonly method: 'GET' | 'POST'
  readonly path: string
  readonly body?: Uint8Array
  readonly contentType?: string
  /** For an answer that the caller does not check: a field that it has if it comes from a node. */
  readonly field?: string
  /** HTTP statuses that count as success, besides 200. */
  readonly alsoGood?: readonly number[]
  /** The time that the caller has left, also for the wait for a connection. */
  readonly withinMs?: number
  readonly signal?: AbortSignal | undefined
  /** Called again and again while the request waits and the node is not well. Without it, the node is not watched. */
  readonly onTrouble?: () => void
  /** Asked when the request has waited for a connection. If false, it is not sent, and fails. */
  readonly isWanted?: () => boolean
  /** Called when the request goes to a second node behind the same address. */
  readonly onRepeat?: () => void
  /** Gets what the node says about itself with its answer, also with an error. */
  readonly onSaid?: (said: SaidOfItself) => void
}

/** Null: the node does not say it. */
export interface SaidOfItself {
  readonly stale: Stale | null
  readonly genesis: string | null
}

const NO_CONNECTION = new Set<unknown>(['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'UND_ERR_CONNECT_TIMEOUT'])
/** A node answers it from its main thread, and without a token. */
const PROBE_PATH = '/master'
const SILENT_STREAM =
  'check that the node runs. If it answers other requests, a proxy collects the stream: set `proxy_buffering off` in each nginx'
/** Their answers have blocks, receipts or entries of the state. */
const LEDGER_PATH = /^\/v1\/(blocks|transactions|query)/

/** The HTTP API of one node, with a pool of persistent connections. */
export class Endpoint {
  readonly url: string
  readonly silence: SilenceWatch
  readonly #pool: Connections
  /** A connection beside the pool, whose connections may all be waiting. */
  readonly #prober: Connections | null
  readonly #shared: SharedAddress | null
  readonly #trust: { readonly tls: ClientTls; readonly nodes: NodeTrust | undefined }
  readonly #ready = new ReadyConnections(() => this.#exchange(this.#pool, { method: 'GET', path: PROBE_PATH }))
  #openCalls = 0
  #probeAnewAt = 0
  /** Each serves one stream or probe. Null after `close`. */
  #singles: Set<Connections> | null = new Set()
  readonly #places: Places
  readonly #origin: string
  /** Of a proxy that serves the API under a path. */
  readonly #basePath: string
  readonly #attemptMs: number
  readonly #headers: Readonly<Record<string, string>>

  /** @param url from `normalizeUrl` */
  constructor(
    url: string,
    {
      connections,
      places,
      attemptMs,
      isControlPlane = false,
      tls = {},
      token,
      suspectAfterMs,
      mayBeShared,
    }: EndpointOptions,
  ) {
    const { origin } = new URL(url)
    this.url = url
    this.#origin = origin
    this.#basePath = url.slice(origin.length)
    this.#attemptMs = attemptMs
    this.silence = new SilenceWatch(
      () => this.#probe(),
      suspectAfterMs,
      isControlPlane ? undefined : transport.memoryOf?.(url),
    )
    const secret = token?.for(url)
    this.#headers =
      secret === undefined ? transport.headers : { ...transport.headers, authorization: `Bearer ${secret}` }
    this.#trust = { tls, nodes: token?.trustAt(url) }
    this.#shared = mayBeShared === true ? new SharedAddress(() => void this.#probeAnew()) : null
    this.#pool = transport.connect(origin, {
      count: connections && connections + REPEATS_MAX,
      ...this.#trust,
      mayUseProxy: isControlPlane,
    })
    this.#prober = isControlPlane ? null : transport.connect(origin, { count: 1, ...this.#trust })
    this.#places = places ?? new Places(connections)
  }

  /**
   * Makes one attempt and returns the parsed JSON body.
   * @throws BatonError with the code of the node; UNREACHABLE without an answer, or for an answer without a code
   */
  async request(request: EndpointRequest): Promise<unknown> {
    const { withinMs = Number.POSITIVE_INFINITY, signal } = request
    const endsAt = performance.now() + withinMs
    const onTrouble = () => {
      request.onTrouble?.()
      this.#places.rebalance()
    }
    // Where places are shared, any request to a silent node keeps others waiting.
    const unwatch = request.onTrouble !== undefined || this.#places.areShared ? this.silence.watch(onTrouble) : null
    this.#openCalls += 1
    const taker: Taker = { node: this.silence }
    try {
      if (!this.#places.take(taker)) await this.#awaitPlace(taker, withinMs, signal)
      if (request.isWanted?.() === false) throw this.#unreachable('another node has answered')
      return await this.#send(request, endsAt - performance.now(), taker)
    } finally {
      this.#places.leave(taker)
      this.#openCalls -= 1
      unwatch?.()
    }
  }

  /**
   * The text of an answer that has no end, piece by piece. It has a connection of its own, so that it keeps no call waiting.
   * @param silentMs how long the node may send nothing. The time in which the caller does not read is not counted
   * @throws BatonError as `request`, also when the answer ends
   */
  async *stream(path: string, silentMs: () => number, signal: AbortSignal): AsyncGenerator<string, never> {
    const done = new AbortController()
    const ended = AbortSignal.any([signal, done.signal])
    const connection = this.#single()
    const deadline = () => after(silentMs(), () => done.abort(new TookTooLong()))
    let cancelDeadline = deadline()
    try {
      const request = {
        origin: this.#origin,
        method: 'GET',
        path: `${this.#basePath}${path}`,
        headers: this.#headers,
        signal: ended,
      } as const
      const { statusCode, body, headers } = await unlessAborted(connection.request(request), ended)
      if (saidOfItself(headers).stale === 'other-chain')
        throw this.#unreachable('it has another chain than the network')
      if (statusCode !== 200)
        throw this.#codedError(statusCode, headers, await wholeAnswer(body, READ_LIMITS.nodeAnswerBytes))
      const decoder = new TextDecoder()
      for await (const bytes of body) {
        cancelDeadline()
        yield decoder.decode(bytes, { stream: true })
        cancelDeadline = deadline()
      }
    } catch (thrown) {
      if (thrown instanceof BatonError) throw thrown
      const error = done.signal.reason ?? thrown
      throw this.#unreachable(reasonOf(error), error, error instanceof TookTooLong ? SILENT_STREAM : undefined)
    } finally {
      cancelDeadline()
      this.#singles?.delete(connection)
      await connection.close()
      done.abort()
    }
    throw this.#unreachable('the connection closed')
  }

  /** Prepares this node to take the calls of that one. */
  keepReady(inUse: Endpoint): void {
    if (this.#origin.startsWith('https:') && !this.#places.areShared)
      this.#ready.keep(inUse.#openCalls, performance.now())
  }

  #single(): Connections {
    const connection = transport.connect(this.#origin, { count: 1, ...this.#trust })
    if (this.#singles === null) void connection.close()
    else this.#singles.add(connection)
    return connection
  }

  #awaitPlace(taker: Taker, withinMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const leave = (cause: unknown) => reject(this.#unreachable(reasonOf(cause), cause))
    const timer = withinMs < TIMER_MAX_MS ? setTimeout(() => leave(timeIsOver()), withinMs) : undefined
    const unlisten = signal && onAbort(signal, () => leave(signal.reason))
    this.#places.queue(taker, resolve)
    return promise.finally(() => {
      clearTimeout(timer)
      unlisten?.()
    })
  }

  async #probe(): Promise<'well' | 'cut-off'> {
    if (this.#prober === null) throw this.#unreachable('it takes no probes')
    const { status, text } = await this.#probeThrough(this.#prober).catch((error: unknown) => {
      // API38: this says nothing against the node.
      if (isTurnedAway(error)) return { status: 200, text: '' }
      throw error
    })
    const said = jsonIn(text) as { readonly cutOff?: unknown } | null
    const isProxyWithoutNode = said === null && status >= 500
    return isProxyWithoutNode || said?.cutOff === true ? 'cut-off' : 'well'
  }

  async #probeAnew(): Promise<void> {
    // API37: these probes have no place.
    if (this.#places.areShared && performance.now() < this.#probeAnewAt) return
    this.#probeAnewAt = performance.now() + CONNECT_MS
    const connection = this.#single()
    await this.#probeThrough(connection, CONNECT_MS).catch(() => undefined)
    this.#singles?.delete(connection)
    await connection.close()
  }

  #probeThrough(through: Connections, withinMs?: number) {
    return this.#places.probing((signal) =>
      this.#exchange(through, { method: 'GET', path: PROBE_PATH, signal }, withinMs),
    )
  }

  async #send(request: EndpointRequest, withinMs: number, taker: Taker): Promise<unknown> {
    const sentAt = performance.now()
    this.#ready.used(sentAt)
    const { status, headers, text } = await this.#exchange(this.#pool, request, withinMs, taker)
    const isSuccess = status === 200 || request.alsoGood?.includes(status) === true
    this.silence.answered(performance.now() - sentAt, isSuccess)
    if (!isSuccess) throw this.#codedError(status, headers, text)
    const answer = jsonIn(text)
    if (answer === null && text !== 'null')
      throw this.#unreachable('it answered something that is not JSON, or has too many values')
    if (request.field !== undefined && !Object.hasOwn(answer ?? {}, request.field))
      throw this.#unreachable(`it answered without "${request.field}"${NO_NODE}`)
    if (request.path === '/v1/status') refuseOutdated(this.url, answer)
    return answer
  }

  /** LM10: ends after `attemptMs`, however the node spreads its answer over that time. @throws BatonError UNREACHABLE */
  async #exchange(through: Connections, request: EndpointRequest, withinMs = Number.POSITIVE_INFINITY, taker?: Taker) {
    const { method, path, body, contentType, signal, onRepeat, onTrouble } = request
    const ended = new AbortController()
    if (taker !== undefined) taker.evict = () => ended.abort(new TookTooLong())
    const cancelDeadline = after(Math.min(withinMs, this.#attemptMs), () =>
      ended.abort(withinMs < this.#attemptMs ? timeIsOver() : new TookTooLong()),
    )
    const unlisten = signal && onAbort(signal, () => ended.abort(signal.reason))
    try {
      signal?.throwIfAborted()
      const send = (signal: AbortSignal) =>
        through.request({
          origin: this.#origin,
          method,
          path: `${this.#basePath}${path}`,
          ...(body === undefined ? {} : { body }),
          signal,
          headers: contentType === undefined ? this.#headers : { ...this.#headers, 'content-type': contentType },
        })
      // The pool ignores the signal while it connects.
      const once = (signal: AbortSignal) => unlessAborted(send(signal), signal)
      const repeats = { signal: ended.signal, mayProbe: onTrouble === undefined, onRepeat }
      const shared = through === this.#pool ? this.#shared : null
      const response = await (shared?.first(method, once, repeats) ?? once(ended.signal))
      this.#shared?.answeredBy(response.headers[NODE_HEADER]?.toString() ?? null)
      const status = response.statusCode
      request.onSaid?.(saidOfItself(response.headers))
      const bytesMax =
        status === 200 && LEDGER_PATH.test(path)
          ? (transport.answerBytesMax ?? READ_LIMITS.ledgerAnswerBytes)
          : READ_LIMITS.nodeAnswerBytes
      return { status, headers: response.headers, text: await wholeAnswer(response.body, bytesMax) }
    } catch (error) {
      throw this.#unreachable(reasonOf(error), error)
    } finally {
      cancelDeadline()
      unlisten?.()
    }
  }

  async close(): Promise<void> {
    const all = [this.#pool, this.#prober, ...(this.#singles ?? [])]
    this.#singles = null
    await Promise.all(all.map((one) => one?.close()))
  }

  #codedError(status: number, headers: Readonly<Record<string, unknown>>, text: string): BatonError {
    const answer = jsonIn(text)
    const stop = answer === null ? stopInAnswer(headers, text) : null
    if (stop !== null) return this.#unreachable(stop.message, stop, stop.remedy)
    const coded = codedErrorIn(answer)
    if (coded) return coded
    const ofWay = turnedAwayBy(status, text) ?? originFailure(status)
    if (ofWay !== null) return this.#unreachable(ofWay.message, ofWay, ofWay.remedy)
    const who = answer === null ? NO_NODE : ''
    return this.#unreachable(`${describeAnswer(status, answer)}${who}`)
  }

  #unreachable(why: string, cause?: unknown, remedy = tlsFailure(cause)?.remedy): BatonError {
    const isStopped = cause instanceof TurnedAway
    return new BatonError('UNREACHABLE', `no answer from ${this.url}: ${why}`, {
      remedy: (isStopped ? cause.remedy : remedy) ?? 'check that the node runs, and that --url is its API address',
      details: { url: this.url },
      cause,
    })
  }
}

function saidOfItself(headers: Readonly<Record<string, unknown>>): SaidOfItself {
  const [stale, genesis] = [headers[STALE_HEADER], headers[GENESIS_HEADER]]
  return {
    // A reason is shown to people.
    stale: stale === undefined ? null : (/^[a-z-]{1,32}$/.exec(String(stale))?.[0] ?? 'unknown'),
    genesis: genesis === undefined ? null : String(genesis),
  }
}

/** Whether a request has failed because `withinMs` was over. */
export function isCutShort(error: unknown): boolean {
  return error instanceof BatonError && error.cause instanceof DOMException && error.cause.name === 'TimeoutError'
}

/** @internal Whether a stream has failed because its node sent nothing in time. */
export function fellSilent({ cause }: BatonError): boolean {
  return cause instanceof TookTooLong
}

/** Whether the request of this failure has certainly not left this host. */
export function wasNotSent(error: unknown): boolean {
  const cause = error instanceof BatonError ? (error.cause as { readonly code?: unknown } | undefined) : undefined
  return NO_CONNECTION.has(cause?.code) || tlsFailure(cause) !== null
}

/** What `AbortSignal.timeout` gives as its reason. */
function timeIsOver(): DOMException {
  return new DOMException('the time is over', 'TimeoutError')
}

/** The node has had its whole time. */
class TookTooLong extends Error {
  override readonly message = 'it took too long'
}

function reasonOf(error: unknown): string {
  const { code, message, name } = error as { code?: string; message?: string; name?: string }
  if (name === 'TimeoutError') return 'it took too long'
  const tls = tlsFailure(error)
  if (tls !== null) return tls.why
  switch (code) {
    case 'ECONNREFUSED':
      return 'the connection was refused'
    case 'UND_ERR_CONNECT_TIMEOUT':
      return 'it took too long'
    case 'UND_ERR_SOCKET':
    case 'ECONNRESET':
      return 'the connection closed'
    default:
      return code ?? message ?? String(error)
  }
}
