/** The link to the authority: one session at a time, and HTTP while there is none. Implements the port in `shared/src/wire/control-link.ts`. */

import { jitter, pauseAfter } from '@baton/shared/base/backoff'
import type { Clock } from '@baton/shared/base/clock'
import type { ClusterId, SiteId, UnixMs } from '@baton/shared/base/ids'
import type {
  CarriedReply,
  ControlLink,
  ControlLinkHandler,
  ControlNotice,
  ControlReply,
  ControlRequest,
  SignedKind,
  SignedRequest,
} from '@baton/shared/wire/control-link'
import { RoundTrip } from '../../../platform/round-trip.ts'
import { Awaited } from './awaited.ts'
import {
  HANDSHAKE_MS,
  HANDSHAKE_MS_MAX,
  OUTAGE_ATTEMPTS,
  RECONNECT,
  REQUEST_MS,
  SESSION_UNANSWERED_MS,
} from './constants.ts'
import { refusal, unreachable } from './http-answer.ts'
import { HttpMasters, postSigned, Silence } from './over-http.ts'
import { Session, type SessionFrame, type SessionIdentity, type Welcome } from './session.ts'

export interface ControlLinkOptions {
  /** `http://` or `https://` address of the control plane, without a slash at its end. */
  readonly authorityUrl: string
  readonly identity: SessionIdentity
  readonly clock: Clock
  readonly handler: ControlLinkHandler
  /** A session that leaves a report, or a ping, unanswered for this long is dropped. Default 3 s. */
  readonly silentAfterMs?: number
  /** Called with the time of the control plane, from its answer to each request for a session. */
  readonly onTime?: (theirs: UnixMs) => void
}

export function controlLink(options: ControlLinkOptions): ControlLink {
  return new WebSocketControlLink(options)
}

/** What the control plane has said before a session ended. */
type Answer = 'none' | 'lasting-outage' | 'refusal'

/** Time limits are at least twice the slowest answer of this time. */
const SLOWEST_OF_MS = 90_000

class WebSocketControlLink implements ControlLink {
  readonly #options: ControlLinkOptions
  readonly #awaited: Awaited
  readonly #masters: HttpMasters
  readonly #silence: Silence
  #session: Session | null = null
  #site: SiteId | undefined
  #up = false
  #whyDown: string | undefined
  #isRefused = false
  #stopped = true
  #request = 0
  #failures = 0
  #handshakeMs = HANDSHAKE_MS
  #welcomes = 0
  /** The slowest recent answer. */
  #slowest = { ms: 0, at: 0 }
  /** Of the reports in this session. */
  #roundTrip = new RoundTrip()
  #reconnect: NodeJS.Timeout | undefined

  constructor(options: ControlLinkOptions) {
    const { network } = options.identity.proof
    this.#options = options
    this.#masters = new HttpMasters(`${options.authorityUrl}/v1/networks/${network}/masters`)
    this.#awaited = new Awaited(options.clock)
    this.#silence = new Silence(options.clock)
  }

  get connected(): boolean {
    return this.#up
  }

  get session(): ControlLink['session'] {
    const challenge = this.#up ? this.#session?.challenge : null
    return challenge ? { url: this.#sessionUrl, challenge } : undefined
  }

  get #sessionUrl(): string {
    return this.#url('session').replace(/^http/, 'ws')
  }

  get whyDown(): string | undefined {
    return this.#whyDown
  }

  get isRefused(): boolean {
    return this.#isRefused && !this.#up
  }

  get roundTripMs(): number | null {
    return this.#up ? this.#roundTrip.ms : null
  }

  get site(): SiteId | undefined {
    return this.#site
  }

  start(): void {
    if (!this.#stopped) return
    this.#stopped = false
    this.#connect()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    clearTimeout(this.#reconnect)
    const session = this.#session
    this.#session = null
    this.#up = false
    this.#awaited.abandon('this node is stopping')
    await session?.closeInOrder()
  }

  send(notice: ControlNotice): boolean {
    if (!this.#up || this.#session === null) return false
    if (!this.#session.send(notice)) return false
    if (notice.t === 'report') this.#awaited.reported(notice.report)
    return true
  }

  async request(request: ControlRequest): Promise<ControlReply> {
    const number = ++this.#request
    if (this.#up && this.#session?.send({ ...request, request: number }))
      return this.#awaited.reply(number, this.#limit(REQUEST_MS))
    if (this.#stopped) return unreachable('this node is stopping')
    const { certificate } = this.#options.identity
    switch (request.t) {
      case 'claim':
        return this.#post('claim', { statement: request.claim, certificate })
      case 'reshape':
        return this.#post('reshape', { statement: request.reshape, certificate })
      case 'confirm':
      case 'recovered':
      case 'verified':
      case 'switchover':
      case 'masterError':
        return unreachable('there is no session with the authority')
    }
  }

  pollMasters(): void {
    if (this.#stopped || (this.#up && this.#session?.send({ t: 'getMasters' }))) return
    void this.#masters.newer().then((table) => {
      if (table !== null && !this.#stopped) this.#options.handler.onMasters(table)
    })
  }

  async carry(cluster: ClusterId, kind: SignedKind, request: SignedRequest): Promise<CarriedReply> {
    if (cluster === this.#options.identity.proof.cluster) return this.#post(kind, request)
    if (!this.#up) return unreachable('this node has no session either')
    // Outside `#silence`: an authority of another cluster that does not answer must not hold up the requests of this one.
    return postSigned(this.#url(`${kind}s`, cluster), request, REQUEST_MS)
  }

  #url(path: string, cluster = this.#options.identity.proof.cluster): string {
    const { authorityUrl, identity } = this.#options
    return `${authorityUrl}/v1/networks/${identity.proof.network}/clusters/${cluster}/${path}`
  }

  async #post(kind: SignedKind, body: SignedRequest): Promise<CarriedReply> {
    if (!this.#silence.ask())
      return unreachable('the control plane has not answered lately: the next attempt follows within seconds')
    const reply = await postSigned(this.#url(`${kind}s`), body, this.#limit(REQUEST_MS))
    if (!reply.ok && reply.code === 'UNREACHABLE') this.#silence.lasts()
    else this.#silence.ends()
    return reply
  }

  #limit(usualMs: number): number {
    const { ms, at } = this.#slowest
    const isRecent = this.#options.clock.now() - at < SLOWEST_OF_MS
    return Math.max(usualMs, isRecent ? Math.min(Math.round(2 * ms), HANDSHAKE_MS_MAX) : 0)
  }

  #answered(sentAt: number): void {
    const at = this.#options.clock.now()
    if (2 * (at - sentAt) >= this.#limit(0)) this.#slowest = { ms: at - sentAt, at }
  }

  #connect(): void {
    const { handler, identity } = this.#options
    let answer: Answer = 'none'
    const welcome = this.#welcomes + 1
    const askedAt = this.#options.clock.now()
    this.#session = new Session(
      this.#sessionUrl,
      identity,
      {
        onChallenge: (challenge) => handler.onChallenge(challenge),
        onWelcome: (...welcomed) => {
          this.#answered(askedAt)
          this.#welcomed(...welcomed)
        },
        // RG8: a later session has shown what this node has, so no state of an earlier one may follow.
        onFrame: (frame) => welcome === this.#welcomes && !this.#stopped && this.#take(frame),
        onTime: (theirs) => this.#options.onTime?.(theirs),
        onRefused: (code, why, isOutage) => {
          if (isOutage && this.#failures < OUTAGE_ATTEMPTS) return
          answer = isOutage ? 'lasting-outage' : 'refusal'
          handler.onRefused(code, why)
        },
        onEnd: (why, isLate) => {
          this.#handshakeMs = isLate ? Math.min(2 * this.#handshakeMs, HANDSHAKE_MS_MAX) : this.#limit(HANDSHAKE_MS)
          this.#ended(why, answer)
        },
      },
      this.#handshakeMs,
    )
  }

  #welcomed({ state, masters, graceMs, site }: Welcome, protocol: number): void {
    this.#site = site
    this.#welcomes += 1
    this.#up = true
    this.#whyDown = undefined
    this.#failures = 0
    this.#silence.ends()
    this.#roundTrip = new RoundTrip()
    const { silentAfterMs = SESSION_UNANSWERED_MS } = this.#options
    this.#session?.endWhenSilent(
      () => this.#limit(silentAfterMs),
      () => this.#awaited.oldestReport(),
    )
    this.#options.handler.onUp({ state, masters, graceMs, protocol })
  }

  #ended(why: string, answer: Answer): void {
    this.#session = null
    this.#up = false
    this.#awaited.abandon(why)
    const isNew = this.#whyDown === undefined
    this.#whyDown = why
    this.#isRefused = answer === 'refusal'
    if (isNew) this.#options.handler.onDown(why)
    if (this.#stopped) return
    this.#failures = answer === 'none' ? this.#failures + 1 : Number.POSITIVE_INFINITY
    this.#reconnect = setTimeout(() => this.#connect(), jitter(pauseAfter(this.#failures, RECONNECT), Math.random()))
  }

  #take(frame: SessionFrame): void {
    const { handler } = this.#options
    switch (frame.t) {
      case 'state':
        handler.onState(frame.state)
        break
      case 'masters':
        handler.onMasters(frame.table)
        break
      case 'events':
      case 'wantEvents':
        handler.onEvents?.(frame)
        break
      case 'notices':
        handler.onNotices(frame.notices)
        break
      case 'sessionClosed':
        handler.onSessionClosed(frame.node)
        break
      case 'heard': {
        const { report, version, claimAfterMs, frozen } = frame
        const sentAt = this.#awaited.heard(report)
        if (sentAt === null) break
        this.#answered(sentAt)
        this.#roundTrip.answered(this.#options.clock.now() - sentAt)
        handler.onHeard({ report, version, sentAt, claimAfterMs, frozen })
        break
      }
      case 'wantShown':
        handler.onWantShown?.(frame.offer)
        break
      case 'wantReport':
        handler.onWantReport()
        break
      case 'reply':
        this.#awaited.answered(frame.request, replyIn(frame))
        break
      case 'ask':
        handler.onAsk(frame)
        break
      case 'foreignSilence':
        handler.onForeignSilence(frame)
        break
      case 'twin':
        this.#session?.send({ t: 'here', question: frame.question })
        handler.onTwin?.(frame.place)
        break
    }
  }
}

function replyIn(frame: Extract<SessionFrame, { readonly t: 'reply' }>): ControlReply {
  if (frame.ok) return { ok: true, state: frame.state }
  const { code, why, retryAfterMs, state } = frame
  return refusal(code, why, { retryAfterMs, state })
}
