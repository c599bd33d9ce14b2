/**
 * Passes requests and WebSockets on to workerd. workerd ends when it runs out of files, and keeps a connection until it has handled its request, also if
 * the client has left. So each connection counts here until workerd has answered or closed it (LM2). A library's proxy drops it with the client's.
 */
import { Agent, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse, request as send } from 'node:http'
import type { Socket } from 'node:net'

export interface Forwarded {
  /** With the query. */
  readonly path: string
  readonly body: Uint8Array
  /** Of a request for a WebSocket: the bytes behind its headers. */
  readonly head?: Buffer
  /** Sent in place of an answer with the status 500, which names no cause. */
  readonly cause?: Error | undefined
}

const ANSWER_MS_MAX = 60_000
/** Unused connections to workerd that stay open. */
const SPARE_CONNECTIONS = 16
/** They are about one connection, not about the message. */
const OF_CONNECTION = new Set(['connection', 'keep-alive', 'upgrade', 'transfer-encoding', 'te', 'trailer', 'expect'])
const WEBSOCKET = { connection: 'upgrade', upgrade: 'websocket' }

export class Forwarder {
  readonly #port: number
  readonly #agent = new Agent({ keepAlive: true, maxFreeSockets: SPARE_CONNECTIONS })
  /** Oldest first. */
  readonly #waiting = new Set<() => void>()
  #free: number

  /** @param port of workerd on the loopback interface */
  constructor(port: number, connections: number) {
    this.#port = port
    this.#free = connections
  }

  /** Resolves when workerd is done with the request, or the client has left before its turn. @throws Error when workerd does not answer; `cause` */
  async forward(response: ServerResponse, forwarded: Forwarded): Promise<void> {
    if (!(await this.#takeTurn(response))) return
    try {
      await this.#exchange(response, forwarded)
    } finally {
      this.#passTurnOn()
    }
  }

  #exchange(response: ServerResponse, { path, body, head, cause }: Forwarded): Promise<void> {
    const { method, socket: client } = response.req
    // With a length, even 0, workerd gives a GET a body.
    const length = body.length === 0 ? {} : { 'content-length': body.length }
    const own = head === undefined ? length : WEBSOCKET
    const { 'content-length': _, ...headers } = ofMessage(response.req.headers)
    const target = { host: '127.0.0.1', port: this.#port, agent: head === undefined && this.#agent }
    return new Promise((resolve, reject) => {
      const asked = send({ ...target, method, path, headers: { ...headers, ...own }, timeout: ANSWER_MS_MAX })
      asked.on('timeout', () => asked.destroy(new Error('no answer in time'))).on('error', reject)
      asked.once('response', (answer) => {
        const isReplaced = cause !== undefined && answer.statusCode === 500
        answer.on('error', reject).once('close', () => (isReplaced ? reject(cause) : resolve()))
        if (isReplaced) answer.resume()
        else passAnswer(answer, response)
      })
      asked.once('upgrade', (answer, inner, first) => {
        inner.once('close', resolve)
        if (head === undefined) return void inner.destroy()
        const lines = Object.entries(answer.headers).map(([name, value]) => `${name}: ${value}\r\n`)
        client.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`, 'latin1')
        client.write(first)
        inner.write(head)
        join(client, inner)
      })
      asked.end(body)
    })
  }

  /** False when the client has left meanwhile. */
  async #takeTurn(response: ServerResponse): Promise<boolean> {
    if (response.req.socket.destroyed) return false
    if (this.#free > 0) {
      this.#free--
      return true
    }
    return await new Promise((resolve) => {
      const begin = () => resolve(true)
      this.#waiting.add(begin)
      response.once('close', () => this.#waiting.delete(begin) && resolve(false))
    })
  }

  #passTurnOn(): void {
    const [next] = this.#waiting
    if (next === undefined) this.#free++
    else {
      this.#waiting.delete(next)
      next()
    }
  }
}

function ofMessage(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !OF_CONNECTION.has(name)))
}

/** The answer is read to its end, also when nobody wants it any more. */
function passAnswer(answer: IncomingMessage, response: ServerResponse): void {
  if (response.req.socket.destroyed) return void answer.resume()
  answer.pipe(response.writeHead(answer.statusCode!, ofMessage(answer.headers)))
  response.once('close', () => answer.unpipe().resume())
}

function join(client: Socket, inner: Socket): void {
  const left = () => {
    inner.setTimeout(ANSWER_MS_MAX, () => inner.destroy())
    inner.unpipe().resume().end()
  }
  inner.setTimeout(0).setNoDelay(true)
  inner.on('error', () => inner.destroy()).once('close', () => client.destroySoon())
  if (client.destroyed) left()
  else inner.pipe(client.once('close', left)).pipe(inner)
}
