/** ID5: checks which node is at the other end of a TLS socket. Both sides do this before any upgrade. */
import type { TLSSocket } from 'node:tls'
import type { Clock } from '@baton/shared/base/clock'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { LinkObjection } from '@baton/shared/core/membership/links'
import { whyForeignName } from '@baton/shared/core/membership/standing'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { checkPeerCertificate, type PeerCheck, refuse } from '../../../setup/identity/check-peer.ts'

export interface Admission {
  readonly genesis: Trust
  readonly self: NodeId
  readonly clock: Clock
  /** ID2, ID8: why a certificate is refused although it verifies, or null. */
  readonly objection: (certificate: NodeCertificate) => LinkObjection | null
  /** The cluster of a node, unless only that cluster's own nodes have claimed it. */
  readonly clusterOf: (node: NodeId) => ClusterId | undefined
}

/** The certificate whose key the other side has proved to hold, for either direction. */
export async function checkSocket(
  socket: TLSSocket,
  { genesis, clock, objection }: Pick<Admission, 'genesis' | 'clock' | 'objection'>,
): Promise<PeerCheck> {
  // A resumed session repeats an old proof, and the key may have been replaced or expired since.
  if (socket.isSessionReused()) return refuse('tls-resumed', 'the TLS session was resumed')
  if (socket.getProtocol() !== 'TLSv1.3') return refuse('tls', `${socket.getProtocol()} instead of TLSv1.3`)
  // rejectUnauthorized is off, so a side without a certificate gets this far.
  const certificate = socket.getPeerX509Certificate()
  if (certificate === undefined) return refuse('no-certificate', 'it showed no certificate')
  const check = await checkPeerCertificate(certificate.raw, genesis, clock.wallNow())
  if (!check.ok) return check
  const against = objection(check.value)
  return against === null ? check : refuse(against.reason, against.why, check.value.node)
}

/**
 * Checks which node has connected. The direction of the link is checked later, with the upgrade request, because a question may come from either side
 * (ID9).
 */
export async function admitInbound(socket: TLSSocket, admission: Admission): Promise<PeerCheck> {
  const check = await checkSocket(socket, admission)
  if (!check.ok) return check
  const { node } = check.value
  const foreign = whyForeignName(admission.clusterOf(node) ?? null, check.value)
  if (foreign !== null) return refuse('other-node', foreign, node)
  if (node === admission.self) return refuse('own-identity', `it has this node's own certificate (${node})`, node)
  return check
}

/** The node that answers must be the one that was dialed. */
export async function admitOutbound(
  socket: TLSSocket,
  admission: Admission,
  dialled: { readonly node: NodeId; readonly cluster: ClusterId },
): Promise<PeerCheck> {
  const check = await checkSocket(socket, admission)
  if (!check.ok) return { ...check, node: dialled.node }
  const { node, cluster } = check.value
  if (node === dialled.node && cluster === dialled.cluster) return check
  const why = `${cluster}/${node} answers where ${dialled.cluster}/${dialled.node} was expected`
  return refuse('other-node', why, dialled.node)
}
