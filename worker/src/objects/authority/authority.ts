/** Connects the parts of one cluster's authority: sessions, decisions, messages. */

import { unreachable } from '@baton/shared/base/assert'
import type { Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { limitInException } from '@baton/shared/base/platform-limit'
import { failure, type Result } from '@baton/shared/base/result'
import type { ForeignSilenceOf } from '@baton/shared/core/mastership/audit/types'
import { alertOf } from '@baton/shared/core/mastership/registry/alerts'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { MastersTally, RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import { operatorInput, type ToAuthority, unsignedInput } from '@baton/shared/core/mastership/registry/node-requests'
import { isInTheWay } from '@baton/shared/core/mastership/registry/operators/self-restore'
import { whyFormer } from '@baton/shared/core/membership/standing'
import type { OrderView } from '@baton/shared/formats/registry-view'
import { verifyAccessToken } from '@baton/shared/trust/access-token'
import { policyOf } from '@baton/shared/trust/policy-changes'
import { claimInput, reshapeInput } from '@baton/shared/trust/signed-requests'
import type { Probed } from '@baton/shared/wire/control'
import { parseToAuthority } from '@baton/shared/wire/control-schemas'
import { EventLog } from '../../adapters/event-log.ts'
import { writeMeta } from '../../adapters/meta.ts'
import type { Sql } from '../../adapters/sql.ts'
import { standAside } from '../../standing-aside.ts'
import type {
  EventsQuery,
  KnownNodes,
  OperatorAnswer,
  OperatorCall,
  OperatorRequest,
  OrderAnswer,
  RequestAnswer,
  StatementKindOverHttp,
  UnreadRequest,
} from '../authority-api.ts'
import type { DirectoryApi } from '../directory-api.ts'
import { Mirror } from './arbiter-nodes/mirror.ts'
import { RemoteArbiter } from './arbiter-nodes/remote-arbiter.ts'
import { Cuts } from './network/cuts.ts'
import { DirectoryLink } from './network/directory-link.ts'
import type { Notices } from './network/notices.ts'
import { Revoker } from './network/revoker.ts'
import { ShownStatements } from './network/shown-statements.ts'
import { AlertPost } from './operators/alert-post.ts'
import { EventWaiters } from './operators/event-waiters.ts'
import { Insight } from './operators/insight.ts'
import { knownNodes, neverStarted } from './operators/known-nodes.ts'
import { LastingAlerts } from './operators/lasting-alerts.ts'
import { Operators } from './operators/operators.ts'
import { Sightings } from './operators/sightings.ts'
import { Credentials } from './registry/credentials.ts'
import { Decider, type Taken } from './registry/decider.ts'
import { KeptEvents } from './registry/kept-events.ts'
import { orderAnswer } from './registry/order-answer.ts'
import { Outbox, replyOf } from './registry/outbox.ts'
import type { Registrar } from './registry/registrar.ts'
import { RegistryLog } from './registry/registry-log.ts'
import { nodeKeys } from './registry/statements.ts'
import { type AdmissionParts, acceptCertificate } from './sessions/admission.ts'
import { Attempts } from './sessions/attempts.ts'
import { Enrolment } from './sessions/enrolment.ts'
import { Entrance, type EntranceParts } from './sessions/entrance.ts'
import { Lanes } from './sessions/lanes.ts'
import { Refusals } from './sessions/refusals.ts'
import { SignedRequests } from './sessions/signed-requests.ts'
import { type Attachment, attachmentOf, CLOSE } from './sessions/sockets.ts'

const DIRECTORY_RETRY_MS = 1_000
const ARBITER_HERE = 'the authority keeps the registry of this cluster, not its nodes'

export interface AuthorityParts
  extends Omit<EntranceParts, 'decider' | 'directory' | 'outbox' | 'admission' | 'enrolment' | 'attempts' | 'notices'> {
  readonly sql: Sql
  readonly notices: Notices
  readonly directory: () => DirectoryApi
}

type Open = Extract<Attachment, { phase: 'open' }>

export class Authority {
  readonly #parts: AuthorityParts
  readonly #decider: Registrar
  /** MJ1: null when the authority itself keeps the registry. */
  readonly #remote: RemoteArbiter | null
  readonly #credentials: Credentials
  readonly #outbox: Outbox
  readonly #directory: DirectoryLink
  readonly #entrance: Entrance
  readonly #shown: ShownStatements
  /** Null for a cluster with arbiter nodes, whose master the control plane does not move (SP2). */
  readonly #cuts: Cuts | null
  readonly #admission: AdmissionParts
  readonly #enrolment: Enrolment
  readonly #refusals: Refusals
  readonly #revoker: Revoker
  readonly signedRequests: SignedRequests
  readonly insight: Insight
  readonly owners: Notices['owners']
  readonly #lanes = new Lanes(LIMITS.controlQueueFrames)
  readonly #operators: Operators
  readonly #alerts: AlertPost
  /** Null without a webhook. */
  readonly #lasting: LastingAlerts | null
  readonly #waiters: EventWaiters
  readonly #sightings: Sightings
  readonly #kept: KeptEvents
  #requests = 0
  #lookedAt = 0
  #silence: ReturnType<typeof setTimeout> | null = null
  #probedAt: number

  constructor(parts: AuthorityParts) {
    this.#parts = parts
    this.#probedAt = parts.clock.now()
    this.#alerts = new AlertPost({
      sql: parts.sql,
      network: parts.config.genesis.network,
      cluster: parts.cluster.cluster,
      webhook: parts.config.webhook,
      backstop: parts.backstop,
      now: () => parts.clock.wallNow(),
      diagnose: async () => {
        const answer = await parts.directory().diagnosis()
        return answer.ok ? answer.value : undefined
      },
    })
    this.#waiters = new EventWaiters(parts.sql, (call) => this.admit(call))
    const events = new EventLog(parts.sql, () => this.recorded())
    this.#lasting = parts.config.webhook && this.#lastingAlerts(events)
    const sightings = new Sightings(() => this.#decider.state, parts.clock)
    this.#sightings = sightings
    const log = new RegistryLog({
      clock: parts.clock,
      append: (event) => {
        const code = alertOf(event)
        this.#alerts.enter(events.append(parts.clock.wallNow(), sightings.measured(event)), code)
        if (code !== null) this.#lasting?.raised(code)
      },
      note: (event) => events.append(parts.clock.wallNow(), event),
    })
    const mirror = parts.cluster.arbiter === undefined ? null : new Mirror({ ...parts, log })
    this.#decider = mirror ?? new Decider(parts.sql, parts.clock, log)
    this.#credentials = new Credentials(parts.config, mirror)
    const [decider, credentials] = [this.#decider, this.#credentials]
    this.#directory = new DirectoryLink(parts, this.#credentials)
    const stuck = () => [...this.#alerts.stuck(), ...this.#directory.stuck()]
    this.insight = new Insight({ ...parts, decider, credentials, sightings, stuck })
    this.#outbox = new Outbox(parts.sockets, this.#credentials, () => this.#settleDirectory())
    const { sql, clock, notices } = parts
    this.owners = () => notices.owners()
    this.#operators = new Operators(this.#decider, clock, notices.revocations)
    this.#enrolment = new Enrolment(sql, clock, events, notices.revocations)
    const attempts = new Attempts(sql, clock, events, this.#alerts)
    this.#refusals = new Refusals(attempts, parts.sockets)
    this.#admission = {
      genesis: notices.trust,
      cluster: parts.cluster.cluster,
      revocations: notices.revocations,
      registry: () => this.#decider.state.registry,
    }
    const admitting = { admission: this.#admission, enrolment: this.#enrolment, attempts }
    this.signedRequests = new SignedRequests({
      sql,
      events,
      clock,
      authority: parts.config.authority,
      ...admitting,
      onRenewed: (...renewed) => this.#renewed(...renewed),
    })
    this.#entrance = new Entrance({
      ...parts,
      ...admitting,
      decider: this.#decider,
      directory: this.#directory,
      outbox: this.#outbox,
      notices: () => notices.all(),
    })
    this.#revoker = new Revoker({
      notices,
      clock,
      sockets: parts.sockets,
      directory: this.#directory,
      decider: this.#decider,
      settle: (taken) => this.#settle(taken),
    })
    this.#shown = new ShownStatements({
      ...parts,
      refusals: this.#refusals,
      enrolment: this.#enrolment,
      onRecalled: () => this.#revoker.enforce(),
      trust: notices.trust,
      directory: this.#directory,
      registry: () => this.#decider.state.registry,
      decide: (input) => this.#decide(input),
    })
    this.#cuts =
      mirror === null ? new Cuts({ decider, directory: this.#directory, decide: (input) => this.#decide(input) }) : null
    const nodes = { ...parts, trust: notices.trust, refusals: this.#refusals, view: () => this.insight.view() }
    this.#remote = mirror && new RemoteArbiter({ ...nodes, mirror, onGrant: () => this.#settleDirectory() })
    this.#kept = new KeptEvents(parts, () => this.#decider.state.registry, this.#alerts)
    const { cluster, founder, policy } = parts.cluster
    const network = parts.config.genesis.network
    this.#decider.take({ kind: 'create', network, cluster, founder, policy })
    const resumed = parts.sockets.open().map(({ node, id }) => ({ kind: 'sessionOpened', node, session: id }) as const)
    this.#settle(this.#decider.take(...resumed))
    this.#revoker.enforce()
    void this.#revoker.recertify()
    void this.#revoker.poll()
    void this.#shown.askDirectory().then(() => this.#settleDirectory())
  }

  #lastingAlerts(events: EventLog): LastingAlerts {
    const { sql, backstop, clock, cluster } = this.#parts
    return new LastingAlerts({
      sql,
      backstop,
      now: () => clock.wallNow(),
      // An alert about the webhook would wait behind the one that it is about, and displace it.
      active: () => this.insight.explain().alerts.filter(({ code }) => code !== 'webhook-stuck'),
      raise: ({ code, why }) => {
        const event = { event: 'alert-raised', who: cluster.cluster, why, code: null, evidence: { alert: code } }
        this.#alerts.enter(events.append(clock.wallNow(), event), code)
      },
    })
  }

  /** Runs after every recorded event, whichever part recorded it: wakes requests that wait for events, and delivers alerts. */
  recorded(): void {
    this.#waiters.wake()
    void this.#alerts.deliver()
  }

  accept(socket: WebSocket, source: string): void {
    this.#entrance.challenge(socket, source)
  }

  /** RG14. It stores nothing, and sets no alarm. */
  answerProbe(socket: WebSocket, challenge: string): void {
    const probed: Probed = { hasSession: this.#parts.sockets.open().some((session) => session.challenge === challenge) }
    socket.accept()
    socket.send(JSON.stringify(probed))
    socket.close(CLOSE.normal)
  }

  /** Resolves when the frame has been processed. */
  async receive(socket: WebSocket, frame: string | ArrayBuffer): Promise<void> {
    const done = this.#lanes.run(attachmentOf(socket).id, () =>
      this.#frame(socket, frame).catch((error: unknown) => this.#failed(socket, error)),
    )
    if (done === null) {
      const { close, why } = this.#refusals.flood(socket)
      return this.closed(socket, close, why)
    }
    await done
    if (this.#parts.clock.now() - this.#lookedAt < DIRECTORY_RETRY_MS) return
    this.deadlines()
    // RC3: if all nodes fall silent, their last log lengths must be written before this object hibernates. A timer is billed, so only the object of a
    // network of one member has it: other members can tell an old log.
    if (this.#remote !== null || this.#parts.notices.trust.clusters.length > 1) return
    if (this.#silence !== null) clearTimeout(this.#silence)
    this.#silence = setTimeout(
      () => this.deadlines(),
      Math.max(LIMITS.standbySilentMs, policyOf(this.#admission.genesis, this.#parts.cluster).policy.masterTtlMs) +
        2 * DIRECTORY_RETRY_MS,
    )
  }

  /** Handles a socket that has closed or failed, or that the authority gives up. */
  closed(socket: WebSocket, code: number, reason: string): void {
    const attachment = attachmentOf(socket)
    this.#parts.sockets.closeSocket(socket, code, reason)
    if (attachment.phase !== 'open') return
    const { node, id } = attachment
    this.#remote?.asks.closed(id)
    const closed = { kind: 'sessionClosed', node, session: id } as const
    // The close may have woken this object. Then the socket was not among the resumed ones.
    const unseen = !this.#decider.state.hearing.sessions.has(node)
    this.#settle(this.#decider.take(...(unseen ? [{ ...closed, kind: 'sessionOpened' } as const, closed] : [closed])))
    this.#lasting?.look()
  }

  /** Checks all deadlines. Called by the alarm and after messages. */
  deadlines(): void {
    this.#lookedAt = this.#parts.clock.now()
    const next = this.#parts.sockets.expire(this.#parts.clock.wallNow(), (socket) =>
      this.#entrance.refuse(socket, 'CHALLENGE_INVALID', 'the challenge was not answered in time'),
    )
    if (next !== null) this.#parts.backstop.wakeAt(next)
    this.#operators.tellUntold()
    this.#settle(this.#decider.take({ kind: 'tick' }))
    this.#settleDirectory()
    this.#lasting?.look()
    void this.#alerts.deliver()
  }

  async request(
    kind: StatementKindOverHttp,
    statement: string,
    certificate: string,
    source: string,
  ): Promise<RequestAnswer> {
    const certified = await acceptCertificate(this.#admission, certificate, this.#parts.clock.wallNow())
    if (!certified.ok) return this.#refusals.request(certified, source)
    const { node, key } = certified.value.certificate
    if (!this.#enrolment.has(certified.value)) {
      return this.#refusals.request(failure('UNKNOWN_NODE', `${node} has not joined the cluster yet`), source)
    }
    const nodes = nodeKeys(this.#decider.state.registry)
    this.#requests += 1
    const from = { channel: `http-${this.#requests}`, request: this.#requests }
    const verify = kind === 'claim' ? claimInput : reshapeInput
    const input = await verify(this.#parts.config.trust, statement as Jws, from, (of) =>
      of === node ? key : nodes(of),
    )
    if (!input.ok) return this.#refusals.request(input, source, node)
    const taken = this.#decider.take(input.value)
    const answer = this.#outbox.answerTo(from.channel)
    this.#settle(taken)
    return answer
  }

  unread(request: UnreadRequest, source: string): void {
    this.#refusals.unread(request, source)
  }

  /** Notices from the directory (ID8). */
  async notices(statements: readonly Jws[]): Promise<void> {
    await this.#revoker.take(statements, null)
  }

  events(query: EventsQuery, caller: OperatorCall): Promise<Result<readonly ChainedEvent[]>> {
    return this.#waiters.page(query, caller)
  }

  nodes(): KnownNodes {
    const { state } = this.#decider
    const { cluster, genesis, revocations } = this.#admission
    return {
      recordedPolicy: state.registry.status === 'absent' ? 0 : (state.registry.policyChange?.sequence ?? 0),
      nodes: knownNodes(cluster, state, this.#parts.clock.now()),
      neverStarted: neverStarted({ cluster, trust: genesis, revocations, state, uses: this.#enrolment.uses() }),
    }
  }

  admit(call: OperatorCall): Result<null> {
    return this.#operators.admit(call)
  }

  async admitReader(token: Jws) {
    const { genesis: trust, revocations, cluster } = this.#admission
    const former = whyFormer(trust, cluster)
    if (former !== null) return failure('FORMER_MEMBER', former)
    return verifyAccessToken({ trust, revocations }, 'registry', token, this.#parts.clock.wallNow())
  }

  async operate(request: OperatorRequest): Promise<OperatorAnswer> {
    const { operator, action } = request
    // ID7: the Worker has checked the token, but it may have been revoked since.
    const admitted = this.admit({ call: `act ${action.act}`, operator, refusal: null })
    if (!admitted.ok) return { ...admitted, retryAfterMs: null, state: null, events: [] }
    const answered = (await this.#remote?.operate(request)) ?? null
    if (answered !== null) return answered
    this.#requests += 1
    const from = { channel: `http-${this.#requests}`, request: this.#requests }
    const input = { ...operatorInput(operator, request), from }
    if (request.dryRun) return this.insight.consider(input)
    const taken = this.#decider.take(input)
    const answer = this.#outbox.answerTo(from.channel)
    this.#settle(taken)
    return { ...(await answer), events: taken.events }
  }

  foreignSilence({ reporters, clusters, silentForMs }: ForeignSilenceOf): void {
    this.#remote?.asks.silence({ reporters, clusters, silentForMs })
    this.#decide({ kind: 'foreignSilence', reporters, clusters, silentForMs })
  }

  /** PL2: the arbiter nodes store it, if the cluster has them. */
  async tally(tally: MastersTally): Promise<void> {
    const input = { kind: 'tally', ...tally } as const
    if (this.#remote === null) this.#decide(input)
    else await this.#remote.asks.ask(input)
  }

  async order(order: OrderView, bars: boolean): Promise<OrderAnswer> {
    if (this.#remote !== null) return this.#remote.order(order, bars)
    const { id, node, cause, why } = order
    const taken = this.#decider.take({ kind: 'order', id, node, cause, why, bars })
    this.#settle(taken)
    return orderAnswer(taken, id)
  }

  masters(version: number, table: Jws): void {
    if (!this.#directory.take(version, table)) return
    this.#parts.sockets.broadcast({ t: 'masters', table })
    void this.#shown.hearDirectory()
  }

  async #frame(socket: WebSocket, frame: string | ArrayBuffer): Promise<void> {
    if (!this.#parts.sockets.has(socket)) return
    this.#probeStorage()
    const attachment = attachmentOf(socket)
    const parsed =
      typeof frame === 'string'
        ? parseToAuthority(frame)
        : failure('BAD_REQUEST', 'frames on this link must be JSON text')
    if (attachment.phase !== 'open') {
      if (!parsed.ok) return this.#entrance.refuse(socket, parsed.code, parsed.why)
      return this.#entrance.greet(socket, attachment, parsed.value)
    }
    if (!parsed.ok) return this.#refusals.frame(attachment, parsed)
    await this.#message(socket, attachment, parsed.value)
  }

  /** RG14: a quiet cluster stores nothing. While this write fails, every frame repeats it, so no node keeps a session. */
  #probeStorage(): void {
    const { sql, clock } = this.#parts
    if (this.#remote !== null || clock.now() - this.#probedAt < LIMITS.probeEveryMs) return
    sql.transaction(() => writeMeta(sql, 'probed-at', String(clock.wallNow())))
    this.#probedAt = clock.now()
  }

  /** CP5: a limit of the account or a full disk stops the database, and leaves sessions open. Their nodes would count on a failover. */
  #failed(socket: WebSocket, error: unknown): void {
    const limit = limitInException(error)
    if (limit === null) throw error
    console.error(limit.message)
    this.#probedAt = 0
    this.#parts.sockets.send(attachmentOf(socket).id, { t: 'refused', code: limit.code, why: limit.message })
    this.closed(socket, CLOSE.refused, limit.code)
  }

  async #message(socket: WebSocket, open: Open, message: ToAuthority): Promise<void> {
    const { id, node } = open
    switch (message.t) {
      case 'hello':
        return this.#refusals.frame(open, failure('PEER_UNEXPECTED', 'the session is already open'))
      case 'report': {
        const { t: _, engine, ...report } = message
        this.#sightings.reported(node, report.height, engine)
        this.#decide({ kind: 'report', node, session: id, report })
        return void this.#cuts?.tell()
      }
      case 'claim':
        return this.#statement(open, message.request, claimInput, message.claim)
      case 'reshape':
        return this.#statement(open, message.request, reshapeInput, message.reshape)
      case 'confirm':
      case 'recovered':
      case 'verified':
      case 'switchover':
      case 'masterError':
        return this.#decide(unsignedInput(node, { channel: id, request: message.request }, message))
      case 'shown':
        return this.#shown.shown(socket, open, message)
      case 'notices':
        return this.#refusals.notices(open, await this.#revoker.learn(message.notices))
      // Does not wait for the directory: a slow one must not hold up the node's reports.
      case 'results':
        return void this.#directory.results(message.report, node)
      case 'findings':
        return void this.#directory.findings(message.findings, node)
      case 'mirror':
      case 'asked':
        if (this.#remote === null) return this.#refusals.frame(open, failure('PEER_UNEXPECTED', ARBITER_HERE))
        return message.t === 'mirror' ? this.#remote.mirrored(open, message) : this.#remote.asked(open, message)
      case 'here':
        return this.#entrance.here(message.question)
      case 'getEvents':
      case 'events': {
        const answer = await this.#kept.answer(message)
        return void (answer && this.#parts.sockets.send(id, answer))
      }
      case 'getMasters':
        return void this.#sendMasters(id)
      default:
        unreachable(message)
    }
  }

  async #statement(open: Open, request: number, verify: typeof claimInput, jws: Jws): Promise<void> {
    const { registry } = this.#decider.state
    const input = await verify(this.#parts.config.trust, jws, { channel: open.id, request }, nodeKeys(registry))
    if (input.ok) return this.#decide(input.value)
    this.#refusals.statement(open, input)
    const view = registry.status === 'founded' ? await this.#credentials.view(registry) : null
    this.#parts.sockets.send(open.id, replyOf(request, { ...input, retryAfterMs: null }, view))
  }

  /** NW2: answers a poll with the directory's table, and sends the directory what it lacks. */
  async #sendMasters(id: string): Promise<void> {
    const { config, sockets } = this.#parts
    await this.#shown.askDirectory()
    this.#settleDirectory()
    void this.#revoker.catchUp()
    sockets.send(id, { t: 'masters', table: await this.#directory.table(config.genesis.network, config.authority) })
  }

  /** The session stays open. The registry needs the new expiry, which elections are checked against. */
  #renewed(node: NodeId, certificate: Jws, expiresAt: UnixMs): void {
    const { registry } = this.#decider.state
    const registered = registry.status === 'founded' ? registry.nodes.get(node) : undefined
    if (registered === undefined) return
    this.#decide({ kind: 'memberSeen', member: { ...registered, certificate, expiresAt }, nonce: '' })
  }

  #decide(input: RegistryInput): void {
    this.#settle(this.#decider.take(input))
  }

  #settle(taken: Taken): void {
    if (taken.sends.some(({ kind }) => kind === 'directory')) queueMicrotask(() => this.#revoker.enforce())
    if (taken.tickAfterMs !== null) this.#parts.backstop.wakeAt(this.#parts.clock.wallNow() + taken.tickAfterMs)
    if (taken.sends.length > 0) void this.#outbox.deliver(taken)
    this.#shown.settled(taken.registry)
    if (taken.events.some(({ event }) => event === 'claim-refused' || event === 'reshape-refused')) {
      const { cluster, clock } = this.#parts
      standAside(cluster.cluster, () => isInTheWay(this.#decider.state, clock.now()), Date.now())
    }
  }

  #settleDirectory(): void {
    const { registry } = this.#decider.state
    if (!this.#directory.owes(registry)) return
    // If this object is stopped before the directory has answered, the alarm starts it again.
    this.#parts.backstop.wakeAt(this.#parts.clock.wallNow() + DIRECTORY_RETRY_MS)
    void this.#directory.tell(() => this.#decider.state.registry)
  }
}
