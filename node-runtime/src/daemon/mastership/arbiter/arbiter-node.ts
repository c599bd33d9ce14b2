/**
 * Connects the node with the arbiter machine that runs in it (MJ1). What the node asks of its arbiter goes to that machine, and decisions come back
 * as if an authority had sent them. Signatures of peers are verified here, before the machine sees them.
 */

import { BatonError, type ErrorCode } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { valueToShow } from '@baton/shared/core/mastership/arbiter/learner'
import type { ArbiterEvent, ArbiterMessage, ArbiterSend } from '@baton/shared/core/mastership/arbiter/messages'
import type { Accepted, ArbiterConfig, RegisterValue } from '@baton/shared/core/mastership/arbiter/types'
import type { OperatorInput, Outcome, RegistryInput, RequestRef } from '@baton/shared/core/mastership/registry/messages'
import {
  type EdgeAsk,
  operatorInput,
  type SilenceElsewhere,
  type UnsignedRequest,
  unsignedInput,
} from '@baton/shared/core/mastership/registry/node-requests'
import type { RegisteredNode } from '@baton/shared/core/mastership/registry/types'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { boundTo } from '@baton/shared/trust/binding'
import { peekGrant } from '@baton/shared/trust/credential'
import type { Revocations } from '@baton/shared/trust/notices'
import { policyInputs } from '@baton/shared/trust/policy-changes'
import { verifyRegisterValue } from '@baton/shared/trust/register-value'
import { revokedInputs } from '@baton/shared/trust/revoked-nodes'
import { verifyResignation } from '@baton/shared/trust/signed-requests'
import { signStatement } from '@baton/shared/trust/statements'
import { readArbiterMessage, writeArbiterMessage } from '@baton/shared/wire/arbiter/messages'
import type { FromAuthority } from '@baton/shared/wire/control'
import { OPERATIONS } from '@baton/shared/wire/operations'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import type { Credentials } from '../../chain/verification/credentials.ts'
import type { Arbiter } from '../authority/arbiter.ts'
import type { ArbiterNodeHandler } from '../authority/authority-bridge.ts'
import type { RegistryViews } from '../authority/registry-views.ts'
import { ArbiterDriver, type ArbiterDriverPorts } from './arbiter-driver.ts'
import { ArbiterLinks } from './arbiter-links.ts'
import { ArbiterOperators, type ArbiterOperatorsPorts, type OperatorAnswer } from './arbiter-operators.ts'
import { checkVote, proveGrant, signVote, type VoteParts } from './arbiter-votes.ts'
import { viewOfDecided } from './decided-view.ts'
import type { EdgeMirror } from './edge-mirror.ts'
import { whyNotUp } from './why-not-up.ts'

export interface ArbiterNodePorts extends VoteParts, Pick<ArbiterDriverPorts, 'clock' | 'store' | 'fail'> {
  readonly config: ArbiterConfig
  /** Identifies this process, and no other before or after it. */
  readonly life: string
  /** This node as it is now: its certificate is renewed while it runs. */
  readonly self: () => RegisteredNode
  /** ID8: the revocations that this node knows. */
  readonly revocations: Pick<Revocations, 'of' | 'ofOperator'>
  /** The mastership of this cluster, by the highest grant that this node has verified. */
  readonly mastership: () => Mastership | undefined
  readonly enqueue: (input: NodeInput) => void
  readonly send: (to: NodeId, message: PeerMessage) => boolean
  readonly credentials: Credentials
  readonly engines: ArbiterOperatorsPorts['engines']
  readonly views: RegistryViews
  readonly mirror: EdgeMirror
  readonly observe: (event: ArbiterEvent) => void
  readonly refused: (from: NodeId, code: ErrorCode, why: string) => void
  readonly log: Log
}

type OperatorAsk = Extract<EdgeAsk, { readonly kind: 'operator' }>

/** Channel whose answers go to the node's machine as answers to a claim. */
const CLAIM = 'claim'
/** Channels of requests that came through the control plane, and to this node directly. */
const EDGE = 'edge'
const API = 'api'
/** The channels of this node's other requests. The log names a request by them when it is refused. */
const REQUEST_NAMES: Record<UnsignedRequest['t'], string> = {
  confirm: 'the mastership',
  recovered: 'the end of recovery',
  verified: 'the end of the quarantine of this node',
  switchover: 'the planned switchover',
  masterError: 'an error of the master',
}

export class ArbiterNode implements Arbiter, ArbiterNodeHandler {
  readonly #ports: ArbiterNodePorts
  readonly #driver: ArbiterDriver
  readonly #links: ArbiterLinks
  /** Operators that wait for their answer from this node, by number. */
  readonly #waiting = new Map<number, (answer: OperatorAnswer) => void>()
  #asked = 0
  readonly operators: ArbiterOperators
  /** Decisions are passed on in the order in which they were made. */
  #order: Promise<void> = Promise.resolve()

  /** @throws BatonError STORAGE_DAMAGED */
  constructor(ports: ArbiterNodePorts) {
    this.#ports = ports
    this.#links = new ArbiterLinks({
      ...ports,
      cluster: ports.config.cluster,
      own: ports.config.self,
      changed: (peer, up) => {
        this.#driver.feed({ kind: 'link', peer, up })
        if (!up) ports.enqueue({ kind: 'sessionClosed', node: peer })
      },
    })
    this.#driver = new ArbiterDriver(ports.config, ports.life, {
      ...ports,
      prove: proveGrant,
      perform: (send) => this.#perform(send),
      observe: (event) => {
        ports.observe(event)
        if (event.kind === 'registry') ports.mirror.tell(event.event)
      },
      rejected: ({ code, why }, input) => {
        if (input.kind === 'message') ports.refused(input.from, code, why)
      },
    })
    this.operators = new ArbiterOperators({
      ...ports,
      cluster: ports.config.cluster,
      state: () => this.#driver.state,
      ask: (input) => this.#operate(input),
    })
  }

  /** ID7: the operator token is checked here, because the control plane passes it on unchecked. */
  async #operateFor(request: number, ask: OperatorAsk): Promise<void> {
    try {
      const operator = await this.operators.admit(ask.authorization, OPERATIONS[ask.action.act].role)
      this.#ask({ ...operatorInput(operator, ask), from: { channel: EDGE, request } })
    } catch (error) {
      const refusal = error instanceof BatonError ? error : new BatonError('INTERNAL', String(error))
      this.#ports.log.warn(
        { event: 'operator-refused', code: refusal.code },
        `a request of an operator was refused: ${refusal.message}`,
      )
      this.#ports.mirror.answer(request, { ok: false, code: refusal.code, why: refusal.message, retryAfterMs: null })
    }
  }

  #operate(input: Omit<OperatorInput, 'from'>): Promise<OperatorAnswer> {
    this.#asked += 1
    const from = { channel: API, request: this.#asked }
    return new Promise((resolve) => {
      this.#waiting.set(from.request, resolve)
      this.#ask({ ...input, from })
    })
  }

  /** A majority of the arbiter nodes is in reach, and this one may vote. */
  get up(): boolean {
    return this.#driver.state.up
  }

  /** The owner has announced another key for this node. */
  get isReplaced(): boolean {
    return this.#links.isReplaced
  }

  /** Why `up` is false, for operators. */
  get why(): string {
    if (this.up) return 'a majority of the arbiter nodes is in reach'
    return whyNotUp(this.#driver.state, this.#links.isReplaced, (node) => this.#links.has(node))
  }

  stop(): void {
    this.#driver.stop()
    this.#ports.store.close()
  }

  linkOpened(peer: LinkedPeer): void {
    this.#links.opened(peer)
  }

  linkClosed(node: NodeId): void {
    this.#links.closed(node)
  }

  keysChanged(): void {
    this.#links.keysChanged()
  }

  /** The text of an `arbiter` message. */
  onPeer(from: NodeId, text: string): Promise<void> | undefined {
    const { refused, config } = this.#ports
    if (!this.#links.has(from)) {
      // A message of an arbiter node whose link has closed since is dropped without a report.
      if (!config.nodes.includes(from))
        refused(from, 'PEER_UNEXPECTED', `it is not an arbiter node of ${config.cluster}`)
      return undefined
    }
    const message = readArbiterMessage(text)
    if (!message.ok) {
      refused(from, message.code, message.why)
      return undefined
    }
    switch (message.value.m) {
      case 'accepted':
        return this.#accepted(from, message.value)
      case 'decided':
        return this.#proven(from, message.value, message.value.decided.value)
      case 'promise':
      case 'memory':
        return this.#proven(from, message.value, message.value.accepted?.value)
      case 'accept':
        return this.#proven(from, message.value, message.value.value)
      default:
        this.#driver.feed({ kind: 'message', from, message: message.value })
        return undefined
    }
  }

  /** EL5: the founder's first grant repeats the name of this process, which the node has stored now. */
  answerChallenge: Arbiter['answerChallenge'] = () => this.#driver.feed({ kind: 'remembered' })

  report: Arbiter['report'] = (message) => {
    const { t: _, ...report } = message
    const member = this.#ports.self()
    if (member.certificate !== this.#driver.state.config.self.certificate)
      this.#driver.feed({ kind: 'self', self: member })
    this.#keepPace()
    this.#enforce()
    this.#showProven()
    this.#driver.feed({ kind: 'report', report })
    this.#ports.mirror.report(message)
  }

  claim: Arbiter['claim'] = async (request, claim) => {
    const resignation = await verifyResignation(this.#ports.trust, claim, (node) => this.#links.presentKey(node))
    this.#ask({ kind: 'claim', from: { channel: CLAIM, request }, claim, resignation })
  }

  reshape: Arbiter['reshape'] = async (reshape) => {
    const statement = await signStatement('reshape', reshape, this.#ports.privateKey, boundTo(this.#ports.trust))
    this.#ask({ kind: 'reshape', from: named('the change of the sync set'), reshape, statement })
  }

  request: Arbiter['request'] = async (request) => {
    this.#ask(unsignedInput(this.#node, named(REQUEST_NAMES[request.t]), request))
  }

  onUp(): void {
    this.#ports.mirror.up(this.#driver.state.decided?.value ?? null)
  }

  onForeignSilence({ reporters, clusters, silentForMs }: SilenceElsewhere): void {
    this.#driver.feed({ kind: 'foreignSilence', reporters, clusters, silentForMs })
  }

  onAsk({ request, ask }: Extract<FromAuthority, { readonly t: 'ask' }>): void {
    const { mirror } = this.#ports
    if (ask.kind === 'operator') {
      void this.#operateFor(request, ask)
      return
    }
    if (ask.kind === 'tally') {
      this.#ask(ask)
      mirror.answer(request, { ok: true })
      return
    }
    const { order, bars } = ask
    const registry = this.#driver.state.decided?.value.registry
    if (registry?.status === 'founded' && registry.ordersSeen.includes(order.id)) {
      mirror.answer(request, { ok: true })
      return
    }
    // The machine answers an order with an event.
    mirror.awaitOrder(request, order.id)
    this.#ask({ kind: 'order', ...order, bars })
  }

  /** The arbiter nodes may have old disks, and may have forgotten a grant that this node knows from others. */
  #showProven(): void {
    const credential = this.#ports.mastership()?.credential
    if (credential === undefined || credential.grant === this.#driver.state.proven?.credential.grant) return
    const grant = peekGrant(credential.grant)
    if (grant.ok) this.#driver.feed({ kind: 'granted', grant: grant.value, credential })
  }

  /**
   * ID8: a node with a revoked key is never elected, and a revoked master is replaced by an order. PO1: the newest policy counts. This is repeated
   * with every report until it is recorded.
   */
  #enforce(): void {
    const { decided, proposal, asks, up } = this.#driver.state
    if (decided === null || !up || proposal !== null || asks.length > 0) return
    const { registry } = decided.value
    const { revocations, trust } = this.#ports
    for (const input of [...revokedInputs(registry, revocations), ...policyInputs(registry, trust)]) this.#ask(input)
  }

  #keepPace(): void {
    const { trust, config } = this.#ports
    const policy = trust.policyChanges?.get(config.cluster)?.policy
    if (policy !== undefined && policy !== this.#driver.state.config.policy)
      this.#driver.feed({ kind: 'policy', policy })
  }

  get #node(): NodeId {
    return this.#driver.state.config.self.node
  }

  #ask(ask: RegistryInput): void {
    this.#driver.feed({ kind: 'ask', ask })
  }

  #perform(send: ArbiterSend): void {
    const { send: tell, enqueue, privateKey } = this.#ports
    switch (send.kind) {
      case 'peer':
        tell(send.to, { t: 'arbiter', message: writeArbiterMessage(send.message) })
        return
      case 'accepted':
        void this.#vote(send, privateKey)
        return
      case 'registry':
        this.#reply(send.send.kind === 'reply' ? send.send : null)
        return
      case 'decided':
        this.#tell(send.decided)
        return
      case 'heard':
        enqueue({ kind: 'heardByAuthority', report: send.report, version: send.version })
        return
      case 'wantReport':
        enqueue(send)
        return
      case 'session':
        this.#session(send.up)
        return
    }
  }

  #session(up: boolean): void {
    const { log, enqueue, life } = this.#ports
    const sentence = up
      ? 'a majority of the arbiter nodes of this cluster is in reach'
      : `${this.why}. The chain does not need it, but a failover has to wait`
    log[up ? 'info' : 'warn']({ event: up ? 'majority-up' : 'majority-down' }, sentence)
    this.#next(async () => {
      if (up) enqueue({ kind: 'challenged', challenge: life })
      enqueue({ kind: 'authority', up })
    })
  }

  /** The vote is stored, so it can be signed and sent. */
  async #vote(
    { to, ballot, sign }: Extract<ArbiterSend, { kind: 'accepted' }>,
    key: VoteParts['privateKey'],
  ): Promise<void> {
    const signature = sign === null ? null : await signVote(sign, { trust: this.#ports.trust, privateKey: key })
    const message: ArbiterMessage = { m: 'accepted', ballot, signature }
    if (to === this.#node) this.#driver.feed({ kind: 'message', from: to, message })
    else this.#ports.send(to, { t: 'arbiter', message: writeArbiterMessage(message) })
  }

  async #accepted(from: NodeId, message: Extract<ArbiterMessage, { m: 'accepted' }>): Promise<void> {
    const { ballot, signature } = message
    if (signature === null) {
      this.#driver.feed({ kind: 'message', from, message })
      return
    }
    const vote = await checkVote(this.#ports, this.#driver.state, from, { ballot, vote: signature })
    if (vote.ok) this.#driver.feed({ kind: 'message', from, message: { ...message, signature: vote.value } })
    else this.#ports.refused(from, vote.code, vote.why)
  }

  /** A proof that does not verify, or that is for another grant than the recorded one, is rejected in every message and from every peer. */
  async #proven(from: NodeId, message: ArbiterMessage, value: RegisterValue | undefined): Promise<void> {
    const { config, credentials, refused } = this.#ports
    if (value !== undefined && value.proof !== null) {
      const verified = await verifyRegisterValue(config, value, (credential) => credentials.verify(credential))
      if (!verified.ok) {
        refused(from, 'PEER_SIGNATURE', `the grant in a value does not verify: ${verified.why}`)
        return
      }
    }
    this.#driver.feed({ kind: 'message', from, message })
  }

  #tell(decided: Accepted): void {
    const { views, mirror } = this.#ports
    mirror.show(decided.value)
    const view = viewOfDecided(decided)
    if (view !== null) this.#next(() => views.learn(view))
  }

  #reply(reply: { readonly to: RequestRef; readonly outcome: Outcome } | null): void {
    if (reply === null) return
    const { to, outcome } = reply
    if (to.channel === CLAIM) {
      const decided = valueToShow(this.#driver.state)
      const view = decided === null ? null : viewOfDecided(decided)
      this.#next(() => this.#claimReply(to.request, outcome, view))
    } else if (to.channel === EDGE) this.#ports.mirror.answer(to.request, outcome)
    else if (to.channel === API) {
      const answer = this.#waiting.get(to.request)
      this.#waiting.delete(to.request)
      this.#ports.mirror.afterStep((events) => answer?.({ outcome, events }))
    } else if (!outcome.ok) {
      const { code, why } = outcome
      this.#ports.log.warn({ event: 'arbiter-refuses', code }, `${to.channel} was not recorded: ${why}`)
    }
  }

  async #claimReply(request: number, outcome: Outcome, view: RegistryView | null): Promise<void> {
    const { views, enqueue } = this.#ports
    const reshape = view === null ? null : await views.recordedIn(view)
    const shown = reshape === null ? {} : { reshape }
    if (!outcome.ok) enqueue({ kind: 'claimReply', request, outcome: { ...outcome, state: view }, ...shown })
    else if (view !== null) enqueue({ kind: 'claimReply', request, outcome: { ok: true, state: view }, ...shown })
  }

  #next(work: () => Promise<void>): void {
    this.#order = this.#order.then(work).catch((error: unknown) => {
      this.#ports.log.error(
        { event: 'member-bridge', error: String(error) },
        'a decision of the arbiter nodes could not be processed',
      )
    })
  }
}

function named(channel: string): RequestRef {
  return { channel, request: 0 }
}
