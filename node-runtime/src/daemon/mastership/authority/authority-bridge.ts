/** Connects the control link with the node: verifies what the authority sends, and signs what the node sends. */

import { KeyObject, sign } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterId, Jws } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type {
  SilenceElsewhere,
  ToAuthority,
  UnsignedRequest,
} from '@baton/shared/core/mastership/registry/node-requests'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { EngineReport } from '@baton/shared/formats/engine-report'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { Claim, MasterTable, Reshape } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { boundTo } from '@baton/shared/trust/binding'
import { verifyOffer } from '@baton/shared/trust/registry-memory'
import { peekStatement, signStatement, signStatementWith, verifyStatement } from '@baton/shared/trust/statements'
import { type FromAuthority, noticeFrames } from '@baton/shared/wire/control'
import type { ControlLink, ControlLinkHandler, ControlReply, SignedKind } from '@baton/shared/wire/control-link'
import type { Credentials } from '../../chain/verification/credentials.ts'
import type { TwinWatch } from '../../membership/twins/twin-watch.ts'
import type { Arbiter } from './arbiter.ts'
import { RegistryViews } from './registry-views.ts'

const MAY_BE_UNKNOWN = ['UNKNOWN_CLUSTER', 'CERTIFICATE_INVALID', 'TOKEN_INVALID', 'TOO_MANY_ATTEMPTS']

type Shown = Extract<ToAuthority, { readonly t: 'shown' }>
type PrivateKey = Parameters<typeof signStatement>[2]

/** A session can be silent for seconds before it is given up. A statement without an answer goes through linked nodes too after this time. */
const RELAY_AFTER_MS = 250

export interface AuthorityBridgePorts {
  readonly genesis: Trust
  readonly privateKey: PrivateKey
  readonly credentials: Credentials
  readonly enqueue: (input: NodeInput) => void
  /** RG8: the newest grant and sync set of its cluster that this node has stored. */
  readonly shown: () => Omit<Shown, 't'>
  readonly cluster: ClusterId
  /** RG12: sends a statement through linked nodes; null when none brought an answer. */
  readonly relay: (kind: SignedKind, statement: Jws) => Promise<ControlReply | null>
  /** RG12: whether this master's reshapes may go through linked nodes now. */
  readonly relaysReshapes: () => boolean
  readonly log: Log
  /** ID8: notices that the authority may have lost. */
  readonly notices: () => readonly Jws[]
  readonly onNotices: (notices: readonly Jws[]) => Promise<void>
  /** MB42: how many changes of the members the control plane says it has. */
  readonly onChanges?: (table: MasterTable | 'more') => void
  /** RG13: the control plane may not know this node's member, or the key of its owner. */
  readonly onUnknown?: () => void
  /** Called with the nodes of the cluster, at every change. */
  readonly onClusterNodes: (nodes: RegistryView['members']) => Promise<void>
  /**
   * MJ1: set when arbiter nodes keep the registry of the cluster; what the control plane says about it is then ignored. Null: the authority keeps it.
   */
  readonly arbiterNode: ArbiterNodeHandler | null
  /** ID9. */
  readonly twins?: TwinWatch['authority']
  /** Undefined without a foreign engine. */
  readonly engine?: () => EngineReport | undefined
}

/** What arbiter nodes learn from the control plane, which mirrors their registry and submits requests, and about the keys of their owner. */
export interface ArbiterNodeHandler {
  onUp(): void
  onAsk(ask: Extract<FromAuthority, { readonly t: 'ask' }>): void
  onForeignSilence(silence: SilenceElsewhere): void
  /** The keys of arbiter nodes may have changed. */
  keysChanged(): void
}

export class AuthorityBridge implements ControlLinkHandler, Arbiter {
  readonly #ports: AuthorityBridgePorts
  #link: ControlLink | null = null
  /** The last table, if it did not verify: the notices that announce a new key or a newcomer come after it (ID1, MB42). */
  #unverified: Jws | null = null
  /** A challenge that is answered once the node has stored it. A newer one replaces it, because its session has ended. */
  #challenged: { readonly challenge: string; readonly answer: () => void } | null = null
  /** Messages of the authority are passed on in the order in which they arrived. */
  #order: Promise<void> = Promise.resolve()
  readonly #views: RegistryViews
  #refusal: { readonly code: string; readonly why: string } | null = null
  #frozen: string | null = null
  /** The last view of this session had a record. So the authority knows the frames of the event log, and is not frozen. */
  signsRecords = false

  constructor(ports: AuthorityBridgePorts) {
    this.#ports = ports
    this.#views = new RegistryViews({ ...ports, shownBy: 'the control plane' })
  }

  /** Why the control plane has refused this node, until it accepts it again. */
  get refusal(): { readonly code: string; readonly why: string } | null {
    return this.#refusal
  }

  /** RG8: why the control plane can grant nothing. The machine ignores the views of a registry that has forgotten something, so it cannot tell. */
  get frozen(): string | null {
    return this.#frozen
  }

  attach(link: ControlLink): void {
    this.#link = link
  }

  /** MJ1: the control plane grants nothing to an arbiter node, so its challenges are not stored. */
  onChallenge: ControlLinkHandler['onChallenge'] = (challenge) => {
    const { arbiterNode, enqueue } = this.#ports
    if (arbiterNode !== null) return Promise.resolve()
    return new Promise((answer) => {
      this.#challenged = { challenge, answer }
      enqueue({ kind: 'challenged', challenge })
    })
  }

  answerChallenge: Arbiter['answerChallenge'] = (challenge) => {
    if (this.#challenged?.challenge === challenge) this.#challenged.answer()
  }

  onTwin = (place: string): void => this.#ports.twins?.tried(place)

  onUp: ControlLinkHandler['onUp'] = (welcome) => {
    this.#refusal = null
    this.signsRecords = welcome.state?.record !== undefined
    this.#ports.twins?.welcomed()
    // Revocations first: the statements shown next may complete a restore, and it must not grant anything to a revoked node (RG8).
    this.tellNotices(this.#ports.notices())
    const { arbiterNode } = this.#ports
    if (arbiterNode !== null) {
      arbiterNode.onUp()
      this.#next(() => this.#learnTable(welcome.masters))
      return
    }
    const shown = this.#ports.shown()
    this.#link?.send({ t: 'shown', ...shown })
    const isLost = welcome.state === null && shown.credential !== null
    this.#frozen = isLost ? 'the control plane has lost the registry of this cluster' : (welcome.state?.frozen ?? null)
    this.#next(async () => {
      this.#ports.enqueue({ kind: 'authority', up: true })
      await this.#learnTable(welcome.masters)
      if (welcome.state !== null) await this.#views.learn(welcome.state)
    })
  }

  /** Sends notices to the authority, if there is a session. */
  tellNotices(notices: readonly Jws[]): void {
    for (const frame of noticeFrames(notices)) this.#link?.send(frame)
  }

  /** MB43: a former member gets no session, so its nodes stop asking for one. */
  leave(): void {
    void this.#link?.stop()
  }

  /** The keys that statements are checked against have changed. */
  learnAgain(): void {
    this.#ports.arbiterNode?.keysChanged()
    this.#next(async () => {
      const table = this.#unverified
      this.#unverified = null
      if (table !== null) await this.#learnTable(table)
      await this.#views.learnAgain()
    })
  }

  onDown = (why: string): void => {
    this.#frozen = null
    this.#ports.twins?.unreachable()
    const { arbiterNode, log } = this.#ports
    const meanwhile =
      arbiterNode === null
        ? 'the chain does not need it, but a failover has to wait unless a linked node reaches it'
        : 'the arbiter nodes of this cluster continue without it'
    const what = this.#refusal === null ? 'the control plane is out of reach' : 'the control plane refuses this node'
    log.warn({ event: 'authority-down', why }, `${what} (${why}): ${meanwhile}`)
    if (arbiterNode === null) this.#next(async () => this.#ports.enqueue({ kind: 'authority', up: false }))
  }

  onState = (state: RegistryView): void => {
    if (this.#ports.arbiterNode !== null) return
    this.#frozen = state.frozen
    this.signsRecords = state.record !== undefined
    this.#next(() => this.#views.learn(state))
  }

  onEvents: NonNullable<ControlLinkHandler['onEvents']> = () => undefined

  onMasters = (table: Jws): void => this.#next(() => this.#learnTable(table))

  onNotices = (notices: readonly Jws[]): void => this.#next(() => this.#ports.onNotices(notices))

  onSessionClosed: ControlLinkHandler['onSessionClosed'] = (node) => {
    if (this.#ports.arbiterNode !== null) return
    this.#next(async () => this.#ports.enqueue({ kind: 'sessionClosed', node }))
  }

  onHeard: ControlLinkHandler['onHeard'] = ({ report, version, claimAfterMs, frozen = null }) => {
    if (this.#ports.arbiterNode !== null) return
    this.#frozen = frozen
    this.#ports.enqueue({ kind: 'heardByAuthority', report, version, claimAfterMs })
  }

  onWantShown = (statement: Jws | null): void => {
    const { arbiterNode, genesis, cluster, enqueue } = this.#ports
    if (arbiterNode !== null) return
    this.#next(async () => {
      const offer = statement === null ? null : await verifyOffer(genesis, cluster, statement)
      if (offer?.ok === false)
        this.#warn('grant-refused', offer.code, `an offer of the control plane does not verify: ${offer.why}`)
      else enqueue({ kind: 'wantShown', offer: offer?.value ?? null })
    })
  }

  show = (shown: Shown): void => void this.#link?.send(shown)

  onWantReport = (): void => {
    if (this.#ports.arbiterNode === null) this.#ports.enqueue({ kind: 'wantReport' })
  }

  onAsk: ControlLinkHandler['onAsk'] = (ask) => this.#ports.arbiterNode?.onAsk(ask)

  onForeignSilence: ControlLinkHandler['onForeignSilence'] = (silence) =>
    this.#ports.arbiterNode?.onForeignSilence(silence)

  onRefused = (code: string, why: string): void => {
    // The link tries again every two seconds, and a refusal can last for hours.
    const isLogged = this.#refusal?.why === why
    this.#refusal = { code, why }
    if (code === 'IDENTITY_IN_USE') this.#ports.twins?.refused(why)
    if (code === 'FORMER_MEMBER') this.#ports.onChanges?.('more')
    if (MAY_BE_UNKNOWN.includes(code)) this.#ports.onUnknown?.()
    if (isLogged) return
    this.#ports.log.error({ event: 'authority-refuses', code, why }, `the control plane refuses this node: ${why}`)
  }

  report: Arbiter['report'] = (report) => void this.#link?.send({ ...report, engine: this.#ports.engine?.() })

  async claim(request: number, claim: Claim): Promise<void> {
    // On this thread: the claim then leaves in the iteration in which it was decided.
    const key = KeyObject.from(this.#ports.privateKey)
    const statement = await signStatementWith(
      'claim',
      claim,
      async (message) => sign(null, message, key),
      boundTo(this.#ports.genesis),
    )
    const reply = await this.#orRelayed(this.#ask({ t: 'claim', claim: statement }), 'claim', statement)
    this.#next(async () => {
      if (reply.state !== null) await this.#views.learnGrant(reply.state)
      const reshape = reply.state === null ? null : await this.#views.recordedIn(reply.state)
      this.#ports.enqueue({ kind: 'claimReply', request, outcome: reply, ...(reshape === null ? {} : { reshape }) })
    })
  }

  async reshape(reshape: Reshape): Promise<void> {
    const statement = await signStatement('reshape', reshape, this.#ports.privateKey, boundTo(this.#ports.genesis))
    const direct = this.#ask({ t: 'reshape', reshape: statement })
    const reply = await (this.#ports.relaysReshapes() ? this.#orRelayed(direct, 'reshape', statement) : direct)
    if (!reply.ok) this.#warn('reshape-refused', reply.code, `the sync set was not changed: ${reply.why}`)
    const { state } = reply
    if (state !== null) this.#next(() => this.#views.learn(state))
  }

  async request(request: UnsignedRequest): Promise<void> {
    const { generation, epoch } = request.token
    const reply = await this.#ask({ ...request, token: { generation, epoch } })
    if (!reply.ok) this.#warnRefused(request, reply)
    const { state } = reply
    if (state !== null) this.#next(() => this.#views.learn(state))
  }

  /** A refused `confirm` needs no warning: the node learns from the registry that it is no longer master. */
  #warnRefused(request: UnsignedRequest, { code, why }: { readonly code: string; readonly why: string }): void {
    if (request.t === 'recovered')
      this.#warn('recovery-end-refused', code, `the end of recovery was not recorded: ${why}`)
    if (request.t === 'verified') this.#warn('verified-refused', code, `the quarantine of this node stays: ${why}`)
    if (request.t === 'switchover') this.#warn('switchover-refused', code, `${request.why}, but not now: ${why}`)
  }

  #warn(event: string, code: string, sentence: string): void {
    this.#ports.log.warn({ event, code }, sentence)
  }

  #ask(request: Parameters<ControlLink['request']>[0]): Promise<ControlReply> {
    if (this.#link !== null) return this.#link.request(request)
    return Promise.resolve({ ok: false, code: 'UNREACHABLE', why: 'not started', retryAfterMs: null, state: null })
  }

  /** RG12: the first answer of the authority on either way. Linked nodes are asked when the direct way has failed or is late. */
  async #orRelayed(direct: Promise<ControlReply>, kind: SignedKind, statement: Jws): Promise<ControlReply> {
    const answered = direct.then((reply) => (!reply.ok && reply.code === 'UNREACHABLE' ? null : reply))
    const late = sleep(this.#link?.connected === true ? RELAY_AFTER_MS : 0, null, { ref: false })
    const early = await Promise.race([answered, late])
    if (early !== null) return early
    const relayed = this.#ports.relay(kind, statement)
    return (await Promise.race([answered, relayed])) ?? (await relayed) ?? direct
  }

  async #learnTable(jws: Jws): Promise<void> {
    const { genesis, credentials, enqueue, log } = this.#ports
    // Unverified, because the key that has signed the table may need these changes.
    const said = peekStatement('masterTable', jws)
    if (said.ok) this.#ports.onChanges?.(said.payload)
    const table = await verifyStatement('masterTable', jws, genesis.authorityKeys)
    this.#unverified = table.ok ? null : jws
    if (!table.ok || table.payload.network !== genesis.network) {
      log.error({ event: 'table-refused' }, 'a master table of the control plane does not verify and is ignored')
      return
    }
    const grants = await credentials.verifyAll(table.payload.masters)
    if (!grants.ok) this.#unverified = jws
    else if (grants.value.length > 0) enqueue({ kind: 'granted', from: null, grants: grants.value })
  }

  #next(work: () => Promise<void>): void {
    this.#order = this.#order.then(work).catch((error: unknown) => {
      this.#ports.log.error(
        { event: 'authority-bridge', error: String(error) },
        'a message of the control plane could not be processed',
      )
    })
  }
}
