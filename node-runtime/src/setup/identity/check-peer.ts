/**
 * ID5: checks the certificate of a peer before an upgrade is accepted or requested. TLS has proved that the peer holds the key of its X.509
 * certificate. This check compares that key with a node certificate that verifies to the owner of a known cluster. Nothing else in the X.509
 * certificate counts, not even its issuer.
 */

import { X509Certificate } from 'node:crypto'
import type { ErrorCode } from '@baton/shared/base/errors'
import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { whyUnknown } from '@baton/shared/core/membership/standing'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { certificateExpired, peekCertificate, verifyCertificate } from '@baton/shared/trust/certificate-chain'
import type { PeerRefusal } from '@baton/shared/wire/peer-links'
import { extensionValue } from './x509-extension.ts'
import { CERTIFICATE_OID_DER } from './x509-oid.ts'

/** A `Result` whose failure also has the reason that both sides log, and the node that the peer claims to be. */
export type PeerCheck =
  | { readonly ok: true; readonly value: NodeCertificate }
  | {
      readonly ok: false
      readonly code: ErrorCode
      readonly reason: PeerRefusal
      readonly why: string
      readonly node: NodeId | null
    }

/**
 * @param certificate DER of the peer's X.509 certificate
 * @param now wall clock: expiry matters when a link is opened, never for votes (ID8)
 */
export async function checkPeerCertificate(certificate: Uint8Array, genesis: Trust, now: UnixMs): Promise<PeerCheck> {
  const parsed = parse(certificate)
  if (parsed === null) return refuse('certificate-malformed', 'it is not an X.509 certificate')
  if (parsed.publicKey.asymmetricKeyType !== 'ed25519') {
    return refuse('algorithm', `its key is ${parsed.publicKey.asymmetricKeyType ?? 'unknown'}, not ed25519`)
  }
  const value = extensionValue(certificate, CERTIFICATE_OID_DER)
  if (value === null) return refuse('certificate-malformed', 'it contains no node certificate')
  const jws = Buffer.from(value).toString('latin1')
  const claimed = peekCertificate(jws)
  if (!claimed.ok) return refuse('certificate-malformed', claimed.why)
  const { node, cluster, network, key } = claimed.value
  if (network !== genesis.network) {
    return refuse('wrong-network', `it is for network ${network}, not ${genesis.network}`, node)
  }
  if (parsed.publicKey.export({ format: 'jwk' }).x !== key) {
    return refuse('key-mismatch', 'its key is not the one that the owner certified', node)
  }
  if (clusterOf(genesis, cluster) === null) return refuse('unknown-member', whyUnknown(cluster), node)
  const verified = await verifyCertificate(genesis, jws)
  if (!verified.ok) return { ...refuse('not-signed-by-owner', verified.why, node), code: verified.code }
  if (certificateExpired(verified.value, now)) {
    const expired = isoDate(verified.value.expiresAt)
    const why = `it expired at ${expired}, and the clock of this host says ${isoDate(now)}`
    return { ...refuse('expired', why, node), code: 'CERTIFICATE_EXPIRED' }
  }
  return verified
}

export function refuse(
  reason: PeerRefusal,
  why: string,
  node: NodeId | null = null,
): Extract<PeerCheck, { ok: false }> {
  return { ok: false, code: 'PEER_CERTIFICATE', reason, why, node }
}

/** Returns null also for a certificate whose key OpenSSL cannot read. */
function parse(certificate: Uint8Array): { readonly publicKey: X509Certificate['publicKey'] } | null {
  try {
    const { publicKey } = new X509Certificate(certificate)
    return { publicKey }
  } catch {
    return null
  }
}
