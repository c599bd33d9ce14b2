/** Sessions between hosts and the authorities of their clusters. Messages arrive in order, or are lost with the session. */

import type { ClusterId, Generation, NetworkId, NodeId } from '@baton/shared/base/ids'
import { relaysReshapes } from '@baton/shared/core/mastership/election/reporting'
import type { RegistrySend } from '@baton/shared/core/mastership/registry/messages'
import { type UnsignedRequest, unsignedInput } from '@baton/shared/core/mastership/registry/node-requests'
import type { Created } from '@baton/shared/core/mastership/registry/types'
import { shownBy } from '@baton/shared/core/node/restart/registry-memory'
import type { Offer } from '@baton/shared/formats/registry-memory'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { Claim, Reshape } from '@baton/shared/formats/statements/types'
import { showsView, type WorldAuthority } from './authority.ts'
import { type EdgeWay, EdgeWays } from './edge-ways.ts'
import { Handshakes, type Mishaps } from './handshakes.ts'
import type { Host } from './host.ts'
import { WorldMajority } from './majority.ts'
import type { Schedule } from './schedule.ts'
import {
  openCredential,
  openRecord,
  openResignation,
  openSyncSet,
  payloadIn,
  registrationOf,
  signOffer,
  signReshape,
} from './statements.ts'
import type { TwinCopies } from './twins.ts'

/** What the network between hosts and the control plane does to messages, apart from the usual delay. */
export interface EdgeAdversity {
  /** Probability in [0, 1] that a request or an answer is lost. */
  readonly loss: number
  readonly duplication: number
  /** Factor by which messages take longer. */
  readonly slowness: number
  /**
   * Probability in [0, 1] that a copy of a claim, a reshape or a registry view arrives again later, when the registry
   * may have changed. In production this happens through HTTP beside the session, or through a second instance.
   */
  readonly lateness?: number
  /** What goes wrong with the messages that open a session. */
  readonly mishaps?: Mishaps
}

export interface EdgePorts {
  readonly network: NetworkId
  readonly schedule: Schedule
  readonly latencyMs: () => number
  /** Draws from [0, 1). */
  readonly draw: () => number
  readonly hosts: ReadonlyMap<NodeId, Host>
  /** Nodes of which two copies run. Each copy has its own sessions, and the newest session of a name is the valid one. */
  readonly twins: Pick<TwinCopies, 'seconds' | 'everyone'>
  readonly authorities: ReadonlyMap<ClusterId, WorldAuthority>
  /** RG12: linked nodes of any cluster that answer. */
  readonly carriers: (host: Host) => readonly Host[]
}

type Ask = (authority: Pick<WorldAuthority, 'input'>, channel: string) => void

/** Request number where no handler awaits the answer: only the registry in the answer is used. */
const NO_REQUEST = -1
/** Pause between a lost session and the next attempt. */
const RECONNECT_MS = 100
/** Silence of the authority after which a host ends its session, as in the driver. */
const SILENT_MS = 3_000
const LATE_MS = 2_000
/** The channel of a carried request. It is open only while the authority decides. */
const HTTP = 'http'

export class Edge {
  up = true
  adversity: EdgeAdversity = { loss: 0, duplication: 0, slowness: 1 }
  readonly #ports: EdgePorts
  readonly #ways = new EdgeWays()
  readonly #handshakes: Handshakes
  readonly #arrival = new Map<string, number>()
  /** The authority at the other end of each session. */
  readonly #ends = new Map<string, WorldAuthority>()
  #answerOverHttp: (send: RegistrySend, view: RegistryView | null) => void = () => {}
  #sessions = 0

  constructor(ports: EdgePorts) {
    this.#ports = ports
    const { schedule } = ports
    this.#handshakes = new Handshakes({
      schedule,
      authorityOf: (session) => this.#ends.get(session)!,
      peersOf: ({ node, cluster }) =>
        [...ports.hosts.values()].flatMap((one) => (one.cluster === cluster && one.node !== node ? one.node : [])),
      mishaps: () => this.adversity.mishaps,
      toHost: (session, arrive) => this.#inOrder(`<${session}`, arrive),
      toAuthority: (session, arrive) => this.#inOrder(`>${session}`, arrive),
      hearsFrom: (host) => this.#hearsFrom(host),
      reaches: (host) => this.#ways.carries(host.node, 'answers'),
      welcomed: (...welcome) => this.#welcomed(...welcome),
      broke: (host, session) => {
        this.#tellClosed(host, session)
        host.feed({ kind: 'authority', up: false })
        this.#comeBack(host)
      },
    })
  }

  open(host: Host): void {
    const majority = this.#majority(host)
    if (host.alive) majority?.start(host)
    if (!this.up || !host.alive || this.#sessionOf(host) !== null || !this.#ways.isWhole(host.node)) return
    const authority = this.#authority(host)
    if (authority.revoked.has(host.node)) return
    const isAdmitted = () =>
      (authority.state.registry as Created).nodes.has(host.node) ||
      openRecord(host.state.restart.view?.record)?.nodes.some(({ node }) => node === host.node)
    if (host.hasExpiredToken && !isAdmitted()) {
      this.#comeBack(host)
      return
    }
    this.#sessions += 1
    const session = `${host.node}/${host.life}/${this.#sessions}`
    this.#ends.set(session, authority)
    // MJ1: only the directory uses this session.
    if (majority !== null) host.session = session
    else this.#handshakes.begin(host, session)
  }

  /** The node has stored what it answers to this challenge (EL5). */
  answerChallenge(host: Host, challenge: string): void {
    const majority = this.#majority(host)
    if (majority !== null) majority.feed(host, { kind: 'remembered' })
    else this.#handshakes.answer(host, challenge)
  }

  #welcomed(host: Host, session: string, view: RegistryView | null): void {
    host.session = session
    host.feed({ kind: 'authority', up: true })
    this.show(host, shownBy(host.state))
    this.#hear(host, { kind: 'state', session }, view)
  }

  /** RG8: what the node shows, as its authority reads it. */
  show(host: Host, { credential, reshape, memory }: ReturnType<typeof shownBy>): void {
    const { session, node } = host
    if (session === null) return
    const lie = host.inventsView && memory.view && { view: { ...memory.view, generation: 1e6 as Generation } }
    const highest = memory.hearsay ?? credential
    const grant = highest && (openCredential(highest)?.grant ?? null)
    const named = new Set([...(memory.view?.members ?? []), ...(grant ? [grant] : [])].map((one) => one.node))
    const shown = {
      grant,
      reshape: reshape && payloadIn<Reshape>(reshape),
      memory: { ...memory, ...lie, promised: memory.promised && payloadIn<Offer>(memory.promised) },
      record: openRecord(memory.view?.record),
      vouched: [...named].map((one) => registrationOf(this.#ports.hosts.get(one)!)),
    }
    this.#inOrder(`>${session}`, () => {
      if (this.#hearsFrom(host)) this.#ends.get(session)!.input({ kind: 'shown', node, session, ...shown })
    })
  }

  /** The open session, or the one that is being opened. */
  #sessionOf(host: Host): string | null {
    return host.session ?? this.#handshakes.of(host)
  }

  /** The host has ended its session. The authority learns of it when it can be reached. */
  close(host: Host): void {
    const majority = this.#majority(host)
    if (!host.alive) majority?.end(host)
    const session = this.#sessionOf(host)
    if (session === null) return
    host.session = null
    if (majority !== null) return
    this.#handshakes.end(host)
    this.#tellClosed(host, session)
    host.feed({ kind: 'authority', up: false })
  }

  #tellClosed(host: Host, session: string): void {
    const authority = this.#ends.get(session)!
    authority.sessions.delete(session)
    if (!this.#hearsFrom(host)) return
    const { schedule, latencyMs } = this.#ports
    schedule.after(latencyMs(), () => authority.input({ kind: 'sessionClosed', node: host.node, session }))
  }

  /** The authority has ended the session. The host notices and reconnects. */
  dropped(node: NodeId, session: string): void {
    const host = this.#hostOf(node, session)
    if (this.#sessionOf(host) !== session || !this.#ways.carries(node, 'answers')) return
    host.session = null
    this.#handshakes.end(host)
    host.feed({ kind: 'authority', up: false })
    this.#comeBack(host)
  }

  #comeBack(host: Host): void {
    const { life } = host
    this.#ports.schedule.after(RECONNECT_MS * (1 + this.#ports.draw()), () => {
      if (host.life === life) this.open(host)
    })
  }

  cut(host: Host): void {
    this.close(host)
    this.#ways.takeDown(host.node, 'requests')
    this.#ways.takeDown(host.node, 'answers')
  }

  /**
   * One direction stops carrying messages. The session is one connection, so the host ends it after some silence and
   * cannot open another one. Until then, messages in the other direction arrive. If only answers are lost, the
   * authority learns that the session has ended. If requests are lost, it still considers the session open, because a
   * close may never arrive.
   */
  cutOneWay(host: Host, way: EdgeWay): void {
    this.#ways.takeDown(host.node, way)
    const session = this.#sessionOf(host)
    this.#ports.schedule.after(SILENT_MS, () => {
      if (session !== null && this.#sessionOf(host) === session && !this.#ways.isWhole(host.node)) this.close(host)
    })
  }

  mend(host: Host): void {
    this.#ways.mend(host.node)
    this.open(host)
  }

  /** Ends all sessions. The authorities lose what they had only in memory. */
  takeDown(): void {
    this.up = false
    for (const host of this.#ports.twins.everyone()) this.close(host)
  }

  bringUp(): void {
    if (this.up) return
    this.up = true
    for (const authority of this.#ports.authorities.values()) authority.restart()
    for (const host of this.#ports.twins.everyone()) this.open(host)
  }

  /** Delivers a message of an authority to one node over a session. */
  deliver(node: NodeId, session: string, send: RegistrySend, view: RegistryView | null): void {
    if (session === HTTP) {
      this.#answerOverHttp(send, view)
      return
    }
    const host = this.#hostOf(node, session)
    if (this.#sessionOf(host) !== session) return
    // Changed state is sent until it arrives. An answer may be lost for good.
    if (send.kind !== 'broadcast' && send.kind !== 'state' && this.#chance(this.adversity.loss)) return
    const hear = () => {
      if (host.session === session && this.#ways.carries(node, 'answers')) this.#hear(host, send, view)
    }
    this.#inOrder(`<${session}`, hear)
    if (showsView(send) && this.#chance(this.adversity.lateness ?? 0))
      this.#ports.schedule.after(LATE_MS * this.#ports.draw(), hear)
  }

  /** As an answer through a carrier, or in a session that the node has given up and still reads. */
  delay(node: NodeId, send: RegistrySend, view: RegistryView | null): () => void {
    const host = this.#ports.hosts.get(node)!
    const { life } = host
    return () => host.life === life && this.#hear(host, send, view)
  }

  /** The directory tells every node of every cluster about a grant (NW2). */
  broadcast(view: RegistryView): void {
    const grant = openCredential(view.credential)
    if (grant === null) return
    for (const host of this.#ports.twins.everyone()) {
      const { session } = host
      if (session === null) continue
      this.#inOrder(`directory ${session}`, () => {
        if (host.session !== session || !this.#ways.carries(host.node, 'answers')) return
        host.feed({ kind: 'granted', from: null, grants: [grant] })
      })
    }
  }

  /** MJ1: the arbiter nodes of this host's cluster; null when an authority is its arbiter. */
  #majority(host: Host): WorldMajority | null {
    const authority = this.#authority(host)
    return authority instanceof WorldMajority ? authority : null
  }

  report(host: Host, report: Extract<Parameters<WorldAuthority['input']>[0], { kind: 'report' }>['report']): void {
    const majority = this.#majority(host)
    if (majority !== null) majority.feed(host, { kind: 'report', report })
    else {
      this.#toAuthority(host, (authority, session) =>
        authority.input({ kind: 'report', node: host.node, session, report }),
      )
    }
  }

  request(host: Host, request: UnsignedRequest): void {
    this.#toAuthority(host, (authority, channel) =>
      authority.input(unsignedInput(host.node, { channel, request: NO_REQUEST }, request)),
    )
  }

  reshape(host: Host, asked: Omit<Reshape, 'network' | 'cluster' | 'node'>): void {
    const reshape: Reshape = { network: this.#ports.network, cluster: host.cluster, node: host.node, ...asked }
    const ask: Ask = (authority, channel) =>
      authority.input({
        kind: 'reshape',
        from: { channel, request: NO_REQUEST },
        reshape,
        statement: signReshape(reshape),
      })
    if (host.session !== null || this.#majority(host) !== null) this.#toAuthority(host, ask, true)
    else if (relaysReshapes(host.state.election, host.clock.now())) this.#carry(host, ask)
  }

  #unreachable(host: Host, request: number): void {
    const { life } = host
    const outcome = { ok: false, code: 'UNREACHABLE', why: 'no session', retryAfterMs: null, state: null } as const
    this.#ports.schedule.after(5, () => host.life === life && host.feed({ kind: 'claimReply', request, outcome }))
  }

  /** Sends a claim over the host's own session, or through a linked peer that has one. */
  claim(host: Host, request: number, claim: Claim): void {
    const majority = this.#majority(host)
    const resigned = claim.evidence.kind === 'resigned' ? openResignation(claim.evidence.resignation) : null
    if (majority !== null) {
      const from = { channel: host.node, request }
      majority.feed(host, { kind: 'ask', ask: { kind: 'claim', from, claim, resignation: resigned } })
      return
    }
    const ask: Ask = (authority, channel) =>
      authority.input({ kind: 'claim', from: { channel, request }, claim, resignation: resigned })
    if (host.session !== null) this.#toAuthority(host, ask, true)
    else if (!this.#carry(host, ask)) this.#unreachable(host, request)
  }

  /** RG12: a linked node with a session makes the request over HTTP, which is a channel for one answer. False if there is no such node. */
  #carry(author: Host, ask: Ask): boolean {
    const { carriers, schedule, latencyMs } = this.#ports
    const { life } = author
    const carrier = carriers(author).find(({ session }) => session !== null)
    if (carrier === undefined) return false
    const arrive = () => {
      if (!this.#hearsFrom(carrier)) return
      const authority = this.#authority(carrier.cluster === author.cluster ? carrier : author)
      this.#answerOverHttp = (send, view) => {
        const isBack = () => this.#ways.carries(carrier.node, 'answers') && carriers(author).includes(carrier)
        if (send.kind !== 'reply' || this.#chance(this.adversity.loss)) return
        schedule.after(2 * latencyMs(), () => author.life === life && isBack() && this.#hear(author, send, view))
      }
      authority.sessions.set(HTTP, author.node)
      ask(authority, HTTP)
      authority.sessions.delete(HTTP)
    }
    if (this.#chance(this.adversity.loss)) return true
    schedule.after(2 * latencyMs() * this.adversity.slowness, arrive)
    this.#comesLate(arrive)
    return true
  }

  #hear(host: Host, send: RegistrySend, view: RegistryView | null): void {
    const grant = view === null ? null : openCredential(view.credential)
    const syncSet = view?.recorded ? openSyncSet(view.recorded) : undefined
    const statement = showsView(send) && view?.reshape
    const reshape = statement ? { statement, reshape: payloadIn<Reshape>(statement) } : undefined
    const learn = () => {
      if (grant !== null) host.feed({ kind: 'granted', from: null, grants: [grant] })
    }
    switch (send.kind) {
      case 'heard':
        host.feed({
          kind: 'heardByAuthority',
          report: send.report,
          version: view?.version ?? (0 as never),
          claimAfterMs: send.claimAfterMs ?? 0,
        })
        return
      case 'broadcast':
      case 'state':
        learn()
        if (view !== null) host.feed({ kind: 'view', view, reshape, syncSet })
        return
      case 'reply': {
        learn()
        const { request } = send.to
        const { outcome } = send
        if (request === NO_REQUEST) {
          if (view !== null) host.feed({ kind: 'view', view, reshape, syncSet })
        } else if (!outcome.ok)
          host.feed({ kind: 'claimReply', request, outcome: { ...outcome, state: view }, reshape })
        else if (view !== null) host.feed({ kind: 'claimReply', request, outcome: { ok: true, state: view }, reshape })
        return
      }
      case 'wantShown':
        host.feed({ kind: 'wantShown', offer: send.offer && signOffer(send.offer) })
        return
      case 'wantReport':
        host.feed({ kind: 'wantReport' })
        return
      case 'sessionClosed':
        host.feed({ kind: 'sessionClosed', node: send.node })
        return
      case 'closeSession':
      case 'directory':
        return
    }
  }

  /** A message that has left arrives even if its host dies meanwhile, unless the direction is cut first. */
  #toAuthority(host: Host, act: Ask, mayComeLate = false): void {
    const { session } = host
    const majority = this.#majority(host)
    if (majority !== null) {
      act({ input: (ask) => majority.feed(host, { kind: 'ask', ask }) }, host.node)
      return
    }
    if (session === null) return
    if (this.#chance(this.adversity.loss)) return
    const arrive = () => {
      if (this.#hearsFrom(host)) act(this.#ends.get(session)!, session)
    }
    this.#inOrder(`>${session}`, arrive)
    if (mayComeLate) this.#comesLate(arrive)
    if (this.#chance(this.adversity.duplication)) this.#inOrder(`>${session}`, arrive)
  }

  #comesLate(arrive: () => void): void {
    if (this.#chance(this.adversity.lateness ?? 0)) this.#ports.schedule.after(LATE_MS * this.#ports.draw(), arrive)
  }

  #hearsFrom({ node }: Host): boolean {
    return this.up && this.#ways.carries(node, 'requests')
  }

  #chance(probability: number): boolean {
    return probability > 0 && this.#ports.draw() < probability
  }

  #inOrder(way: string, arrive: () => void): void {
    const { schedule, latencyMs } = this.#ports
    const at = Math.max(schedule.now + latencyMs() * this.adversity.slowness, this.#arrival.get(way) ?? 0)
    this.#arrival.set(way, at)
    schedule.after(at - schedule.now, arrive)
  }

  /** The copy of the node that owns this session. */
  #hostOf(node: NodeId, session: string): Host {
    const second = this.#ports.twins.seconds.get(node)
    return second !== undefined && this.#sessionOf(second) === session ? second : this.#ports.hosts.get(node)!
  }

  #authority(host: Host): WorldAuthority {
    return host.address ?? this.#ports.authorities.get(host.cluster)!
  }
}
