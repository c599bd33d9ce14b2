/** Checks that a node must pass before the authority processes its messages (ID2, ID3, ID5, ID8). */

import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { type Failure, failure, type Result } from '@baton/shared/base/result'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import { replacedBy } from '@baton/shared/core/membership/links'
import { whyFormer } from '@baton/shared/core/membership/standing'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import { presentKey } from '@baton/shared/trust/arbiter-keys'
import type { Trust } from '@baton/shared/trust/authority-keys'
import {
  type CertificateChain,
  certificateExpired,
  peekCertificate,
  verifyChain,
} from '@baton/shared/trust/certificate-chain'
import type { Revocations } from '@baton/shared/trust/notices'

export interface AdmissionParts {
  readonly genesis: Trust
  readonly cluster: ClusterId
  readonly revocations: Revocations
  readonly registry: () => Registry
}

/** Accepts a certificate of this cluster that leads to its owner and is neither expired, revoked nor replaced. */
export async function acceptCertificate(
  parts: AdmissionParts,
  jws: string,
  now: UnixMs,
): Promise<Result<CertificateChain>> {
  const chain = await verifyChain(parts.genesis, jws)
  if (!chain.ok) return chain
  return objectionTo(parts, chain.value, now) ?? chain
}

/** Why a verified certificate is refused now, or null. Call it again after waiting for another object, because a notice may have arrived. */
export function objectionTo(
  { genesis, cluster, revocations, registry }: AdmissionParts,
  chain: CertificateChain,
  now: UnixMs,
): Failure | null {
  const { certificate, ownerKeyEnds } = chain
  const { node, expiresAt } = certificate
  if (certificate.cluster !== cluster) {
    return failure('CERTIFICATE_INVALID', `the certificate is for cluster ${certificate.cluster}, not ${cluster}`)
  }
  const former = whyFormer(genesis, cluster)
  if (former !== null) return failure('FORMER_MEMBER', former)
  if (ownerKeyEnds !== null && now >= ownerKeyEnds) {
    const end = isoDate(ownerKeyEnds)
    return failure(
      'CERTIFICATE_EXPIRED',
      `the owner key that signed the certificate of ${node} was replaced and was valid only until ${end}`,
    )
  }
  if (certificateExpired(certificate, now)) {
    return failure('CERTIFICATE_EXPIRED', `the certificate of ${node} expired at ${isoDate(expiresAt)}`)
  }
  const stranger = strangerAmongArbiterNodes(genesis, certificate)
  if (stranger !== null) return failure('UNKNOWN_NODE', stranger)
  const revoked = revocations.of(certificate)
  if (revoked !== null) return failure('CERTIFICATE_REVOKED', `the key of ${node} is revoked: ${revoked.reason}`)
  if (replaced(chain, registry())) {
    return failure('CERTIFICATE_INVALID', `the owner has replaced this certificate of ${node} by a later one`)
  }
  return null
}

/** MJ1: a cluster with arbiter nodes consists of the nodes in genesis, each with the last key that its owner gave it. No other node can join. */
function strangerAmongArbiterNodes(genesis: Trust, { cluster, node, key }: NodeCertificate): string | null {
  if (clusterOf(genesis, cluster)?.arbiter === undefined) return null
  const present = presentKey(genesis, cluster, node)
  if (present === undefined) return `genesis fixes the nodes of ${cluster}, and ${node} is not one of them (MJ1)`
  if (present === key) return null
  return `the arbiter node ${node} of ${cluster} is recorded with another key: the owner must replace that key first (baton node replace-key, MJ1)`
}

/** ID2: an old key or certificate cannot displace the recorded, newer one. */
function replaced({ certificate }: CertificateChain, registry: Registry): boolean {
  const registered = registry.status === 'absent' ? undefined : registry.nodes.get(certificate.node)
  const recorded = registered === undefined ? null : peekCertificate(registered.certificate)
  return recorded?.ok === true && replacedBy(recorded.value, certificate)
}
