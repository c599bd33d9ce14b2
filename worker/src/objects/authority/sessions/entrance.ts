/** Turns a new socket into a session: challenge, proof, admission (ID5). */

import type { Clock } from '@baton/shared/base/clock'
import type { ErrorCode } from '@baton/shared/base/errors'
import type { Jws, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ToAuthority } from '@baton/shared/core/mastership/registry/node-requests'
import type { ClusterPolicy, GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { policyOf } from '@baton/shared/trust/policy-changes'
import { CONTROL_PROTOCOL, noticeFrames } from '@baton/shared/wire/control'
import { fitsWelcome } from '@baton/shared/wire/master-table'
import type { Backstop } from '../../../adapters/backstop.ts'
import { deployedSite } from '../../../deployed-files.ts'
import type { Config } from '../../../env.ts'
import { type DirectoryLink, emptyTable } from '../network/directory-link.ts'
import type { Outbox } from '../registry/outbox.ts'
import type { Registrar } from '../registry/registrar.ts'
import { type AdmissionParts, objectionTo } from './admission.ts'
import type { Attempts } from './attempts.ts'
import type { Enrolment } from './enrolment.ts'
import { acceptHello, type Greeted } from './handshake.ts'
import { Lanes } from './lanes.ts'
import { type Attachment, attachmentOf, CLOSE, type Sockets } from './sockets.ts'
import { Twins } from './twins.ts'

export interface EntranceParts {
  readonly config: Config
  readonly cluster: GenesisCluster
  readonly clock: Clock
  readonly sockets: Sockets
  readonly backstop: Backstop
  readonly decider: Registrar
  readonly directory: DirectoryLink
  readonly outbox: Outbox
  readonly admission: AdmissionParts
  readonly enrolment: Enrolment
  readonly attempts: Attempts
  /** Sent right after the welcome. */
  readonly notices: () => readonly Jws[]
}

type Challenged = Extract<Attachment, { phase: 'challenged' }>

/** `masters` goes into the welcome: the master table, or an empty one if that does not fit (HI5). */
interface Tables {
  readonly masters: Jws
  readonly table: Jws
}

export class Entrance {
  readonly #parts: EntranceParts
  readonly #twins: Twins
  /** Admits the processes of one node one after the other, so that the next one finds the session of the last. */
  readonly #arrivals = new Lanes(LIMITS.controlStrangers)

  constructor(parts: EntranceParts) {
    this.#parts = parts
    this.#twins = new Twins(parts.sockets, () => Math.max(this.#policy().suspectAfterMs, LIMITS.twinAnswerMs))
  }

  #policy(): ClusterPolicy {
    return policyOf(this.#parts.admission.genesis, this.#parts.cluster).policy
  }

  /** ID9: the process of a session answers that it runs. */
  here(question: string): void {
    this.#twins.here(question)
  }

  /** Sends a challenge to a new socket. */
  challenge(socket: WebSocket, source: string): void {
    const { clock, sockets, backstop } = this.#parts
    const crowdedOut = sockets.crowdedOutBy(source)
    if (crowdedOut !== null) this.#crowdOut(crowdedOut)
    const id = crypto.randomUUID()
    const challenge = crypto.randomUUID()
    const expiresAt = (clock.wallNow() + LIMITS.challengeMs) as UnixMs
    sockets.accept(socket, { phase: 'challenged', id, source, challenge, expiresAt })
    sockets.send(id, { t: 'challenge', challenge, protocol: CONTROL_PROTOCOL })
    backstop.wakeAt(expiresAt)
  }

  /** Handles the first frame of a socket, which either opens a session or ends the socket. */
  async greet(socket: WebSocket, attachment: Attachment, message: ToAuthority): Promise<void> {
    if (attachment.phase !== 'challenged' || message.t !== 'hello') {
      return this.refuse(socket, 'CHALLENGE_INVALID', 'the first frame must be the answer to the challenge')
    }
    const { config, clock, directory, admission } = this.#parts
    const { id, source, expiresAt } = attachment
    // Stored before the first await, so that the challenge can be answered only once.
    this.#parts.sockets.keep(socket, { phase: 'proving', id, source, expiresAt })
    const who = claimedNode(message.certificate)
    const greeted = await acceptHello(admission, message, attachment, clock.wallNow())
    if (!greeted.ok) return this.refuse(socket, greeted.code, greeted.why, who)
    const table = await directory.table(config.genesis.network, config.authority)
    const masters = fitsWelcome(table) ? table : await emptyTable(config.genesis.network, config.authority)
    const enter = () => this.#enter(socket, attachment, greeted.value, { masters, table })
    await this.#arrivals.run(greeted.value.registered.node, enter)
  }

  /** The proof is valid. Opens a session unless another process of the node has one and answers. */
  async #enter(socket: WebSocket, challenged: Challenged, greeted: Greeted, { masters, table }: Tables): Promise<void> {
    const { id, source, challenge } = challenged
    const { registered, chain, protocol, instance, hasGrant, firstNodes } = greeted
    const { clock, decider, admission, enrolment } = this.#parts
    const { node } = registered
    const objection = await this.#twins.objection({ node, instance, source })
    if (!this.#parts.sockets.has(socket)) return
    if (objection !== null) return this.refuse(socket, 'IDENTITY_IN_USE', objection, node)
    const late = objectionTo(admission, chain, clock.wallNow())
    if (late !== null) return this.refuse(socket, late.code, late.why, node)
    if (greeted.wasAdmitted) enrolment.recall(chain)
    const enrolled = enrolment.enrol(chain, decider.state.registry)
    if (!enrolled.ok) return this.refuse(socket, enrolled.code, enrolled.why, node)
    const taken = decider.take(
      { kind: 'memberSeen', member: registered, nonce: challenge, hasGrant, firstNodes },
      { kind: 'sessionOpened', node, session: id },
    )
    if (taken.rejected !== undefined) return this.refuse(socket, taken.rejected.code, taken.rejected.why, node)
    const opened = { phase: 'open', id, node, openedAt: clock.wallNow(), protocol, shown: false } as const
    this.#parts.sockets.keep(socket, { ...opened, instance, source, challenge })
    const graceMs = Math.max(0, this.#policy().startupGraceMs - (clock.now() - decider.state.hearing.startedAt))
    await this.#parts.outbox.deliver(taken, (state) => {
      this.#parts.sockets.welcome(id, { t: 'welcome', state, masters, graceMs, site: deployedSite() })
      if (table !== masters) this.#parts.sockets.send(id, { t: 'masters', table })
      for (const notices of noticeFrames(this.#parts.notices())) this.#parts.sockets.send(id, notices)
    })
  }

  /** Closes the socket without a refusal, so that a node that was merely slow reconnects at once. */
  #crowdOut(socket: WebSocket): void {
    const attachment = attachmentOf(socket)
    const why = `${LIMITS.controlStrangers} connections had not answered their challenge: of the address with the most, the oldest was closed to admit a new one`
    const event = { event: 'session-refused', who: 'unknown', why, code: 'TOO_MANY_ATTEMPTS', evidence: null } as const
    if (attachment.phase === 'challenged') this.#parts.attempts.refused(attachment.source, event)
    this.#parts.sockets.closeSocket(
      socket,
      CLOSE.overloaded,
      'closed to admit a new connection: the challenge was not answered',
    )
  }

  /** Sends and records the refusal, then closes the socket. @param who the node that the other side claims to be */
  refuse(socket: WebSocket, code: ErrorCode, why: string, who = 'unknown'): void {
    const attachment = attachmentOf(socket)
    const source = attachment.phase === 'open' ? attachment.node : attachment.source
    const event = { event: 'session-refused', who, why, code, evidence: null } as const
    const recorded = this.#parts.attempts.refused(source, event)
    // ID9: a twin may be restarted again and again. Each time it needs the real reason, not `TOO_MANY_ATTEMPTS`.
    const refused = code === 'IDENTITY_IN_USE' ? { code, why } : recorded
    this.#parts.sockets.send(attachment.id, { t: 'refused', code: refused.code, why: refused.why })
    this.#parts.sockets.closeSocket(socket, CLOSE.refused, refused.code)
  }
}

/** Unverified, for the log. */
function claimedNode(certificate: string): string {
  const read = peekCertificate(certificate)
  return read.ok ? read.value.node : 'unknown'
}
