import { BatonError } from '@baton/shared/errors'
import { type Agent, Client, type Dispatcher, Pool, ProxyAgent } from 'undici'
import { formatAddress } from '../config/address.ts'
import { codedErrorIn, describeAnswer } from '../http/coded-answer.ts'
import { type ForwardProxy, proxyFor } from '../http/forward-proxy/proxy-for.ts'
import { SilenceWatch } from './silence-watch.ts'
import { tlsFailure } from './tls-failure.ts'

/** PEM texts. */
export interface ClientTls {
  /** Authority of the nodes' certificates. Default: the authorities that Node knows. */
  readonly ca?: string
  /** What the client shows to nodes that ask for a certificate. */
  readonly certificate?: string
  readonly key?: string
}

export interface EndpointOptions {
  readonly connections: number
  /** Time limit from the request to its complete answer. */
  readonly attemptMs: number
  /** Goes through the company's proxy, if there is one: for the control plane. Nodes are always asked directly. */
  readonly mayUseProxy?: boolean
  readonly tls?: ClientTls | undefined
  /** Sent with every request. */
  readonly token?: string | undefined
  /** The shortest of the network, if genesis is known. */
  readonly suspectAfterMs?: number | undefined
}

export interface EndpointRequest {
  readonly method: 'GET' | 'POST'
  readonly path: string
  readonly body?: Uint8Array
  readonly contentType?: string
  /** HTTP statuses that count as success, besides 200. */
  readonly alsoGood?: readonly number[]
  /** The time that the caller has left, also for the wait for a connection. */
  readonly withinMs?: number
  readonly signal?: AbortSignal | undefined
  /** Called again and again while the request waits and the node is silent. Without it, the node is not watched. */
  readonly onSilent?: () => void
  /** Asked when the request has waited for a connection. If false, it is not sent, and fails. */
  readonly isWanted?: () => boolean
}

const CONNECT_MS = 2_000
/** Node runs a longer timer at once. */
const TIMER_MAX_MS = 2 ** 31
/** A node of any version answers it from its main thread, and without a token. */
const PROBE_PATH = '/master'
/** After a failure an endpoint is asked last for this long. The time doubles while it does not answer at all. */
const AVOID_MS = { first: 1_000, most: 4_000 }

/** The HTTP API of one node, with a pool of persistent connections. */
export class Endpoint {
  readonly url: string
  readonly #pool: Dispatcher
  /** A connection beside the pool, whose connections may all be waiting. */
  readonly #prober: Client
  readonly #silence: SilenceWatch
  /** Requests that wait for a connection, oldest first. */
  readonly #queue = new Set<() => void>()
  #freeConnections: number
  readonly #origin: string
  /** Of a proxy that serves the API under a path. */
  readonly #basePath: string
  readonly #attemptMs: number
  readonly #headers: Readonly<Record<string, string>>
  /** Until this time (`performance.now()`) the endpoint is asked last. */
  #avoidUntil = 0
  #avoidMs = 0

  /** @param url from `normalizeUrl` */
  constructor(
    url: string,
    { connections, attemptMs, mayUseProxy = false, tls = {}, token, suspectAfterMs }: EndpointOptions,
  ) {
    const { origin } = new URL(url)
    this.url = url
    this.#origin = origin
    this.#basePath = url.slice(origin.length)
    this.#attemptMs = attemptMs
    this.#silence = new SilenceWatch(() => this.#probe(), suspectAfterMs)
    this.#headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
    const { ca, certificate: cert, key } = tls
    const options = {
      headersTimeout: attemptMs,
      bodyTimeout: attemptMs,
      connect: { timeout: CONNECT_MS, ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) },
      keepAliveTimeout: 30_000,
    }
    const proxy = mayUseProxy ? proxyFor(new URL(url), process.env) : null
    this.#pool =
      proxy === null ? new Pool(origin, { ...options, connections }) : throughProxy(proxy, { ...options, connections })
    this.#prober = new Client(origin, options)
    // For the pool, 0 means no limit.
    this.#freeConnections = connections || Number.POSITIVE_INFINITY
  }

  get avoided(): boolean {
    return this.isSilent || performance.now() < this.#avoidUntil
  }

  get isSilent(): boolean {
    return this.#silence.isSilent
  }

  /** Does nothing unless the node is silent. */
  askIfBack(): void {
    this.#silence.askIfBack()
  }

  /**
   * Makes one attempt and returns the parsed JSON body.
   * @throws BatonError with the code of the node; UNREACHABLE without an answer, or for an answer without a code
   */
  async request(request: EndpointRequest): Promise<unknown> {
    const { withinMs = Number.POSITIVE_INFINITY, signal } = request
    const endsAt = performance.now() + withinMs
    const unwatch = request.onSilent === undefined ? null : this.#silence.watch(request.onSilent)
    try {
      if (this.#freeConnections > 0) this.#freeConnections -= 1
      else await this.#awaitConnection(withinMs, signal)
      try {
        if (request.isWanted?.() === false) throw this.#unreachable('another node has answered')
        return await this.#send(request, this.#signalOf(endsAt - performance.now(), signal))
      } finally {
        this.#passConnectionOn()
      }
    } finally {
      unwatch?.()
    }
  }

  #awaitConnection(withinMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const leave = (cause: unknown) => {
      this.#queue.delete(resolve)
      reject(this.#unreachable(reasonOf(cause), cause))
    }
    const onAbort = () => leave(signal?.reason)
    const timer = withinMs < TIMER_MAX_MS ? setTimeout(() => leave(timeIsOver()), withinMs) : undefined
    this.#queue.add(resolve)
    if (signal?.aborted === true) onAbort()
    else signal?.addEventListener('abort', onAbort)
    return promise.finally(() => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', onAbort)
    })
  }

  #passConnectionOn(): void {
    const [next] = this.#queue
    if (next === undefined) this.#freeConnections += 1
    else {
      this.#queue.delete(next)
      next()
    }
  }

  async #probe(): Promise<void> {
    const path = `${this.#basePath}${PROBE_PATH}`
    const { body } = await this.#prober.request({ method: 'GET', path, headers: this.#headers })
    await body.dump()
  }

  async #send(request: EndpointRequest, signal: AbortSignal | null): Promise<unknown> {
    const { method, path, body, contentType, alsoGood = [] } = request
    const sentAt = performance.now()
    let status: number
    let text: string
    try {
      const response = await this.#pool.request({
        origin: this.#origin,
        method,
        path: `${this.#basePath}${path}`,
        ...(body === undefined ? {} : { body }),
        ...(signal === null ? {} : { signal }),
        headers: contentType === undefined ? this.#headers : { ...this.#headers, 'content-type': contentType },
      })
      status = response.statusCode
      text = await response.body.text()
    } catch (error) {
      throw this.#unreachable(reasonOf(error), error)
    }
    this.#silence.answered(performance.now() - sentAt)
    if (status !== 200 && !alsoGood.includes(status)) throw this.#codedError(status, text)
    this.#avoidMs = 0
    return this.#parse(text)
  }

  /** @param unreachable it did not answer at all: the time then doubles, because each attempt may last until its time limit */
  avoid(unreachable: boolean): void {
    this.#avoidMs = unreachable ? Math.min(Math.max(AVOID_MS.first, this.#avoidMs * 2), AVOID_MS.most) : AVOID_MS.first
    this.#avoidUntil = performance.now() + this.#avoidMs
  }

  async close(): Promise<void> {
    await Promise.all([this.#pool.destroy(), this.#prober.destroy()])
  }

  /** Null when `attemptMs` applies: the time limits of the pool are accurate to about a second, and cost nothing. */
  #signalOf(withinMs: number, signal: AbortSignal | undefined): AbortSignal | null {
    const limited = withinMs < this.#attemptMs ? AbortSignal.timeout(Math.ceil(Math.max(0, withinMs))) : null
    if (limited === null || signal === undefined) return limited ?? signal ?? null
    return AbortSignal.any([limited, signal])
  }

  #parse(text: string): unknown {
    try {
      return JSON.parse(text)
    } catch (error) {
      throw this.#unreachable('it answered something that is not JSON', error)
    }
  }

  #codedError(status: number, text: string): BatonError {
    let answer: unknown = null
    try {
      answer = JSON.parse(text)
    } catch {
      // A proxy or another server may have answered.
    }
    const who = answer === null ? ', not as a node does: another program or a proxy has its port' : ''
    return codedErrorIn(answer) ?? this.#unreachable(`${describeAnswer(status, answer)}${who}`)
  }

  #unreachable(why: string, cause?: unknown): BatonError {
    return new BatonError('UNREACHABLE', `no answer from ${this.url}: ${why}`, {
      remedy: tlsFailure(cause)?.remedy ?? 'check that the node runs, and that --url is its API address',
      details: { url: this.url },
      cause,
    })
  }
}

/** Whether a request has failed because `withinMs` was over. */
export function isCutShort(error: unknown): boolean {
  return error instanceof BatonError && error.cause instanceof DOMException && error.cause.name === 'TimeoutError'
}

/** What `AbortSignal.timeout` gives as its reason. */
function timeIsOver(): DOMException {
  return new DOMException('the time is over', 'TimeoutError')
}

function throughProxy({ secure, host, port, authorization }: ForwardProxy, options: Agent.Options): ProxyAgent {
  const uri = `${secure ? 'https' : 'http'}://${formatAddress({ host, port })}`
  return new ProxyAgent({
    ...options,
    uri,
    proxyTunnel: true,
    ...(authorization === null ? {} : { token: authorization }),
  })
}

function reasonOf(error: unknown): string {
  const { code, message, name } = error as { code?: string; message?: string; name?: string }
  if (name === 'TimeoutError') return 'it took too long'
  const tls = tlsFailure(error)
  if (tls !== null) return tls.why
  switch (code) {
    case 'ECONNREFUSED':
      return 'the connection was refused'
    case 'UND_ERR_HEADERS_TIMEOUT':
    case 'UND_ERR_BODY_TIMEOUT':
    case 'UND_ERR_CONNECT_TIMEOUT':
      return 'it took too long'
    case 'UND_ERR_SOCKET':
    case 'ECONNRESET':
      return 'the connection closed'
    default:
      return code ?? message ?? String(error)
  }
}
