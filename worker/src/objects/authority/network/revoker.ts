/** Applies owners' notices at their cluster's authority: a revoked node is not elected and loses its session (ID8), and a former member loses all (MB43). */

import type { Clock } from '@baton/shared/base/clock'
import type { ErrorCode } from '@baton/shared/base/errors'
import type { Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { RegisteredNode } from '@baton/shared/core/mastership/registry/types'
import { whyFormer } from '@baton/shared/core/membership/standing'
import { STATEMENT_TYPES } from '@baton/shared/formats/statements/types'
import { verifyChain } from '@baton/shared/trust/certificate-chain'
import { isChainNotice, isContinuationNotice } from '@baton/shared/trust/continuation-notice'
import { typeOf } from '@baton/shared/trust/statements'
import { noticeFrames } from '@baton/shared/wire/control'
import type { Taken } from '../registry/decider.ts'
import type { Registrar } from '../registry/registrar.ts'
import { CLOSE, type Sockets } from '../sessions/sockets.ts'
import type { DirectoryLink } from './directory-link.ts'
import type { Notices, TakenNotices } from './notices.ts'

export interface RevokerParts {
  readonly notices: Notices
  readonly clock: Clock
  readonly sockets: Sockets
  readonly directory: DirectoryLink
  readonly decider: Registrar
  readonly settle: (taken: Taken) => void
}

export class Revoker {
  readonly #parts: RevokerParts

  constructor(parts: RevokerParts) {
    this.#parts = parts
  }

  /** Stores notices, sends new ones to the sessions, and applies them. @param now as for `Notices.take` */
  async take(statements: readonly Jws[], now: UnixMs | null): Promise<TakenNotices> {
    const { notices, sockets } = this.#parts
    const { taken, refused } = await notices.take(statements, now)
    for (const frame of noticeFrames(taken)) sockets.broadcast(frame)
    if (taken.length > 0) this.enforce()
    const mayEndKey = (statement: Jws) =>
      isChainNotice(statement) || typeOf(statement) === STATEMENT_TYPES.recordedRotation
    if (taken.some(mayEndKey)) await this.recertify()
    return { taken, refused }
  }

  /** Notices from a node, which may know more than a restored registry (RG8). Returns those that cannot be verified. */
  async learn(statements: readonly Jws[]): Promise<TakenNotices['refused']> {
    // RC5: only the directory can judge a continuation.
    const lines = statements.filter((line) => !isContinuationNotice(line))
    const { taken, refused } = await this.take(lines, this.#parts.clock.wallNow())
    // Does not wait: a slow directory must not delay the node's next messages, which wait only for the notices themselves.
    void this.#tellDirectory(taken)
    return refused
  }

  async #tellDirectory(statements: readonly Jws[]): Promise<void> {
    for (const statement of statements) await this.#parts.directory.notice(statement)
  }

  /** Exchanges missing notices with the directory, which may have been unreachable when a node sent some. */
  async poll(): Promise<void> {
    const statements = await this.#parts.directory.notices()
    if (statements === null) return
    await this.take(statements, null)
    await this.#tellDirectory(this.#parts.notices.all().filter((statement) => !statements.includes(statement)))
  }

  /** ID1: a certificate ends with the owner key that signed it. Updates the expiries that elections are checked against. Also runs at every start. */
  async recertify(): Promise<void> {
    const { notices, decider, settle } = this.#parts
    // The usual case, kept cheap because it occurs at every start.
    if (notices.trust.ownerKeyEnds?.length === 0) return
    const nodesOf = (): ReadonlyMap<NodeId, RegisteredNode> =>
      decider.state.registry.status === 'founded' ? decider.state.registry.nodes : new Map()
    for (const { node, certificate } of [...nodesOf().values()]) {
      const chain = await verifyChain(notices.trust, certificate)
      // The node may have shown another certificate in the meantime.
      const registered = nodesOf().get(node)
      if (!chain.ok || registered === undefined || registered.certificate !== certificate) continue
      const { expiresAt } = chain.value.certificate
      if (registered.expiresAt === expiresAt) continue
      settle(decider.take({ kind: 'memberSeen', member: { ...registered, expiresAt }, nonce: '' }))
    }
  }

  /** Polls only when the directory's last answer had another number of notices than this authority. Saves a billed call. */
  async catchUp(): Promise<void> {
    if (this.#parts.directory.noticesThere !== this.#parts.notices.count) await this.poll()
  }

  /** Records a new policy. Bars revoked nodes from election and closes their sessions. A revoked master keeps its session until another node is master (RG9). */
  enforce(): void {
    const { notices, decider, settle } = this.#parts
    const inputs = notices.inputsFor(decider.state.registry)
    if (inputs.length > 0) settle(decider.take(...inputs))
    const { registry, hearing } = decider.state
    if (registry.status === 'absent') return
    const former = whyFormer(notices.trust, registry.cluster)
    for (const { node, revoked } of registry.nodes.values()) {
      const session = hearing.sessions.get(node)
      if (session?.state !== 'open') continue
      const isMaster = registry.status === 'founded' && registry.master === node
      if (former !== null) this.#endSession(node, session.id, 'FORMER_MEMBER', former)
      else if (revoked === true && !isMaster)
        this.#endSession(node, session.id, 'CERTIFICATE_REVOKED', `the key of ${node} is revoked`)
    }
  }

  #endSession(node: NodeId, session: string, code: ErrorCode, why: string): void {
    const { sockets, decider, settle } = this.#parts
    sockets.send(session, { t: 'refused', code, why })
    sockets.close(session, CLOSE.refused, code)
    settle(decider.take({ kind: 'sessionClosed', node, session }))
  }
}
