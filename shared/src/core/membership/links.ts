/** ID2, ID3, ID8, MB43, MB47: who may have a link although its certificate verifies. */

import type { ClusterId, NodeId } from '../../base/ids.ts'
import { type MemberList, nameHolder } from '../../formats/members/member-list.ts'
import type { Mastership, NodeCertificate, Revocation } from '../../formats/statements/types.ts'
import type { Departures } from './departures.ts'
import { whyForeignName, whyFormer } from './standing.ts'

export interface LinkObjection {
  readonly reason: 'revoked' | 'replaced' | 'former-member' | 'other-node'
  readonly why: string
}

/** What a relay knows of those who connect. */
export interface RelayKnowledge {
  readonly members: MemberList
  readonly revocations: { of(certificate: NodeCertificate): Pick<Revocation, 'reason'> | null }
}

/** What a node knows of them. */
export interface LinkKnowledge extends RelayKnowledge {
  readonly departures: Pick<Departures, 'whyNoLinks'>
  readonly masters: ReadonlyMap<ClusterId, Pick<Mastership, 'node' | 'key'>>
  /** The certificates of the nodes of its own cluster, from the registry, verified to the owner. */
  readonly clusterNodes: ReadonlyMap<NodeId, NodeCertificate>
}

/**
 * Why a node refuses and closes the links of another one, or null. Never for the current master of a member: revoking it is an order (RG9), and its
 * votes count until that order is carried out (ID8). A join token must not give another key the name of a known node, not even after the token has
 * expired (ID3).
 */
export function linkObjection(known: LinkKnowledge, certificate: NodeCertificate): LinkObjection | null {
  const { cluster, node, key, token } = certificate
  const gone = known.departures.whyNoLinks(cluster)
  if (gone !== null) return { reason: 'former-member', why: gone }
  const foreign = whyForeignName(nameHolder(known.members, node), certificate)
  if (foreign !== null) return { reason: 'other-node', why: foreign }
  const master = known.masters.get(cluster)
  if (master?.node === node && master.key === key) return null
  const revoked = revocationObjection(known, certificate)
  if (revoked !== null) return revoked
  const registered = known.clusterNodes.get(node)
  if (registered !== undefined && replacedBy(registered, certificate)) {
    return { reason: 'replaced', why: `the owner has signed a later certificate for ${node}` }
  }
  const knownKey = registered?.key ?? (master?.node === node ? master.key : key)
  if (knownKey === key || token === undefined) return null
  return { reason: 'replaced', why: `${node} is known with another key, and a join token cannot replace a node` }
}

/** A relay knows no masters and no heights, so it makes no exception for them. */
export function relayObjection(known: RelayKnowledge, certificate: NodeCertificate): LinkObjection | null {
  const former = whyFormer(known, certificate.cluster)
  return former === null ? revocationObjection(known, certificate) : { reason: 'former-member', why: former }
}

function revocationObjection({ revocations }: RelayKnowledge, certificate: NodeCertificate): LinkObjection | null {
  const revocation = revocations.of(certificate)
  return revocation === null ? null : { reason: 'revoked', why: `its owner revoked it: ${revocation.reason}` }
}

/**
 * ID2: whether `known` replaces `shown`, a certificate of the same node. Only the owner gives a node another key or site,
 * and the certificate issued later wins. So an old key cannot return.
 */
export function replacedBy(known: NodeCertificate, shown: NodeCertificate): boolean {
  const same = known.key === shown.key && known.site === shown.site
  return !same && known.issuedAt > shown.issuedAt
}
