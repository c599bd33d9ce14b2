/** RL3, RL4: a relay. It takes each connection from the handshake to a session, a stream or a refusal. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Clock } from '@baton/shared/base/clock'
import { exportPrivatePem, generateKeyPair } from '@baton/shared/base/crypto/keys'
import { EventBudget } from '@baton/shared/base/event-budget'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log, LogFields } from '@baton/shared/base/log'
import { replacedBy } from '@baton/shared/core/membership/links'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import { WebSocketServer } from 'ws'
import { http } from '../../../../platform/http/node-http.ts'
import { KeyedQueue } from '../../../../platform/keyed-queue.ts'
import type { Address } from '../../../../platform/sockets/address.ts'
import { remoteHost } from '../../../../platform/sockets/address.ts'
import { SecurePort } from '../../../../platform/sockets/secure-port.ts'
import type { TlsIdentity } from '../../../../platform/sockets/tls-options.ts'
import type { PeerCheck } from '../../../../setup/identity/check-peer.ts'
import { selfSigned } from '../../../../setup/identity/x509-create.ts'
import { HANDSHAKE_MS } from '../../transport/constants.ts'
import { listenAt } from '../../transport/listen-for-peers.ts'
import { sendForbidden } from '../../transport/refusals.ts'
import { type Name, nameOf, RELAY_PATHS, RELAY_REFUSAL_HEADER, type RelayRefusal } from '../protocol.ts'
import { Admitted } from './admitted.ts'
import { Monitor } from './monitor.ts'
import { Sessions } from './sessions.ts'
import { StatementIntake } from './statement-intake.ts'
import { type End, Streams } from './streams.ts'

export interface RelayOptions {
  readonly genesis: Genesis
  readonly dataFolder: string
  /** Port 0: any free one. */
  readonly listen: Address
  readonly monitor: Address | null
  readonly clock: Clock
  readonly log: Log
  /** LM2: connections that have not proved who they are, and streams. */
  readonly places: { readonly strangers: number; readonly streams: number }
  /** How long a call waits for its answer. Default 5 s. */
  readonly callMs?: number
  /** ID8: how long the streams of a node outlast its admission. A revoked master needs them until it is replaced. Default 10 s. */
  readonly graceMs?: number
}

const GRACE_MS = 10_000
const EVENTS_PER_SOURCE = 10
const YEAR_MS = 365 * 24 * 3_600_000

/** @throws BatonError PORT_TAKEN, CONFIG_INVALID, STORAGE_FAILED, DATA_FOLDER_FOREIGN */
export async function startRelay(options: RelayOptions): Promise<Relay> {
  const keys = await generateKeyPair()
  const from = options.clock.wallNow()
  const cert = await selfSigned(keys, { name: 'baton-relay', from, until: from + YEAR_MS })
  const relay = new Relay(options, { key: await exportPrivatePem(keys), cert })
  await relay.listen().catch(async (error) => {
    await relay.stop()
    throw error
  })
  return relay
}

export class Relay {
  readonly #options: RelayOptions
  readonly #port: SecurePort
  readonly #admitted: Admitted
  readonly #intake: StatementIntake
  readonly #sessions: Sessions
  readonly #streams: Streams
  readonly #monitor: Monitor
  readonly #queues = new KeyedQueue<Name>()
  readonly #requests = http.createServer((request, response) => this.#serve(request, response))
  /** A node sends nothing but pings and a closing frame on its session. */
  readonly #upgrader = new WebSocketServer({ noServer: true, clientTracking: false, maxPayload: 128 })
  /** Connections that are neither a session nor a stream yet. */
  readonly #pending = new Map<TLSSocket, PeerCheck | null>()
  readonly #events = new EventBudget<string>({
    told: EVENTS_PER_SOURCE,
    windowMs: LIMITS.attemptWindowMs,
    sources: LIMITS.attemptsRecorded,
  })
  readonly #graces = new Set<NodeJS.Timeout>()

  constructor(options: RelayOptions, tls: TlsIdentity) {
    const { genesis, dataFolder, clock, log, places, callMs = HANDSHAKE_MS } = options
    const silentMs = () => this.#admitted.linkSilenceMs()
    this.#options = options
    this.#admitted = new Admitted(genesis, dataFolder, clock)
    this.#intake = new StatementIntake({ admitted: this.#admitted, log, onNews: () => this.#dismiss() })
    this.#sessions = new Sessions({
      silentMs,
      tell: (fields, sentence) => this.#tell('info', String(fields.peer), fields, sentence),
    })
    this.#streams = new Streams({
      most: places.streams,
      answerMs: callMs,
      // Longer than the nodes wait, so that they decide about a link.
      silentMs: () => 2 * silentMs() + HANDSHAKE_MS,
      onUnanswered: ({ socket }, called) => this.#refuse(socket, 'absent', `${called} has not answered a call`),
      onBytes: (cluster, bytes) => this.#monitor.bytes.inc({ cluster }, bytes),
    })
    this.#monitor = new Monitor({
      sessions: () => this.#sessions.certificates(),
      streams: () => this.#streams.size,
      problem: () => this.#intake.problem,
    })
    this.#port = new SecurePort({
      tls,
      handshakeMs: HANDSHAKE_MS,
      strangers: places.strangers,
      onSecured: (socket) => void this.#check(socket),
      onFailed: ({ reason, why, address }) => this.#report(reason, address.replace(/:\d+$/, ''), why),
    })
    this.#requests.on('upgrade', (request, socket, head) => this.#upgrade(request, socket as TLSSocket, head))
    this.#requests.on('clientError', (error, socket) => this.#refuse(socket as TLSSocket, 'request', error.message))
  }

  async listen(): Promise<void> {
    const { listen, monitor } = this.#options
    await listenAt(this.#port.server, listen, { what: 'for nodes', setting: '--listen' })
    if (monitor !== null)
      await listenAt(this.#monitor.server, monitor, { what: 'for monitoring', setting: '--monitor' })
  }

  port(): number {
    return (this.#port.server.address() as AddressInfo).port
  }

  async stop(): Promise<void> {
    for (const grace of this.#graces) clearTimeout(grace)
    this.#monitor.stop()
    this.#sessions.stop()
    this.#streams.endOf(() => true)
    await this.#port.stop()
  }

  async #check(socket: TLSSocket): Promise<void> {
    this.#pending.set(socket, null)
    const deadline = setTimeout(() => {
      if (!this.#pending.has(socket)) return
      this.#report('timeout', remoteHost(socket), `its request has not ended within ${HANDSHAKE_MS} ms`)
      socket.destroy()
    }, HANDSHAKE_MS)
    socket.once('close', () => {
      clearTimeout(deadline)
      this.#pending.delete(socket)
    })
    const check = await this.#admitted.check(socket)
    if (socket.destroyed) return
    this.#pending.set(socket, check)
    // A certificate that names a node may verify after the statements that this node is about to hand in.
    if (!check.ok && check.node === null) this.#refuse(socket, 'certificate', check.why)
    else this.#requests.emit('connection', socket)
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    const socket = request.socket as TLSSocket
    const check = this.#pending.get(socket)
    if (request.method === 'POST' && request.url === RELAY_PATHS.statements) {
      void this.#intake.serve(request, response, check?.ok ? check.value.cluster : null)
    } else this.#refuse(socket, 'request', 'it has requested no upgrade')
  }

  #upgrade(request: IncomingMessage, socket: TLSSocket, head: Buffer): void {
    const check = this.#pending.get(socket)
    if (!check) return
    // The connection may be older than a revocation.
    const against = check.ok ? this.#objection(check.value) : `${check.node}: ${check.why}`
    if (against !== null) this.#refuse(socket, 'certificate', against)
    else if (head.length > 0) this.#refuse(socket, 'request', 'it has not waited for the answer to its request')
    else if (check.ok) this.#route({ certificate: check.value, socket }, request)
  }

  #route(end: End, request: IncomingMessage): void {
    const { session, call, answer } = RELAY_PATHS
    const path = request.url ?? ''
    if (path === session) void this.#queues.run(nameOf(end.certificate), () => this.#openSession(end, request))
    else if (path.startsWith(call)) this.#call(end, path.slice(call.length) as Name)
    else if (path.startsWith(answer)) this.#answer(end, path.slice(answer.length))
    else this.#refuse(end.socket, 'request', 'it has requested an unknown path')
  }

  #objection(certificate: NodeCertificate): string | null {
    const known = this.#sessions.certificateOf(nameOf(certificate))
    const isReplaced = known !== undefined && known.token === undefined && replacedBy(known, certificate)
    return isReplaced
      ? 'the owner has signed a later certificate'
      : (this.#admitted.objection(certificate)?.why ?? null)
  }

  async #openSession({ certificate, socket }: End, request: IncomingMessage): Promise<void> {
    if (socket.destroyed) return
    if (await this.#sessions.isInUse(certificate)) {
      this.#refuse(socket, 'in-use', 'an earlier session of this node still answers')
    } else if (!this.#sessions.hasRoomFor(certificate)) {
      this.#refuse(socket, 'full', `${LIMITS.nodesPerCluster} other nodes of its cluster have a session`)
    } else {
      this.#upgrader.handleUpgrade(request, socket, Buffer.alloc(0), (webSocket) => {
        this.#accept(socket)
        this.#sessions.add(certificate, webSocket, socket)
      })
    }
  }

  #call(caller: End, called: Name): void {
    if (this.#sessions.certificateOf(called) === undefined) {
      this.#refuse(caller.socket, 'absent', 'it has called a node without a session')
      return
    }
    const ticket = this.#streams.call(caller, called)
    if (ticket === null) {
      this.#refuse(caller.socket, 'full', `there is no place for one more stream to ${called}`)
      return
    }
    this.#accept(caller.socket)
    this.#sessions.send(called, { t: 'call', ticket })
  }

  #answer(answerer: End, ticket: string): void {
    if (this.#streams.answer(answerer, ticket)) this.#accept(answerer.socket)
    else this.#refuse(answerer.socket, 'absent', 'no call waits for its answer')
  }

  #accept(socket: TLSSocket): void {
    this.#pending.delete(socket)
    this.#port.release(socket)
  }

  /** Ends what nodes have here that are admitted no more. */
  #dismiss(): void {
    for (const certificate of this.#sessions.certificates()) {
      const against = this.#admitted.objection(certificate)
      if (against !== null) this.#sessions.end(nameOf(certificate), against.why)
    }
    const grace = setTimeout(() => {
      this.#graces.delete(grace)
      this.#streams.endOf((certificate) => this.#admitted.objection(certificate) !== null)
    }, this.#options.graceMs ?? GRACE_MS)
    this.#graces.add(grace)
  }

  #refuse(socket: TLSSocket, refusal: RelayRefusal, why: string): void {
    if (!socket.writable) return
    const check = this.#pending.get(socket)
    this.#report(refusal, check?.ok ? nameOf(check.value) : remoteHost(socket), why)
    this.#pending.delete(socket)
    sendForbidden(socket, { [RELAY_REFUSAL_HEADER]: refusal })
  }

  #report(reason: string, source: string, why: string): void {
    this.#monitor.refused.inc({ reason })
    this.#tell(
      'warn',
      `${reason} ${source}`,
      { event: 'connection-refused', reason, source, why },
      `${source} is refused: ${why}`,
    )
  }

  /** RG11: nobody can fill the log. The metrics count everything. */
  #tell(level: 'info' | 'warn', source: string, fields: LogFields, sentence: string): void {
    const { log, clock } = this.#options
    this.#events.settle(clock.now())
    if (this.#events.spend(source, clock.now())) log[level](fields, sentence)
  }
}
