/**
 * ID8: renews the node's certificate. After two thirds of its life, the node asks the authority to countersign a renewal, and repeats this until it
 * succeeds. From 30 days before the end there is an alert. A running node does not stop when its certificate expires: expiry affects joining,
 * sessions and grants, never votes.
 */

import { Backoff } from '@baton/shared/base/backoff'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Jws, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { type CertificateChain, verifyChain } from '@baton/shared/trust/certificate-chain'
import { signStatement } from '@baton/shared/trust/statements'
import type { Job } from '../../platform/jobs.ts'
import type { Node } from '../node.ts'
import type { NoteObstacle } from '../status/background-work.ts'

export interface CertificateWatchPorts {
  readonly genesis: Trust
  readonly keys: KeyPair
  readonly wallNow: () => UnixMs
  /** Null without a control plane: then only the owner signs. */
  readonly renew: ((cluster: ClusterId, renewal: Jws) => Promise<Jws>) | null
  /** Stores the certificate, and shows it from now on. */
  readonly install: (certificate: Jws, says: NodeCertificate) => Promise<void>
  readonly note: NoteObstacle
  readonly log: Log
}

/** Interval between checks. It is shorter for a certificate that lives only for minutes. */
const LOOK_MS = 3_600_000
const LOOKS_PER_LIFE = 30
/** After a failed renewal. */
const RETRY_PAUSES = { firstMs: 10_000, mostMs: LOOK_MS }

const REMEDY = 'have the owner sign a new one (baton node certify), and install it (baton key install)'
const WITHOUT_RENEWAL = 'No control plane renews it, so give --valid-for 5y. Check the operator token too'

export class CertificateWatch {
  readonly #ports: CertificateWatchPorts
  #chain: CertificateChain
  /** The certificate as others see it. */
  #shown: Jws
  /** Null until the watch belongs to a node. */
  #job: Job | null = null
  readonly #retry = new Backoff(RETRY_PAUSES)
  #busy = false

  private constructor(ports: CertificateWatchPorts, chain: CertificateChain, shown: Jws) {
    this.#ports = ports
    this.#chain = chain
    this.#shown = shown
  }

  /** @throws BatonError IDENTITY_INVALID when the certificate does not verify */
  static async of(ports: CertificateWatchPorts, certificate: Jws): Promise<CertificateWatch> {
    const chain = await verifyChain(ports.genesis, certificate)
    if (!chain.ok) throw new BatonError('IDENTITY_INVALID', chain.why)
    return new CertificateWatch(ports, chain.value, certificate)
  }

  register({ job, alert, on, metrics }: Node): void {
    const everyMs = Math.max(1_000, Math.min(LOOK_MS, lifeOf(this.#chain) / LOOKS_PER_LIFE))
    this.#job = job({ everyMs, firstMs: 0 }, () => this.look())
    alert('certificate-expires', () => this.alert())
    on('metrics', () => metrics.set('baton_certificate_expires_seconds', Math.floor(this.expiresAt / 1_000)))
  }

  get expiresAt(): UnixMs {
    return this.#chain.certificate.expiresAt
  }

  /** The reason of an alert, or null. */
  alert(): string | null {
    const left = this.expiresAt - this.#ports.wallNow()
    if (left > Math.min(LIMITS.expiryAlertMs, lifeOf(this.#chain) / 3)) return null
    const at = isoDate(this.expiresAt)
    if (this.#chain.ownerKeyEnds === this.expiresAt) {
      return `the owner key that signed the certificate of this node was replaced, and is valid until ${at}: ${REMEDY}`
    }
    const expires = left > 0 ? 'expires' : 'expired'
    const unrenewed = this.#ports.renew === null ? `. ${WITHOUT_RENEWAL}` : ''
    return `the certificate of this node ${expires} at ${at}. Without a valid one, this node can open no new links and not become master: ${REMEDY}${unrenewed}`
  }

  /** Renews the certificate when it is due. Never rejects: a failure is logged, and the next check tries again. */
  async look(): Promise<void> {
    const { log, wallNow, genesis, note } = this.#ports
    // The owner may have replaced the key that signed it (ID1).
    const chain = await verifyChain(genesis, this.#shown)
    if (chain.ok) this.#chain = chain.value
    const due = renewalDue(this.#chain, wallNow())
    if (due === null) note(null)
    else if (!this.#busy) {
      this.#busy = true
      try {
        await this.#renew(due)
        this.#retry.reset()
        note(null)
      } catch (error) {
        note((error as Error).message)
        this.#job?.wake(this.#retry.next())
        const code = error instanceof BatonError ? error.code : 'INTERNAL'
        log.warn(
          { event: 'renewal-failed', code },
          `the certificate of this node was not renewed, and the node will try again: ${(error as Error).message}`,
        )
      } finally {
        this.#busy = false
      }
    }
  }

  async #renew(expiresAt: UnixMs): Promise<void> {
    const { genesis, keys, wallNow, renew, install, log } = this.#ports
    if (renew === null) return
    const { certificate, base } = this.#chain
    const { network, cluster, node } = certificate
    const payload = { network, cluster, node, certificate: base, issuedAt: wallNow(), expiresAt }
    const renewed = await renew(cluster, await signStatement('renewal', payload, keys.privateKey))
    const chain = await verifyChain(genesis, renewed)
    if (!chain.ok) throw new BatonError(chain.code, chain.why)
    if (chain.value.base !== base || chain.value.certificate.expiresAt !== expiresAt) {
      throw new BatonError('STATEMENT_INVALID', 'the authority countersigned another renewal than the requested one')
    }
    await install(renewed, chain.value.certificate)
    this.#chain = chain.value
    this.#shown = renewed
    const at = isoDate(expiresAt)
    log.info({ event: 'certificate-renewed', expiresAt }, `the certificate of this node was renewed until ${at}`)
  }
}

/** The new expiry when a renewal is due; null when it is too early, or when no longer life is allowed. */
function renewalDue(chain: CertificateChain, now: UnixMs): UnixMs | null {
  const { certificate, renewUntil } = chain
  const life = lifeOf(chain)
  if (renewUntil === null || now < certificate.expiresAt - life / 3) return null
  const expiresAt = Math.min(now + Math.min(life, LIMITS.certificateMs), renewUntil)
  return expiresAt > certificate.expiresAt ? (Math.floor(expiresAt) as UnixMs) : null
}

/** The life that the owner intended: that of the certificate that was signed first. */
function lifeOf({ certificate, firstExpiresAt }: CertificateChain): number {
  return Math.max(1, firstExpiresAt - certificate.issuedAt)
}
