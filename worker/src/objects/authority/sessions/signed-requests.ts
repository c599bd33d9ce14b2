/** Signed HTTP requests of nodes: to join (ID3), and to renew a certificate (ID8). */

import type { Clock } from '@baton/shared/base/clock'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import { type Failure, failure, type Result, success } from '@baton/shared/base/result'
import { renewalProblem } from '@baton/shared/trust/certificate-chain'
import { peekStatement, signStatement, verifyStatement } from '@baton/shared/trust/statements'
import type { EventLog } from '../../../adapters/event-log.ts'
import type { Sql } from '../../../adapters/sql.ts'
import type { JoinAnswer, RenewalAnswer } from '../../authority-api.ts'
import { type AdmissionParts, acceptCertificate } from './admission.ts'
import type { Attempts } from './attempts.ts'
import type { Enrolment } from './enrolment.ts'
import type { IdentityEvent } from './identity-events.ts'

export interface SignedRequestsParts {
  readonly sql: Sql
  readonly events: EventLog
  readonly clock: Clock
  readonly authority: KeyPair
  readonly admission: AdmissionParts
  readonly enrolment: Enrolment
  readonly attempts: Attempts
  /** Updates the expiry that the registry checks (ID8). */
  readonly onRenewed: (node: NodeId, certificate: Jws, expiresAt: UnixMs) => void
}

export class SignedRequests {
  readonly #parts: SignedRequestsParts

  constructor(parts: SignedRequestsParts) {
    this.#parts = parts
  }

  /** Uses the join token. Repeats by the same node and key are idempotent. */
  async join(request: Jws, source: string): Promise<Result<JoinAnswer>> {
    const joined = await this.#join(request)
    return joined.ok ? joined : this.#refused('join-refused', request, source, joined)
  }

  /** Countersigns a renewal. */
  async renew(request: Jws, source: string): Promise<Result<RenewalAnswer>> {
    const renewed = await this.#renew(request)
    return renewed.ok ? renewed : this.#refused('renewal-refused', request, source, renewed)
  }

  async #join(request: Jws): Promise<Result<JoinAnswer>> {
    const { admission, enrolment, clock } = this.#parts
    const read = peekStatement('joinRequest', request)
    if (!read.ok) return read
    const chain = await acceptCertificate(admission, read.payload.certificate, clock.wallNow())
    if (!chain.ok) return chain
    const { network, cluster, node, key } = chain.value.certificate
    const verified = await verifyStatement('joinRequest', request, [key])
    if (!verified.ok) return failure('STATEMENT_INVALID', `the request is not signed by the node key: ${verified.why}`)
    const said = verified.payload
    if (said.network !== network || said.cluster !== cluster || said.node !== node) {
      return failure('STATEMENT_INVALID', 'the request names another node than its certificate')
    }
    const enrolled = enrolment.enrol(chain.value, admission.registry())
    return enrolled.ok ? success({ cluster, node, usesLeft: enrolled.value.usesLeft }) : enrolled
  }

  async #renew(request: Jws): Promise<Result<RenewalAnswer>> {
    const { admission, enrolment, clock, sql, events, authority } = this.#parts
    const now = clock.wallNow()
    const read = peekStatement('renewal', request)
    if (!read.ok) return read
    const { certificate: base, expiresAt, node, issuedAt } = read.payload
    // Checks the recorded certificate, which may be a renewed one: `base` itself may have expired since. If both have
    // expired, only the owner can help.
    const current = this.#recordedCertificate(node) ?? base
    const chain = await acceptCertificate(admission, current, now)
    if (!chain.ok) return chain
    if (chain.value.base !== base)
      return failure('RENEWAL_REFUSED', `the authority has recorded another certificate for ${node}`)
    const { network, cluster, key } = chain.value.certificate
    const verified = await verifyStatement('renewal', request, [key])
    if (!verified.ok) return failure('STATEMENT_INVALID', `the renewal is not signed by the node key: ${verified.why}`)
    if (read.payload.network !== network || read.payload.cluster !== cluster) {
      return failure('STATEMENT_INVALID', 'the renewal names another cluster than its certificate')
    }
    if (!enrolment.has(chain.value)) return failure('UNKNOWN_NODE', `${node} has not joined the cluster yet`)
    // Otherwise a node with a wrong clock could extend its certificate by decades.
    if (Math.abs(issuedAt - now) > LIMITS.requestSkewMs) {
      return failure(
        'RENEWAL_REFUSED',
        `the clock of ${node} differs by ${Math.abs(issuedAt - now)} ms from the authority's, more than the allowed ${LIMITS.requestSkewMs} ms`,
      )
    }
    const problem = renewalProblem(chain.value, read.payload)
    if (problem !== null) return failure('RENEWAL_REFUSED', problem)
    const certificate = await signStatement(
      'renewedCertificate',
      { network, cluster, node, renewal: request, issuedAt: now },
      authority.privateKey,
    )
    const why = `valid until ${isoDate(expiresAt)}`
    const event: IdentityEvent = {
      event: 'certificate-renewed',
      who: node,
      why,
      code: null,
      evidence: { key, expiresAt },
    }
    sql.transaction(() => events.append(now, event))
    this.#parts.onRenewed(node, certificate, expiresAt)
    return success({ certificate })
  }

  /** The certificate that the node showed last. */
  #recordedCertificate(node: string): Jws | null {
    const registry = this.#parts.admission.registry()
    if (registry.status === 'absent') return null
    return [...registry.nodes.values()].find((registered) => registered.node === node)?.certificate ?? null
  }

  #refused(event: IdentityEvent['event'], request: Jws, source: string, { code, why }: Failure): Failure {
    const read = peekStatement(event === 'join-refused' ? 'joinRequest' : 'renewal', request)
    const who = read.ok ? read.payload.node : 'unknown'
    return this.#parts.attempts.refused(source, { event, who, why, code, evidence: null })
  }
}
