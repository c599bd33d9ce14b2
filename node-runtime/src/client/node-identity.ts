/** ID12: recognizes a node by the certificate that it has made for its API. That needs no certificate authority, and no host name. */
import { createPublicKey } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import type { PublicKey } from '@baton/shared/base/ids'
import { extensionValue } from '../setup/identity/x509-extension.ts'
import { CERTIFICATE_OID_DER } from '../setup/identity/x509-oid.ts'
import type { ClusterAccess } from './connections.ts'

/**
 * The handshake has proven that the server has the key of its TLS certificate. A node key has signed that certificate, and an owner has certified
 * the node key. Anybody can copy the owner's statement into a certificate, but only the node can sign one that has it.
 * @returns null if the server is no node of these clusters
 */
export async function provenCluster(
  socket: TLSSocket,
  clusters: readonly ClusterAccess[],
): Promise<ClusterAccess | null> {
  const shown = socket.getPeerX509Certificate()
  if (shown === undefined) return null
  const pinned = clusters.find(({ fingerprint }) => fingerprint === shown.fingerprint256)
  const statement = extensionValue(shown.raw, CERTIFICATE_OID_DER)
  if (pinned !== undefined || statement === null) return pinned ?? null
  const { verifyByOwner } = await import('@baton/shared/trust/certificate-chain')
  const now = Date.now()
  for (const access of clusters) {
    const keys = access.ownerKeys.flatMap(({ key, until = Infinity }) => (now < until ? (key as PublicKey) : []))
    const node = await verifyByOwner(keys, Buffer.from(statement).toString('latin1'))
    if (!node.ok || node.value.cluster !== access.cluster || now >= node.value.expiresAt) continue
    if (shown.verify(createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x: node.value.key }, format: 'jwk' })))
      return access
  }
  return null
}
