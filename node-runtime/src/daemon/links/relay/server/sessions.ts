/** RL3: the nodes that can be called at this relay. Each has one session, and hears who else has one. */
import type { TLSSocket } from 'node:tls'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import { replacedBy } from '@baton/shared/core/membership/links'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { WebSocket } from 'ws'
import { watchSilence } from '../../../../platform/sockets/silent-socket.ts'
import { answers } from '../../transport/answers.ts'
import { ANSWER_MS } from '../../transport/constants.ts'
import { type Name, NEWS_BYTES, type News, nameOf } from '../protocol.ts'

interface Session {
  readonly certificate: NodeCertificate
  readonly webSocket: WebSocket
}

export interface SessionsOptions {
  readonly silentMs: () => number
  /** Called when a session opens or ends. */
  readonly tell: Log['info']
}

const CLOSE_ABNORMAL = 1_006
/** News that a node has not read yet. */
const UNREAD_BYTES_MAX = 2 * NEWS_BYTES

export class Sessions {
  readonly #options: SessionsOptions
  readonly #open = new Map<Name, Session>()
  #asked = 0

  constructor(options: SessionsOptions) {
    this.#options = options
  }

  certificates(): readonly NodeCertificate[] {
    return [...this.#open.values()].map(({ certificate }) => certificate)
  }

  certificateOf(name: Name): NodeCertificate | undefined {
    return this.#open.get(name)?.certificate
  }

  /** As in ID9, an earlier session stays as long as it answers. It gives way to a later certificate of the owner. Never rejects. */
  async isInUse(certificate: NodeCertificate): Promise<boolean> {
    const earlier = this.#open.get(nameOf(certificate))
    if (earlier === undefined) return false
    if (certificate.token === undefined && replacedBy(certificate, earlier.certificate)) return false
    return answers(earlier.webSocket, `baton-still-there ${++this.#asked}`, ANSWER_MS)
  }

  /** LM3: an owner can certify any number of nodes. */
  hasRoomFor({ cluster, node }: NodeCertificate): boolean {
    return (
      this.certificates().filter((one) => one.cluster === cluster && one.node !== node).length < LIMITS.nodesPerCluster
    )
  }

  add(certificate: NodeCertificate, webSocket: WebSocket, socket: TLSSocket): void {
    const name = nameOf(certificate)
    const session = { certificate, webSocket }
    const end = (why: string, reset = false) => {
      if (this.#open.get(name) === session) this.end(name, why, reset)
    }
    this.end(name, 'a new session has replaced it')
    this.#broadcast({ t: 'here', names: [name] })
    this.#open.set(name, session)
    webSocket.on('message', () => end('it has broken the protocol'))
    webSocket.on('error', () => end('it has broken the protocol'))
    webSocket.on('close', (code) => end('its connection has closed', code === CLOSE_ABNORMAL))
    // Each ping causes an answer, which the node may leave unread.
    webSocket.on('ping', () => this.#endIfFull(name))
    watchSilence(socket, {
      silentMs: this.#options.silentMs,
      ping: () => webSocket.ping(),
      onSilent: () => end('it is silent'),
    })
    this.#options.tell({ event: 'session-opened', peer: name, address: socket.remoteAddress }, `${name} has a session`)
    this.send(name, { t: 'here', names: [...this.#open.keys()] })
  }

  /** False if that node has no session. */
  send(to: Name, news: News): boolean {
    this.#open.get(to)?.webSocket.send(JSON.stringify(news))
    this.#endIfFull(to)
    return this.#open.has(to)
  }

  end(name: Name, why: string, reset = false): void {
    const session = this.#open.get(name)
    if (session === undefined) return
    this.#open.delete(name)
    session.webSocket.terminate()
    this.#options.tell({ event: 'session-ended', peer: name, why }, `the session of ${name} has ended: ${why}`)
    this.#broadcast({ t: 'gone', name, reset })
  }

  /** Tells no node that another one has gone, because none has crashed. */
  stop(): void {
    const sessions = [...this.#open.values()]
    this.#open.clear()
    for (const { webSocket } of sessions) webSocket.terminate()
  }

  #broadcast(news: News): void {
    for (const name of this.#open.keys()) this.send(name, news)
  }

  #endIfFull(name: Name): void {
    if ((this.#open.get(name)?.webSocket.bufferedAmount ?? 0) > UNREAD_BYTES_MAX) this.end(name, 'it does not read')
  }
}
